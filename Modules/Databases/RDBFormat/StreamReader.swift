import StateMachines

/// Reads a stream: its nodes, its state, and for each group the pending entries and then the consumers.
final class StreamReader {
    /// The most fields of an entry.
    private static let fieldLimit: Int = 1 << 16
    private static let (deletedFlag, sameFieldsFlag): (Int, Int) = (1, 2)

    private let input: RDBInput
    private let version: Int
    private var node: PackedNode?
    /// What the entries of the node are relative to.
    private var master: (id: RDBStreamID, names: [ByteBuffer]) = (RDBStreamID(0, 0), [])
    private var (group, consumer): (ByteBuffer, ByteBuffer) = (ByteBuffer(), ByteBuffer())
    /// What is left to read. A count is `nil` if it has yet to be read itself.
    private var (nodes, deliveries, owned): (Int, Int, Int) = (0, 0, 0)
    private var (groups, consumers): (Int?, Int?) = (nil, 0)
    /// The group's pending entries that no consumer has named so far.
    private var unowned: Int = 0
    private var hasNamelessConsumer: Bool = false
    /// Whether these sections of the later versions have yet to be read.
    private var expectsReleased: Bool = false
    private var expectsProducers: Bool

    init(_ input: RDBInput, version: Int) throws {
        (self.input, self.version) = (input, version)
        expectsProducers = version > 3
        nodes = try input.count()
    }

    func next() throws -> RDBItem? {
        guard let groupsLeft = groups else { return try nextEntry() ?? state() }
        if let item = try nextOfGroup() { return item }
        guard unowned == 0 else { throw input.failure("the pending entries of a group and of its consumers differ") }
        guard groupsLeft > 0 else {
            if exchange(&expectsProducers, with: false) { try skipProducers() }
            return nil
        }
        expectsReleased = version > 4
        hasNamelessConsumer = false
        group = try input.string() ?? ByteBuffer()
        let (last, read): (RDBStreamID, Int) = try (id(), version > 1 ? Int(truncatingIfNeeded: input.number()) : -1)
        deliveries = try input.count()
        (groups, consumers, unowned) = (groupsLeft - 1, nil, deliveries)
        return .group(group, last: last, read: max(read, -1))
    }

    private func nextOfGroup() throws -> RDBItem? {
        if deliveries > 0 {
            deliveries -= 1
            return try .delivery(rawID(in: input), group: group, time: time(), count: input.count())
        }
        if owned > 0 {
            (owned, unowned) = (owned - 1, unowned - 1)
            return .owner(try rawID(in: input), group: group, consumer: consumer)
        }
        let left: Int = try consumers ?? input.count()
        consumers = max(left - 1, 0)
        guard left > 0 else { return try exchange(&expectsReleased, with: false) ? beginReleased() : nil }
        consumer = try input.string() ?? ByteBuffer()
        if consumer.readableBytes == 0 { hasNamelessConsumer = true }
        let seen: Int = try time()
        // When it has last got an entry.
        if version > 2 { try input.skip(8) }
        owned = try input.count()
        return .consumer(consumer, group: group, seen: seen)
    }

    /// Begins the pending entries that `XNACK` has taken from their consumers. They go to the consumer with the empty
    /// name, under which Redis's `XPENDING` lists them.
    private func beginReleased() throws -> RDBItem? {
        consumer = ByteBuffer()
        owned = try input.count()
        return try owned == 0 || hasNamelessConsumer ? nextOfGroup() : .consumer(consumer, group: group, seen: 0)
    }

    /// Skips what only `XADD … IDMP` reads: two limits, the recent messages of each producer, and two counters.
    private func skipProducers() throws {
        _ = try (input.number(), input.number())
        for _ in 0..<(try input.count()) {
            try input.willWork(0)
            _ = try input.string()
            for _ in 0..<(try input.count()) {
                try input.willWork(0)
                _ = try (input.string(), id())
            }
        }
        _ = try (input.number(), input.number())
    }

    private func state() throws -> RDBItem {
        let (count, last): (Int, RDBStreamID) = try (input.count(), id())
        var (lastDeleted, added): (RDBStreamID, Int) = (RDBStreamID(0, 0), count)
        if version > 1 { (_, lastDeleted, added) = try (id(), id(), input.count()) }
        groups = try input.count()
        return .state(last: last, added: added, lastDeleted: lastDeleted)
    }

    private func nextEntry() throws -> RDBItem? {
        while node != nil || nodes > 0 {
            try input.willWork(0)
            guard var current = try node.take() ?? nextNode(), try !current.isAtEnd() else { continue }
            defer { node = current }
            let flags: Int = try current.integer()
            let id: RDBStreamID = try RDBStreamID(
                master.id.time &+ UInt64(truncatingIfNeeded: current.integer()),
                master.id.number &+ UInt64(truncatingIfNeeded: current.integer()))
            let fields: [ByteBuffer]? =
                try flags & Self.sameFieldsFlag == 0
                ? strings(in: &current, perField: 2) : master.names.flatMap { [$0, try string(in: &current)] }
            // The number of its strings, for reading backwards.
            _ = try current.integer()
            if let fields, flags & Self.deletedFlag == 0 { return .entry(id, fields: fields) }
        }
        return nil
    }

    private func nextNode() throws -> PackedNode? {
        nodes -= 1
        guard let key = try input.string(), key.readableBytes == 16 else {
            throw input.failure("the ID of a stream's node is malformed")
        }
        guard var new = try PackedNode(.listpack, from: input) else { return nil }
        // The numbers of live and deleted entries.
        _ = try (new.integer(), new.integer())
        guard let names = try strings(in: &new, perField: 1) else { return nil }
        guard try new.integer() == 0 else { throw new.malformed }
        master = (try rawID(in: RDBInput(bytes: key)), names)
        return new
    }

    /// Reads a number of fields, and their strings. Returns `nil` if they are too many.
    private func strings(in node: inout PackedNode, perField: Int) throws -> [ByteBuffer]? {
        let count: Int = try node.integer()
        guard (0...RDBInput.stringByteLimit).contains(count) else { throw node.malformed }
        guard count > Self.fieldLimit else { return try (0..<count * perField).map { _ in try string(in: &node) } }
        for _ in 0..<count * perField { _ = try string(in: &node) }
        input.skippedCount += 1
        return nil
    }

    private func string(in node: inout PackedNode) throws -> ByteBuffer {
        try input.willWork(0)
        return try node.string()
    }

    private func id() throws -> RDBStreamID { try RDBStreamID(input.number(), input.number()) }

    private func time() throws -> Int { max(try input.integer(Int.self), 0) }

    private func rawID(in input: RDBInput) throws -> RDBStreamID {
        try RDBStreamID(input.integer(UInt64.self).byteSwapped, input.integer(UInt64.self).byteSwapped)
    }
}
