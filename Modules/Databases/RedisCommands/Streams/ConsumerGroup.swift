import StateMachines

/// A consumer group of a ``RowStream``. The entries that it has delivered are *pending* until they are acknowledged.
///
///     1 · name                          →  last ID 16 · entries read 8
///     2 · name s · 0 · consumer         →  when it was last active 8
///     2 · name s · 1 · ID               →  when it was delivered 8 · how often 8 · consumer
///     2 · name s · 2 · consumer s · ID  →  nothing
struct ConsumerGroup {
    struct Pending {
        let id: StreamID
        var consumer: ByteBuffer
        /// In milliseconds since 1970.
        var delivered: Int
        var deliveries: Int = 1
    }

    static let nameByteLimit: Int = 2 << 10

    let name: ByteBuffer
    /// The ID of the last entry that it has delivered.
    var lastID: StreamID = .zero
    /// The number of the entries up to that one, if it is known.
    var readCount: Int?
    let stream: RowStream
    private let own: Section

    init(named name: ByteBuffer, of stream: RowStream) {
        (self.name, self.stream, own) = (name, stream, stream.section[2][name: name])
    }

    private init(_ row: Section.Row, of stream: RowStream) throws {
        self.init(named: row.key, of: stream)
        var value: ByteBuffer = row.value
        lastID = try StreamID(decoding: &value)
        readCount = try Optional(value.decodeInteger(as: Int.self, "count")).flatMap { $0 == -1 ? nil : $0 }
    }

    static func find(_ name: ByteBuffer, of stream: RowStream) throws -> Self? {
        try stream.section[1].value(for: name).map { try Self((name, $0), of: stream) }
    }

    static func all(of stream: RowStream) throws -> [Self] {
        try stream.section[1].rows().map { try Self($0, of: stream) }
    }

    static func exists(of stream: RowStream) throws -> Bool { try stream.section[1].count() > 0 }

    func save() throws {
        try stream.section[1].set(Self.checked(name), to: lastID.key.followed(by: ByteBuffer(integer: readCount ?? -1)))
    }

    func destroy() throws {
        try stream.section[1].remove(name)
        try own.removeAll()
    }

    /// The number of entries that it has yet to deliver, if that is known.
    var lag: Int? {
        let counted: Int? = stream.addedCount == 0 || stream.hasGaps(from: lastID) ? nil : readCount
        return (counted ?? stream.addedCount(through: lastID)).map { stream.addedCount &- $0 }
    }

    /// Notes the delivery of the next entry.
    mutating func advance(to id: StreamID) {
        readCount = (stream.hasGaps(from: id) ? nil : readCount.map { $0 &+ 1 }) ?? stream.addedCount(through: id)
        lastID = id
    }

    // MARK: Consumers

    func consumers() throws -> [(name: ByteBuffer, active: Int)] {
        try own[0].rows().map { ($0.key, $0.value.getInteger(at: $0.value.readerIndex) ?? 0) }
    }

    func has(consumer: ByteBuffer) throws -> Bool { try own[0].value(for: consumer) != nil }

    func note(consumer: ByteBuffer, activeAt time: Int) throws {
        try own[0].set(Self.checked(consumer), to: ByteBuffer(integer: time))
    }

    /// Removes a consumer, and returns the number of its pending entries; `nil` if it was not there.
    func remove(consumer: ByteBuffer) throws -> Int? {
        guard try own[0].remove(consumer) else { return nil }
        return try owned(by: consumer).rows().count { try acknowledge(StreamID(key: $0.key)) }
    }

    // MARK: Pending entries

    func pendingCount(of consumer: ByteBuffer? = nil) throws -> Int { try (consumer.map(owned) ?? own[1]).count() }

    func pending(_ id: StreamID) throws -> Pending? { try own[1].value(for: id.key).map { try Self.pending(id, $0) } }

