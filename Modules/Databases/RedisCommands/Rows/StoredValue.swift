import RDBFormat
import RowGroups
import StateMachines

/// The value of a key in a ``RowDatabase``, while one command runs. Its record is written when a change is announced.
final class StoredValue: KeyValue {
    /// The size up to which a string is in its record, which scans read and `EXPIRE` rewrites.
    private static let shortStringBytes: Int = 2 << 10

    let name: ByteBuffer
    /// The section in which its record has the empty key, so that the row's key is built only once.
    private let row: Section
    private(set) var record: KeyRecord?
    /// The record that the rows have.
    private var stored: KeyRecord?
    private var collection: (view: any RowCollection, kind: ValueKind, number: UInt64)?
    /// The size of the collection before the changes that are not announced yet.
    private var announcedCount: Int = 0
    /// The kind of the value if its content has been changed.
    private var changedKind: ValueKind?
    private var isExpiryChanged: Bool = false
    private unowned let database: RowDatabase

    init(named name: ByteBuffer, in database: RowDatabase) throws {
        self.name = name
        self.database = database
        row = Section(access: database.access, prefix: name.hashed(in: .records))
        stored = try row.value(for: ByteBuffer()).map(KeyRecord.init)
        record = stored
        // This is written down, so that a runner with a slower clock cannot bring the value back.
        guard expiry != 0, try database.hasExpired(expiry) else { return }
        delete()
        try save()
        try database.notify(.expired, "expired", name)
    }

    // MARK: Any value

    /// The key of its record, within that area.
    var key: ByteBuffer { row.prefix.dropping(1) }
    var wall: UInt64 { database.clock.now() }
    var byteLimit: Int { database.access.stringBytes }
    var tooLarge: CommandError { .tooLarge(.string, limit: byteLimit, setting: database.access.limits.valueSetting) }
    var kind: ValueKind? { record?.kind }
    var exists: Bool { record != nil }
    var expiry: UInt64 { record?.expiry ?? 0 }

    /// The rows besides its record.
    var contents: Section { database.access[.contents][record?.number ?? 0] }

    func neighbour(named name: ByteBuffer) throws -> any KeyValue { try database.value(named: name) }

    func delete() { (record, collection) = (nil, nil) }

    func expire(at time: UInt64) {
        // As in Redis, a `SET` with a time that has passed is announced, and then expires.
        guard isLive(until: time) || changedKind != nil else { return delete() }
        record?.expiry = time
        isExpiryChanged = true
    }

    private func isLive(until time: UInt64) -> Bool { time == 0 || database.isReplaying || time > wall }

    func generator() -> SeededGenerator { SeededGenerator(seed: database.nextStamp()) }

    func spend() throws { try database.access.spend() }

    func restore(_ kind: ValueKind, expiry: UInt64, from next: () throws -> RDBItem?) throws {
        var part: KeyPart = KeyPart(name: name, kind: kind, expiry: expiry, continues: false)
        while let item = try next()?.strings {
            try spend()
            for string in item {
                database.access.noteStored(string.readableBytes)
                try database.access.hold(string.readableBytes)
            }
            part.items.append(item)
        }
        guard isLive(until: expiry) else { return delete() }
        try vacate()
        if kind == .string, let string = part.items.first?.first {
            try store(string)
            changedKind = nil
        } else {
            record = try KeyImport(part: part, database: database).writeContents()
        }
        record?.expiry = expiry
        try save()
        try database.notify(.generic, "restore", name)
    }

    /// Gives the value to another key, in constant time.
    func move(to other: StoredValue) throws {
        try other.vacate()
        other.record = record.take()
        stored?.number = 0
        try other.save()
        try save()
    }

    func copy(to other: StoredValue) throws {
        try other.vacate()
        other.record = record
        if record?.number != 0 {
            other.record?.number = try database.unusedNumber()
            try contents.scan { [target = other.contents] row in
                try target.set(row.key, to: row.value)
                return true
            }
        }
        try other.save()
    }

    /// Removes the value without a notification, so that its successor counts as a new key.
    private func vacate() throws {
        delete()
        try save()
    }

    // MARK: Strings

    func string() throws -> ByteBuffer? {
        try check(.string)
        guard let record else { return nil }
        database.access.noteStored(record.state.readableBytes)
        return record.number == 0 ? record.state : try contents.value(for: ByteBuffer())
    }

    func store(_ string: ByteBuffer) throws {
        guard string.readableBytes <= byteLimit else { throw tooLarge }
        (collection, changedKind) = (nil, .string)
        guard string.readableBytes > Self.shortStringBytes else {
            return record = KeyRecord(kind: .string, expiry: expiry, number: 0, state: string)
        }
        if kind != .string || record?.number == 0 {
            record = KeyRecord(kind: .string, expiry: expiry, number: try database.unusedNumber(), state: ByteBuffer())
        }
        try contents.set(ByteBuffer(), to: string)
        // From now on, a deletion has to find these rows.
        try save()
    }

