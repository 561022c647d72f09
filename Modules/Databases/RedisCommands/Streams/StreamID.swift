import StateMachines

/// The ID of a stream's entry: a time in milliseconds, and a number within that.
struct StreamID: Comparable {
    static let zero: Self = Self(time: 0, number: 0)
    static let max: Self = Self(time: .max, number: .max)
    static let invalid: CommandError = CommandError("Invalid stream ID specified as stream command argument")

    let time: UInt64
    let number: UInt64

    static func < (left: Self, right: Self) -> Bool { (left.time, left.number) < (right.time, right.number) }

    var next: Self? { self == .max ? nil : Self(time: number == .max ? time + 1 : time, number: number &+ 1) }
    var previous: Self? { self == .zero ? nil : Self(time: number == 0 ? time - 1 : time, number: number &- 1) }
    var text: ByteBuffer { ByteBuffer(string: "\(time)-\(number)") }
    var reply: Reply { .bulk(text) }

    /// Bytes that sort like the ID.
    var key: ByteBuffer {
        var key: ByteBuffer = ByteBuffer(capacity: 16)
        key.writeMultipleIntegers(time, number)
        return key
    }

    /// Returns the keys from this ID up to and including another.
    func keys(through last: Self = .max) -> KeyRange { KeyRange(start: key, end: last.next?.key) }

    /// The keys of all later IDs.
    var laterKeys: KeyRange { Section.everything.after(key, isReversed: false) }
}

extension StreamID {
    /// Parses `time-number` or `time`.
    init(_ argument: ByteBuffer, numberIfMissing: UInt64 = 0) throws {
        guard argument.readableBytes < ByteBuffer.excerptBytes else { throw Self.invalid }
        let parts: [UInt64?] = argument.excerpt.split(separator: "-", maxSplits: 1, omittingEmptySubsequences: false)
            .map { UInt64($0.drop(while: \.isWhitespace)) }
        guard let time = parts[0], let number = parts.count == 2 ? parts[1] : numberIfMissing else {
            throw Self.invalid
        }
        self.init(time: time, number: number)
    }

    /// Parses the same, `-` or `+`.
    init(orExtreme argument: ByteBuffer, numberIfMissing: UInt64 = 0) throws {
        self =
            argument.keyword == "-"
            ? .zero : argument.keyword == "+" ? .max : try Self(argument, numberIfMissing: numberIfMissing)
    }

    /// Parses an end of a range, which is left out after `(`.
    init(bound argument: ByteBuffer, isStart: Bool) throws {
        var rest: ByteBuffer = argument
        guard rest.skip("(") else {
            self = try Self(orExtreme: argument, numberIfMissing: isStart ? 0 : .max)
            return
        }
        let outer: Self = try Self(rest, numberIfMissing: isStart ? 0 : .max)
        guard let inner = isStart ? outer.next : outer.previous else {
            throw CommandError("invalid \(isStart ? "start" : "end") ID for the interval")
        }
        self = inner
    }

    init(decoding bytes: inout ByteBuffer) throws {
        try self.init(time: bytes.decodeInteger("ID"), number: bytes.decodeInteger("ID"))
    }

    init(key: ByteBuffer) throws {
        var key: ByteBuffer = key
        try self.init(decoding: &key)
    }
}
