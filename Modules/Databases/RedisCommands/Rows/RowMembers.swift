import RowGroups
import StateMachines

/// A hash, a set or a sorted set in rows: one for each name, and for a sorted set another in its ``ScoreIndex``.
///
///     short name   hash 4 · 0 · name     →  serial n · value, or score 8
///     long name    hash 4 · 1 · serial   →  serial n · name s · value, or score 8
final class RowMembers: RowCollection, MemberView {
    private struct Entry {
        let key: ByteBuffer
        /// Counts the members in the order of their insertion.
        let serial: UInt64
        let member: Member
    }

    private static let nameBytes: Int = 256
    /// The size up to which Redis keeps the order of a collection, on which applications come to rely.
    private static let orderedCount: Int = 512
    /// The size up to which it returns a whole collection for the first page of a scan.
    private static let unpagedCount: Int = 128

    var isChanged: Bool = false
    private(set) var count: Int = 0
    private var lastSerial: UInt64 = 0
    /// No score has a lower code. So a priority queue does not pass the removals at its beginning.
    private var floor: UInt64 = .max
    private let kind: ValueKind
    private let section: Section
    private let names: Section
    private lazy var scores: ScoreIndex = ScoreIndex(section: section[1])
    /// The last search, which a change of that member would repeat.
    private var recent: (name: ByteBuffer, entry: Entry?)?

    init(in section: Section, of kind: ValueKind, state: ByteBuffer?) throws {
        (self.section, self.kind, names) = (section, kind, section[0])
        guard var state else { return }
        (count, lastSerial) = try (state.decodeCount(limit: .max, "count"), state.decodeVarint("serial"))
        if kind == .sortedSet { floor = try state.decodeInteger("score") }
    }

    var state: ByteBuffer? {
        guard count > 0 else { return nil }
        var state: ByteBuffer = ByteBuffer(capacity: 32)
        state.writeVarint(UInt64(count))
        state.writeVarint(lastSerial)
        if kind == .sortedSet { state.writeInteger(floor) }
        return state
    }

    func member(named name: ByteBuffer) throws -> Member? { try find(name)?.member }

    func members(_ ranks: Range<Int>) throws -> [Member] {
        guard kind == .sortedSet else { return try names.rows(ranks, of: count).map { try entry($0).member } }
        return try scores.section.rows(ranks, of: count, in: KeyRange(start: ByteBuffer(integer: floor), end: nil)).map(
            ScoreIndex.member)
    }

    func all() throws -> [Member] {
        guard kind != .sortedSet, count <= Self.orderedCount else { return try members(ranks) }
        let all: [Member] = try names.rows(ranks, of: count).map(entry).sorted { $0.serial < $1.serial }.map(\.member)
        return kind == .set ? all.inOrderOfSet : all
    }

    func page(from cursor: UInt64, count limit: Int) throws -> (members: [Member], next: UInt64) {
        let isWhole: Bool = cursor == 0 && count <= Self.unpagedCount
        let page: (rows: [Section.Row], next: UInt64) = try names.page(from: cursor, count: isWhole ? .max : limit)
        return try (isWhole && page.next == 0 ? all() : page.rows.map { try entry($0).member }, page.next)
    }

    /// Passes the members from a position on. Adding them in this order gives the same replies to ``all()``.
    func scan(from position: Int, while goesOn: (Member) -> Bool) throws {
        if kind == .sortedSet {
            return try scores.section.scan(fromRank: position) { goesOn(try ScoreIndex.member(in: $0)) }
        }
        guard count <= Self.orderedCount else {
            return try names.scan(fromRank: position) { goesOn(try entry($0).member) }
        }
        // Without the overflow of large values, which may not fit into the memory together.
        let order: [(serial: UInt64, key: ByteBuffer)] = try names.access.rows.rows(
            in: KeyRange(prefix: names.prefix), limit: count
        ).map { row in
            var value: ByteBuffer = row.value
            return (try value.decodeVarint("serial"), row.key.dropping(names.prefix.readableBytes))
        }
        for (_, key) in order.sorted(by: { $0.serial < $1.serial }).dropFirst(position) {
            guard goesOn(try entry((key, names.value(for: key) ?? ByteBuffer())).member) else { return }
        }
    }

    func rank(of name: ByteBuffer) throws -> Int? { try member(named: name).map(scores.rank) }

    func rank(ofScore score: Double, isAfter: Bool) throws -> Int {
        let code: UInt64 = ScoreIndex.code(of: score) + (isAfter ? 1 : 0)
        return code <= floor ? 0 : try scores.section.count(in: Section.everything.before(ByteBuffer(integer: code)))
    }

    func update(_ members: [Member]) throws {
        for member in members { try put(member.score == 0 ? Member(name: member.name, value: member.value) : member) }
    }