    func store(changed string: ByteBuffer) throws { try store(string) }

    func stringLength() throws -> Int { try longString?.length() ?? string()?.readableBytes ?? 0 }

    func string(in range: Range<Int>) throws -> ByteBuffer {
        try longString?.bytes(in: range) ?? string()?.part(range) ?? ByteBuffer()
    }

    func changeString(in range: Range<Int>, _ change: (inout ByteBuffer) -> Bool) throws {
        let length = try stringLength()
        guard range.upperBound <= max(byteLimit, length) else { throw tooLarge }
        guard let longString else {
            var new = try string()?.detached ?? ByteBuffer()
            if new.changePart(range, change) || !exists { try store(new) }
            return
        }
        let start = min(range.lowerBound, length)
        var bytes = try longString.bytes(in: start..<range.upperBound)
        guard bytes.changePart(range.lowerBound - start..<range.upperBound - start, change) else { return }
        try longString.write(bytes, at: start)
        changedKind = .string
    }

    private var longString: RowString? { kind == .string && record?.number != 0 ? RowString(section: contents) : nil }

    // MARK: Collections

    func list() throws -> any ListView { try open(.list) as RowList }

    func members(of kind: ValueKind) throws -> any MemberView { try open(kind) as RowMembers }

    func stream() throws -> RowStream { try open(.stream) }

    /// Replaces a value of any kind by a set or a sorted set, and returns its size.
    func replace(by new: [Member], of kind: ValueKind) throws -> Reply {
        delete()
        try members(of: kind).update(new)
        return .integer(new.count)
    }

    func check(_ expected: ValueKind) throws {
        guard kind ?? expected == expected else { throw CommandError.wrongType }
    }

    private func open<View: RowCollection>(_ kind: ValueKind) throws -> View {
        try check(kind)
        if collection?.kind == kind, let known = collection?.view as? View { return known }
        let number: UInt64 = try record?.number ?? database.unusedNumber()
        let view: View = try View(in: database.access[.contents][number], of: kind, state: record?.state)
        collection = (view, kind, number)
        announcedCount = view.count
        return view
    }

    // MARK: Writing

    func announce(_ event: String) throws {
        if let (view, kind, number) = collection, exchange(&view.isChanged, with: false) {
            record = view.state.map { KeyRecord(kind: kind, expiry: expiry, number: number, state: $0) }
            if record == nil, stored?.number == number { stored?.number = 0 }
            changedKind = kind
            try noteJobs(in: view, of: kind, after: event)
        }
        let (changed, isRetimed): (ValueKind?, Bool) = (changedKind.take(), exchange(&isExpiryChanged, with: false))
        guard record == nil ? stored != nil : changed != nil || isRetimed else { return }
        try save()
        if changed != nil { database.access.conduct.noteChange(by: event) }
        if expiry != 0 { database.access.conduct.noteExpiry(of: name) }
        if let changed { try database.notify(KeyEvents(changed), event, name) }
        if record == nil {
            try database.notify(.generic, "del", name)
        } else if isRetimed, expiry != 0 || changed == nil {
            try database.notify(.generic, expiry == 0 ? "persist" : "expire", name)
        }
    }

    private func noteJobs(in view: any RowCollection, of kind: ValueKind, after event: String) throws {
        let added = view.count - exchange(&announcedCount, with: view.count)
        // Producers trim lists and streams, and nobody gets these elements.
        if kind != .hash, kind != .stream, event != "ltrim" {
            database.access.conduct.noteLength(of: name, changedBy: added, isList: kind == .list)
        }
        if added > 0, kind == .hash { database.access.conduct.noteLongerHash(named: name) }
        guard added > 0, database.access.rows.isStoreFull else { return }
        // Workers report their progress to streams too, but not to those that are worked off.
        let isQueue = try (view as? RowStream).map(ConsumerGroup.exists(of:)) ?? (kind == .list)
        if isQueue { database.access.conduct.noteLongerQueue(named: name) }
    }

    /// Writes the record and the indexes, which wakes those who wait for the key.
    func save(countsAsChange: Bool = true) throws {
        let access: RowAccess = database.access
        if countsAsChange { record?.stamp = database.nextStamp() }
        if let old = stored?.number, old != 0, old != record?.number { try access[.contents][old].removeAll() }
        if let new = record?.number, new != 0, new != stored?.number { try database.keepNumbers() }
        try Timetable(section: access[.expiries]).move(key, from: stored?.expiry ?? 0, to: expiry)
        if let record { try row.set(ByteBuffer(), to: record.encoded) } else { try row.remove(ByteBuffer()) }
        if exchange(&stored, with: record) == nil, exists {
            access.conduct.noteChange(by: "new")
            try AbsenceWatches(access: access).end(of: key)
            try database.notify(.new, "new", name)
        }
    }
}
