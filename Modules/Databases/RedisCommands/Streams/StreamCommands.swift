import StateMachines

/// The commands for the entries of a stream.
enum StreamCommands {
    static let all: [DatabaseCommand] = [
        .read("xlen", 2) { .integer(try $0.value().stream().count) },
        .read("xrange", -4) { try range($0, isReversed: false) },
        .read("xrevrange", -4) { try range($0, isReversed: true) },
        .write("xadd", -5, add),
        .write("xtrim", -4, trim),
        .write("xdel", -3, delete),
        .write("xsetid", -3, setID),
    ]

    /// `XRANGE key first last [COUNT count]`, `XREVRANGE key last first [COUNT count]`
    private static func range(_ call: DatabaseCall, isReversed: Bool) throws -> Reply {
        let keys: KeyRange = try StreamID(bound: call[isReversed ? 3 : 2], isStart: true).keys(
            through: StreamID(bound: call[isReversed ? 2 : 3], isStart: false))
        var (rest, limit): (ArraySlice<ByteBuffer>, Int) = (call.arguments[4...], .max)
        while let option = rest.popFirst() {
            guard option.keyword == "count", let number = rest.popFirst() else { throw CommandError.syntax }
            limit = try number.integer()
        }
        let stream: RowStream = try call.value().stream()
        if limit <= 0, try call.value().exists { return .nullArray }
        return .array(try stream.entries(in: keys, isReversed: isReversed, limit: limit).map(\.reply))
    }

    /// `XADD key [NOMKSTREAM] [trimming] * | ID field value [field value …]`
    private static func add(_ call: DatabaseCall) throws -> Reply {
        var (rest, trimming, creates): (ArraySlice<ByteBuffer>, Trimming, Bool) = (
            call.arguments[2...], Trimming(), true
        )
        var wanted: (time: UInt64, number: UInt64?)?
        while let argument = rest.popFirst(), argument.keyword != "*" {
            if try trimming.read(argument.keyword, from: &rest) { continue }
            guard argument.keyword == "nomkstream" else {
                wanted = try id(argument)
                break
            }
            creates = false
        }
        try trimming.check()
        guard !rest.isEmpty, rest.count.isMultiple(of: 2) else { throw CommandError.argumentCount(of: call.name) }
        if wanted?.time == 0, wanted?.number == 0 {
            throw CommandError("The ID specified in XADD must be greater than 0-0")
        }
        let (value, stream): (StoredValue, RowStream) = try (call.value(), call.value().stream())
        guard creates || value.exists else { return .null }
        guard let next = stream.lastID.next else {
            throw CommandError("The stream has exhausted the last possible ID, unable to add more items")
        }
        let id: StreamID =
            wanted.map { StreamID(time: $0.time, number: $0.number ?? ($0.time == next.time ? next.number : 0)) }
            ?? max(StreamID(time: UInt64(call.now), number: 0), next)
        guard id >= next else {
            throw CommandError("The ID specified in XADD is equal or smaller than the target stream top item")
        }
        try stream.append(Array(rest), as: id)
        let trimmed: Int = try trimming.apply(to: stream)
        try value.announce("xadd")
        if trimmed > 0 { try call.database.notify(KeyEvents(.stream), "xtrim", value.name) }
        return id.reply
    }

    /// Parses an ID, or `time-*`.
    private static func id(_ argument: ByteBuffer) throws -> (time: UInt64, number: UInt64?) {
        let isOpen: Bool = argument.excerpt.hasSuffix("-*")
        let id: StreamID = try StreamID(isOpen ? ByteBuffer(string: argument.excerpt.dropLast() + "0") : argument)
        return (id.time, isOpen ? nil : id.number)
    }

    /// `XTRIM key trimming`
    private static func trim(_ call: DatabaseCall) throws -> Reply {
        var (rest, trimming): (ArraySlice<ByteBuffer>, Trimming) = (call.arguments[2...], Trimming())
        while let option = rest.popFirst()?.keyword {
            guard try trimming.read(option, from: &rest) else { throw CommandError.syntax }
        }
        try trimming.check(needsThreshold: true)
        return .integer(try trimming.apply(to: call.value().stream()))
    }

