import StateMachines

/// A stream in rows: its entries by ID, and its ``ConsumerGroup``s by name. Unlike other collections, it may be empty.
final class RowStream: RowCollection {
    struct Entry {
        let id: StreamID
        /// Names and values in turn; `nil` if the entry has been deleted.
        let fields: [ByteBuffer]?

        var reply: Reply { .array([id.reply, fields.map { .array($0.map(Reply.bulk)) } ?? .nullArray]) }
    }

    let section: Section
    var isChanged: Bool = false
    private(set) var count: Int = 0
    /// The number of all entries that it has had.
    var addedCount: Int = 0
    /// The ID of the first entry; zero if there is none.
    private(set) var firstID: StreamID = .zero
    /// The highest ID that was given out.
    var lastID: StreamID = .zero
    /// The highest ID that `XDEL` has deleted.
    var lastDeletedID: StreamID = .zero
    private let entries: Section

    init(in section: Section, of kind: ValueKind, state: ByteBuffer?) throws {
        (self.section, entries) = (section, section[0])
        guard var state else { return }
        (count, addedCount) = try (state.decodeInteger("count"), state.decodeInteger("count"))
        (firstID, lastID, lastDeletedID) = try (
            StreamID(decoding: &state), StreamID(decoding: &state), StreamID(decoding: &state)
        )
    }

    var state: ByteBuffer? {
        var state: ByteBuffer = ByteBuffer(capacity: 64)
        state.writeMultipleIntegers(count, addedCount)
        for id in [firstID, lastID, lastDeletedID] { state.writeMultipleIntegers(id.time, id.number) }
        return state
    }

    // MARK: Entries

    func entries(in range: KeyRange = Section.everything, isReversed: Bool = false, limit: Int) throws -> [Entry] {
        guard count > 0 else { return [] }
        return try entries.rows(range.from(firstID.key), isReversed: isReversed, limit: limit).map {
            Entry(id: try StreamID(key: $0.key), fields: try Self.fields(in: $0.value))
        }
    }

    func entry(_ id: StreamID) throws -> Entry {
        Entry(id: id, fields: try entries.value(for: id.key).map(Self.fields))
    }

    func count(before id: StreamID) throws -> Int { try entries.count(in: Section.everything.before(id.key)) }

    func append(_ fields: [ByteBuffer], as id: StreamID) throws {
        for field in fields { try section.access.check(element: field) }
        try section.access.check(entryOf: fields.reduce(0) { $0 + $1.readableBytes + 4 })
        var value: ByteBuffer = ByteBuffer(capacity: fields.reduce(4) { $0 + $1.readableBytes + 4 })
        value.writeStrings(fields)
        try entries.set(id.key, to: value)
        if count == 0 { firstID = id }
        (count, addedCount, lastID, isChanged) = (count + 1, addedCount &+ 1, id, true)
    }

    /// Deletes an entry, and returns whether it was there.
    func delete(_ id: StreamID) throws -> Bool {
        guard try entries.remove(id.key) else { return false }
        (count, lastDeletedID, isChanged) = (count - 1, max(lastDeletedID, id), true)
        if id == firstID { firstID = try self.id(atRank: 0) ?? .zero }
        return true
    }

    func removeFirst(_ length: Int) throws {
        guard length > 0 else { return }
        let kept: StreamID? = try id(atRank: length)
        try entries.removeAll(in: KeyRange(start: firstID.key, end: kept?.key))
        (count, firstID, isChanged) = (count - length, kept ?? .zero, true)
    }

    private func id(atRank rank: Int) throws -> StreamID? {
        rank < count ? try StreamID(key: entries.key(atRank: rank, in: firstID.keys())) : nil
    }

    private static func fields(in value: ByteBuffer) throws -> [ByteBuffer] {
        var value: ByteBuffer = value
        return try value.decodeStrings("fields")
    }

    // MARK: The progress of groups

    /// Returns whether an entry from an ID on may have been deleted, other than from the beginning.
    func hasGaps(from id: StreamID) -> Bool { count > 0 && lastDeletedID != .zero && lastDeletedID >= max(firstID, id) }

    /// Returns how many entries were added up to an ID, in the cases in which Redis knows that.
    func addedCount(through id: StreamID) -> Int? {
        if addedCount == 0 || id == lastID || count == 0 && id < lastID { return addedCount }
        guard id <= firstID, !hasGaps(from: .zero) else { return nil }
        return addedCount &- count &+ (id == firstID ? 1 : 0)
    }
}
