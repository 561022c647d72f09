import RowGroups
import StateMachines

/// Reads the names or the ``KeyPart``s for one answer. It writes nothing, even if a key has expired.
///
///     cursor   rows of the key that have been read n · for `readRest`, its first unchecked row s · key of its record
final class KeyExport {
    /// The items that a lost value counts as, because a program can meet only so many lost pages.
    private static let costOfLoss: Int = CopyRequest.itemTarget / 16

    private let database: RowDatabase
    private let request: CopyRequest
    private var (itemCount, byteCount): (Int, Int) = (0, 0)
    /// The number of the current key's rows that have been read.
    private var position: Int = 0
    /// The row at which the check of the current key goes on; empty unless one is under way.
    private var unchecked: ByteBuffer = ByteBuffer()

    init(of database: RowDatabase, for request: CopyRequest) {
        (self.database, self.request) = (database, request)
    }

    private var hasRoom: Bool { itemCount < CopyRequest.itemTarget && byteCount < CopyRequest.byteTarget }

    func answer() throws -> CopyAnswer {
        var (answer, start): (CopyAnswer, ByteBuffer) = (CopyAnswer(), request.cursor)
        if start.readableBytes > 0 { position = try start.decodeCount(limit: 1 << 60, "cursor") }
        let isRest: Bool = request.action == .readRest
        if isRest, start.readableBytes > 0 { unchecked = try start.decodePrefixed(limit: .max, "cursor") }
        let records: Section = database.access[.records]
        let range: KeyRange = try isRest ? records.portion(from: start) : Section.everything.from(start)
        var next: ByteBuffer? = range.end
        try records.scan(range) { row in
            guard hasRoom, try read(row, into: &answer.bytes) else {
                next = row.key
                return false
            }
            (position, itemCount, byteCount) = (0, itemCount + 1, byteCount + row.key.readableBytes)
            return true
        }
        guard let next else { return answer }
        answer.next.writeVarint(UInt64(position))
        if isRest { answer.next.writePrefixed(unchecked) }
        answer.next.writeImmutableBuffer(next)
        return answer
    }

    /// Adds a key, and returns whether it has reached the end of its value.
    private func read(_ row: Section.Row, into bytes: inout ByteBuffer) throws -> Bool {
        let (name, record): (ByteBuffer, KeyRecord) = (
            row.key.dropping(ByteBuffer.hashBytes), try KeyRecord(decoding: row.value)
        )
        guard name.begins(with: request.bytes) else { return true }
        guard request.action != .listKeys else {
            if record.expiry == 0 || record.expiry >= database.clock.estimate { bytes.writePrefixed(name) }
            return true
        }
        var part: KeyPart = KeyPart(name: name, kind: record.kind, expiry: record.expiry, continues: position > 0)
        var isWhole: Bool = true
        func add(_ item: [ByteBuffer]?) -> Bool {
            isWhole = hasRoom
            guard isWhole else { return false }
            if let item { part.items.append(item) }
            (position, itemCount) = (position + 1, itemCount + 1)
            for string in item ?? [] { byteCount += string.readableBytes + 1 }
            return true
        }
        let contents: Section = database.access[.contents][record.number]
        if request.action == .readRest, position == 0, try !canRead(contents, of: record) {
            part.encode(into: &bytes)
            itemCount += Self.costOfLoss
            return true
        }
        guard unchecked.readableBytes == 0 else { return false }
        switch record.kind {
        case .string, .unknown:
            guard let string = record.number == 0 ? record.state : try contents.value(for: ByteBuffer()) else {
                throw DecodingFailure.invalid("string")
            }
            _ = add([string])
        case .list:
            try contents.scan(fromRank: position) { add([$0.value]) }
        case .hash, .set, .sortedSet:
            try RowMembers(in: contents, of: record.kind, state: record.state).scan(from: position) { member in
                let second: ByteBuffer? =
                    record.kind == .sortedSet ? ByteBuffer(string: "\(member.score)") : member.value
                return add(second.map { [member.name, $0] } ?? [member.name])
            }
        case .stream:
            let stream: RowStream = try RowStream(in: contents, of: .stream, state: record.state)
            try contents.scan(fromRank: position) { add(try StreamItems(stream: stream).item(in: $0)) }
            if isWhole { part.items.append(StreamItems(stream: stream).state) }
        }
        if !part.items.isEmpty { part.encode(into: &bytes) }
        return isWhole
    }

    /// Checks the next rows of a value for loss, and moves `unchecked` past them.
    private func canRead(_ contents: Section, of record: KeyRecord) throws -> Bool {
        guard record.number != 0 else { return true }
        let held: Int = database.access.heldBytes
        defer { database.access.heldBytes = held }
        let check = try database.access.rows.skippingLoss { () throws -> ByteBuffer? in
            guard record.kind != .string else {
                _ = try contents.value(for: ByteBuffer())
                return nil
            }
            let range: KeyRange = try contents.portion(from: unchecked)
            var next: ByteBuffer? = range.end
            var room: Int = CopyRequest.byteTarget
            try contents.scan(range) { row in
                room -= row.value.readableBytes
                if room <= 0 { next = range.after(row.key, isReversed: false).start }
                return room > 0
            }
            return next
        }
        unchecked = (check.isWhole ? check.value : nil) ?? ByteBuffer()
        return check.isWhole
    }
}

extension Section {
    /// Returns a range from a key on that one program can read, however many pages are lost. The last one has no end.
    fileprivate func portion(from start: ByteBuffer) throws -> KeyRange {
        let search = try access.rows.searchGaps(in: KeyRange(prefix: prefix).from(prefix.followed(by: start)))
        return KeyRange(start: start, end: search.next?.dropping(prefix.readableBytes))
    }

    /// Passes the rows from a rank on, as long as the function returns true.
    func scan(fromRank rank: Int, while goesOn: (Row) throws -> Bool) throws {
        try scan(rank == 0 ? Self.everything : Self.everything.from(key(atRank: rank)), while: goesOn)
    }
}