    /// `XDEL key ID [ID …]`
    private static func delete(_ call: DatabaseCall) throws -> Reply {
        guard try call.value().exists else { return .integer(0) }
        let stream: RowStream = try call.value().stream()
        return .integer(try call.arguments[2...].map { try StreamID($0) }.count(where: stream.delete))
    }

    /// `XSETID key ID [ENTRIESADDED count] [MAXDELETEDID ID]`
    private static func setID(_ call: DatabaseCall) throws -> Reply {
        let id: StreamID = try StreamID(call[2])
        var (rest, added, deleted): (ArraySlice<ByteBuffer>, Int?, StreamID) = (call.arguments[3...], nil, .zero)
        while let option = rest.popFirst()?.keyword {
            switch (option, rest.popFirst()) {
            case ("entriesadded", let argument?): added = try argument.integer()
            case ("maxdeletedid", let argument?): deleted = try StreamID(argument)
            default: throw CommandError.syntax
            }
            guard added ?? 0 >= 0 else { throw CommandError("entries_added must be positive") }
            guard deleted <= id else {
                throw CommandError("The ID specified in XSETID is smaller than the provided max_deleted_entry_id")
            }
        }
        guard try call.value().exists else { throw CommandError("no such key") }
        let stream: RowStream = try call.value().stream()
        guard try stream.entries(in: id.laterKeys, limit: 1).isEmpty else {
            throw CommandError("The ID specified in XSETID is smaller than the target stream top item")
        }
        guard added ?? .max >= stream.count else {
            throw CommandError("The entries_added specified in XSETID is smaller than the target stream length")
        }
        (stream.lastID, stream.addedCount, stream.isChanged) = (id, added ?? stream.addedCount, true)
        if deleted != .zero { stream.lastDeletedID = deleted }
        return .ok
    }
}

/// `MAXLEN | MINID [= | ~] threshold [LIMIT count]`
private struct Trimming {
    private enum Threshold {
        case length(Int), id(StreamID)
    }

    /// With `~`, entries go this many at a time, as those of a node do in Redis.
    private static let step: Int = 100

    private var threshold: Threshold?
    private var isApproximate: Bool = false
    private var limit: Int?

    /// Reads an option, and returns whether it is one of these.
    mutating func read(_ option: String, from rest: inout ArraySlice<ByteBuffer>) throws -> Bool {
        guard ["maxlen", "minid", "limit"].contains(option), var argument = rest.popFirst() else { return false }
        func count() throws -> Int {
            guard try argument.integer() >= 0 else {
                throw CommandError("The \(option.uppercased()) argument must be >= 0.")
            }
            return try argument.integer()
        }
        guard option != "limit" else {
            limit = try count()
            return true
        }
        guard threshold == nil else {
            throw CommandError("syntax error, MAXLEN and MINID options at the same time are not compatible")
        }
        if ["~", "="].contains(argument.keyword), let next = rest.popFirst() {
            (isApproximate, argument) = (argument.keyword == "~", next)
        }
        threshold = try option == "maxlen" ? .length(count()) : .id(StreamID(argument))
        return true
    }

    func check(needsThreshold: Bool = false) throws {
        if threshold == nil, limit ?? 0 > 0 {
            throw CommandError("syntax error, LIMIT cannot be used without specifying a trimming strategy")
        }
        if threshold == nil, needsThreshold {
            throw CommandError("syntax error, XTRIM must be called with a trimming strategy")
        }
        if limit != nil, !isApproximate {
            throw CommandError("syntax error, LIMIT cannot be used without the special ~ option")
        }
    }

    /// Returns the number of entries that it has removed.
    func apply(to stream: RowStream) throws -> Int {
        var excess: Int =
            switch threshold {
            case nil: 0
            case .length(let length): max(stream.count - length, 0)
            case .id(let id): try stream.count(before: id)
            }
        if isApproximate, limit != 0 { excess = min(excess, limit ?? 100 * Self.step) }
        if isApproximate, excess < stream.count {
            excess = max(excess - Int((stream.addedCount &- stream.count &+ excess).magnitude % Self.step.magnitude), 0)
        }
        try stream.removeFirst(excess)
        return excess
    }
}