    @discardableResult
    func remove(_ name: ByteBuffer) throws -> Bool {
        guard let entry = try find(name) else { return false }
        try names.remove(entry.key)
        if kind == .sortedSet { try scores.remove(entry.member) }
        (count, isChanged, recent) = (count - 1, true, nil)
        return true
    }

    func remove(ranks: Range<Int>) throws {
        guard ranks.count < max(count, 2) else {
            (count, isChanged, recent) = (0, true, nil)
            return try section.removeAll()
        }
        guard kind != .sortedSet || ranks.count <= Section.nearRows else { return try cut(ranks) }
        for member in try members(ranks) {
            try remove(member.name)
            if ranks.lowerBound == 0 { floor = ScoreIndex.code(of: member.score) }
        }
    }

    /// Removes members of a sorted set without holding them: their names one by one, and their scores as a range.
    private func cut(_ ranks: Range<Int>) throws {
        let range = try KeyRange(
            start: scores.section.key(atRank: ranks.lowerBound),
            end: ranks.upperBound < count ? scores.section.key(atRank: ranks.upperBound) : nil)
        let heldBytes = section.access.heldBytes
        try scores.section.scan(range) { row in
            let member = try ScoreIndex.member(in: row)
            let isLong = member.name.readableBytes > Self.nameBytes
            if let key = isLong ? try find(member.name)?.key : Self.key(of: member.name) { try names.remove(key) }
            if ranks.lowerBound == 0 { floor = ScoreIndex.code(of: member.score) }
            section.access.heldBytes = heldBytes
            return true
        }
        try scores.section.removeAll(in: range)
        (count, isChanged, recent) = (count - ranks.count, true, nil)
    }

    private func put(_ member: Member) throws {
        try section.access.check(element: member.name)
        if let value = member.value { try section.access.check(element: value) }
        try section.access.check(entryOf: member.name.readableBytes + (member.value?.readableBytes ?? 0))
        let (old, isLong): (Entry?, Bool) = (try find(member.name), member.name.readableBytes > Self.nameBytes)
        if old == nil { (count, lastSerial) = (count + 1, lastSerial + 1) }
        var value: ByteBuffer = ByteBuffer(capacity: 20 + (member.value?.readableBytes ?? 0))
        value.writeVarint(old?.serial ?? lastSerial)
        if isLong { value.writePrefixed(member.name) }
        if let bytes = member.value { value.writeImmutableBuffer(bytes) }
        if kind == .sortedSet {
            value.writeInteger(member.score.bitPattern)
            if let old { try scores.remove(old.member) }
            try scores.insert(member)
            floor = min(floor, ScoreIndex.code(of: member.score))
        }
        try names.set(
            old?.key ?? Self.key(of: member.name).followed(by: isLong ? ByteBuffer(sorting: lastSerial) : ByteBuffer()),
            to: value)
        (isChanged, recent) = (true, nil)
    }

    private func find(_ name: ByteBuffer) throws -> Entry? {
        try section.access.spend()
        guard count > 0 else { return nil }
        if let recent, recent.name == name { return recent.entry }
        let key: ByteBuffer = Self.key(of: name)
        let found: Entry? =
            name.readableBytes > Self.nameBytes
            ? try names.rows(KeyRange(prefix: key)).map(entry).first { $0.member.name == name }
            : try names.value(for: key).map { try entry((key, $0)) }
        recent = (name, found)
        return found
    }

    /// Returns the key of a short name, or the beginning of that of a long one.
    private static func key(of name: ByteBuffer) -> ByteBuffer {
        var key: ByteBuffer = name.hashed
        key.moveWriterIndex(to: ByteBuffer.hashBytes)
        key.writeInteger(UInt8(name.readableBytes > nameBytes ? 1 : 0))
        if name.readableBytes <= nameBytes { key.writeImmutableBuffer(name) }
        return key
    }

    private func entry(_ row: Section.Row) throws -> Entry {
        var (key, value): (ByteBuffer, ByteBuffer) = (row.key.dropping(ByteBuffer.hashBytes), row.value)
        let (isLong, serial): (Bool, UInt64) = try (
            key.decodeInteger(as: UInt8.self, "name") == 1, value.decodeVarint("serial")
        )
        var member: Member = Member(name: isLong ? try value.decodePrefixed(limit: .max, "name") : key)
        if kind == .hash { member.value = value }
        if kind == .sortedSet { member.score = Double(bitPattern: try value.decodeInteger("score")) }
        return Entry(key: row.key, serial: serial, member: member)
    }
}

extension [Member] {
    /// The members of a set: by value if all are integers, and otherwise as they are.
    var inOrderOfSet: Self {
        allSatisfy { $0.name.decimal != nil } ? sorted { $0.name.decimal ?? 0 < $1.name.decimal ?? 0 } : self
    }
}
