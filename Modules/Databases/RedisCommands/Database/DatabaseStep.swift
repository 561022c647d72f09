import StateMachines

/// What the atomic port does with a database in one atomic step. The program of a group is a row of these.
package struct DatabaseStep: Equatable, Sendable {
    package struct Options: OptionSet, Sendable {
        /// The client's token may not write.
        package static let readOnly: Self = Self(rawValue: 1)
        /// The output has the commands of scripts.
        package static let monitored: Self = Self(rawValue: 2)
        /// The sender can ask for less, and prefers a refusal to a reply of many elements above 16 MiB.
        package static let brief: Self = Self(rawValue: 4)
        /// The client's last write has returned about as much as it now sends, so it may be passing a job on.
        package static let holdsJob: Self = Self(rawValue: 8)

        package let rawValue: UInt8

        package init(rawValue: UInt8) {
            self.rawValue = rawValue
        }
    }

    package enum Work: Equatable, Sendable {
        /// Runs a command, which may block, or a script.
        case call(Program.Step)
        /// Replies with an array, or with a null array if one of the keys has another stamp.
        case transaction([Program.Step], watching: [ByteBuffer], stamps: [Int])
        /// Replies with the stamp of each key.
        case watch([ByteBuffer])
        /// Replies with the numbers of all keys, and of those with an expiry.
        case sizes
        /// Sets `notify-keyspace-events`, if it is given, and replies with it.
        case events(KeyEvents?)
        /// Removes some of what has expired. Replies with the milliseconds until there is more, or with null.
        case expire
        /// Removes all rows without reading any.
        case clear
        /// Replies with the keys that most blocked commands wait for, each followed by the number of those.
        case waiters
    }

    /// The numbers of the databases.
    package static let databases: Range<Int> = 0..<16
    /// The name of each database's group.
    package static let groups: [ByteBuffer] = databases.map { ByteBuffer(string: "redis/\($0)") }
    /// The most keys in a reply to ``Work/waiters``.
    package static let waitersLimit: Int = 100
    /// Begins the channels, which precede the step. A runner that would not keep to them rejects this tag.
    private static let channelsTag: UInt8 = 64

    package let database: Int
    package var options: Options
    package var work: Work
    /// The prefixes of the channels to which the client's token may publish; empty without a limit.
    package var channels: [ByteBuffer] = []

    package init(_ work: Work, in database: Int, options: Options = []) {
        (self.work, self.database, self.options) = (work, database, options)
    }

    package func encode(into bytes: inout ByteBuffer) {
        func begin(_ tag: UInt8) { bytes.writeMultipleIntegers(tag, UInt8(database), options.rawValue) }
        if !channels.isEmpty {
            bytes.writeInteger(Self.channelsTag)
            bytes.writeStrings(channels)
        }
        switch work {
        case .call(let call):
            begin(1)
            call.encode(into: &bytes)
        case .transaction(let calls, let keys, let stamps):
            begin(2)
            bytes.writeVarint(UInt64(calls.count))
            for call in calls { call.encode(into: &bytes) }
            bytes.writeStrings(keys)
            for stamp in stamps { bytes.writeInteger(stamp) }
        case .watch(let keys):
            begin(3)
            bytes.writeStrings(keys)
        case .sizes: begin(4)
        case .events(nil): begin(5)
        case .events(let events?):
            begin(6)
            bytes.writeVarint(events.rawValue)
        case .expire: begin(7)
        case .clear: begin(8)
        case .waiters: begin(9)
        }
    }

    package init(decoding bytes: inout ByteBuffer) throws(DecodingFailure) {
        var tag: UInt8 = try bytes.decodeInteger("step")
        if tag == Self.channelsTag {
            channels = try bytes.decodeStrings("channels")
            guard !channels.isEmpty else { throw .invalid("channels") }
            tag = try bytes.decodeInteger("step")
        }
        database = try bytes.decodeCount(limit: Self.databases.count - 1, "database")
        options = Options(rawValue: try bytes.decodeInteger("options"))
        switch tag {
        case 1:
            work = .call(try Program.Step(decoding: &bytes))
        case 2:
            var (calls, stamps): ([Program.Step], [Int]) = ([], [])
            for _ in 0..<(try bytes.decodeCount(limit: bytes.readableBytes, "calls")) {
                calls.append(try Program.Step(decoding: &bytes))
            }
            let keys: [ByteBuffer] = try bytes.decodeStrings("keys")
            for _ in keys { stamps.append(try bytes.decodeInteger("stamp")) }
            work = .transaction(calls, watching: keys, stamps: stamps)
        case 3: work = .watch(try bytes.decodeStrings("keys"))
        case 4: work = .sizes
        case 5: work = .events(nil)
        case 6: work = .events(KeyEvents(rawValue: try bytes.decodeVarint("events")))
        case 7: work = .expire
        case 8: work = .clear
        case 9: work = .waiters
        default: throw .invalid("step")
        }
    }
}