    func pending(
        in range: KeyRange = Section.everything, of consumer: ByteBuffer? = nil, isReversed: Bool = false, limit: Int,
        deliveredBy latest: Int = .max
    ) throws -> [Pending] {
        var found: [Pending] = []
        guard limit > 0 else { return found }
        try (consumer.map(owned) ?? own[1]).scan(range, isReversed: isReversed) { row in
            let id: StreamID = try StreamID(key: row.key)
            guard let entry = consumer == nil ? try Self.pending(id, row.value) : try pending(id),
                entry.delivered <= latest
            else { return true }
            try own.access.hold(entry.consumer.readableBytes)
            found.append(entry)
            return found.count < limit
        }
        return found
    }

    /// Makes an entry pending, whoever has had it before.
    func assign(_ entry: Pending) throws {
        if let old = try pending(entry.id)?.consumer, old != entry.consumer { try owned(by: old).remove(entry.id.key) }
        var value: ByteBuffer = ByteBuffer(capacity: 16)
        value.writeMultipleIntegers(entry.delivered, entry.deliveries)
        try own[1].set(entry.id.key, to: value.followed(by: entry.consumer))
        try owned(by: entry.consumer).set(entry.id.key)
        own.access.conduct.jobs += 1
    }

    /// Returns whether the entry was pending.
    @discardableResult
    func acknowledge(_ id: StreamID) throws -> Bool {
        guard let consumer = try pending(id)?.consumer else { return false }
        try owned(by: consumer).remove(id.key)
        own.access.conduct.jobs += 1
        return try own[1].remove(id.key)
    }

    private func owned(by consumer: ByteBuffer) -> Section { own[2][name: consumer] }

    private static func pending(_ id: StreamID, _ value: ByteBuffer) throws -> Pending {
        var rest: ByteBuffer = value
        let (delivered, deliveries): (Int, Int) = try (rest.decodeInteger("time"), rest.decodeInteger("count"))
        return Pending(id: id, consumer: rest, delivered: delivered, deliveries: deliveries)
    }

    private static func checked(_ name: ByteBuffer) throws -> ByteBuffer {
        guard name.readableBytes > nameByteLimit else { return name }
        throw CommandError.refused("the name of a consumer or of its group has at most \(nameByteLimit) bytes")
    }
}

extension Section {
    fileprivate subscript(name name: ByteBuffer) -> Section {
        var part: ByteBuffer = ByteBuffer(capacity: name.readableBytes + 4)
        part.writePrefixed(name)
        return self[part]
    }
}

extension DatabaseCall {
    /// The time for IDs and deliveries, in milliseconds since 1970.
    var now: Int { Int(clamping: database.clock.now()) }

    /// Returns a group of the stream in an argument.
    func group(_ name: ByteBuffer, ofKey index: Int = 1, remark: String = "") throws -> ConsumerGroup {
        if let group = try ConsumerGroup.find(name, of: value(index).stream()) { return group }
        throw CommandError(
            "No such key '\(self[index].excerptBeforeZero)' or consumer group '\(name.excerptBeforeZero)'\(remark)",
            code: "NOGROUP")
    }

    /// Returns the group that a subcommand names after its key.
    func groupOfSubcommand() throws -> ConsumerGroup {
        if let group = try ConsumerGroup.find(self[3], of: value(2).stream()) { return group }
        throw CommandError(
            "No such consumer group '\(self[3].excerptBeforeZero)' for key name '\(self[2].excerptBeforeZero)'",
            code: "NOGROUP")
    }

    /// Adds a consumer if it is new, and returns that. One that gets nothing is not active, so a poll writes nothing.
    @discardableResult
    func admit(_ consumer: ByteBuffer, to group: ConsumerGroup, ofKey index: Int = 1, isActive: Bool) throws -> Bool {
        let isNew: Bool = try !group.has(consumer: consumer)
        if isNew || isActive { try group.note(consumer: consumer, activeAt: now) }
        if isNew { try database.notify(KeyEvents(.stream), "xgroup-createconsumer", self[index]) }
        return isNew
    }
}

extension ByteBuffer {
    /// What Redis quotes of a name.
    fileprivate var excerptBeforeZero: Substring { excerpt.prefix { $0 != "\0" } }
}
