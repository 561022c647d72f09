import ClusterBackup
import GroupSnapshots
import KeyQueries
import StateMachines
import TableEngine
import TableItems

extension ApplyRequest: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0: self = try .draft(buffer.unpack())
        case 1: self = .readRole
        case 2: self = .becomeStandby
        case 3: self = .readEarlierRecord
        case 4: self = try .swapRecord(old: StandbyRecord?(decoding: &buffer), new: buffer.unpack())
        case 5:
            let pass: Int = try buffer.unpack()
            self = try .follow(buffer.unpack(), pass: pass)
        case 6: self = .promote
        case 7: self = .findData
        case 8: self = try .claim(archive: buffer.unpack(), RestoreClaim?(decoding: &buffer))
        case 9: self = try .logbook(buffer.unpack())
        case 10: self = .readValueLimit
        case 11: self = .readRecord
        default: throw .invalid("request")
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .draft(let draft): buffer.pack(0, draft)
        case .readRole: buffer.pack(1)
        case .becomeStandby: buffer.pack(2)
        case .readEarlierRecord: buffer.pack(3)
        case .swapRecord(let old, let new): buffer.pack(4, old, new)
        case .follow(let work, let pass): buffer.pack(5, pass, work)
        case .promote: buffer.pack(6)
        case .findData: buffer.pack(7)
        case .claim(let archive, let claim): buffer.pack(8, archive, claim)
        case .logbook(let request): buffer.pack(9, request)
        case .readValueLimit: buffer.pack(10)
        case .readRecord: buffer.pack(11)
        }
    }
}

extension ApplyRequest.TableDraft: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0: self = try .findSource(table: buffer.decodeTableName())
        case 1: self = try .lookUp(table: buffer.decodeTableName())
        case 2: self = try .begin(buffer.decodeDefinition())
        case 3:
            let name = try buffer.decodeDraftName()
            var items: [ByteBuffer] = []
            for _ in 0..<(try buffer.decodeBatchCount()) { items.append(try ByteBuffer(decoding: &buffer)) }
            self = .load(name, items)
        case 4:
            self = try .install(
                buffer.decodeDraftName(), itemCount: buffer.unpack(), source: buffer.unpack(),
                replacing: UInt64?(decoding: &buffer))
        case 5: self = try .discard(buffer.decodeDraftName())
        default: throw .invalid("draft")
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .findSource(let table): buffer.pack(0, table)
        case .lookUp(let table): buffer.pack(1, table)
        case .begin(let table): buffer.pack(2, table.packed)
        case .load(let name, let items): buffer.pack(3, name, items)
        case .install(let name, let count, let source, let replaced): buffer.pack(4, name, count, source, replaced)
        case .discard(let name): buffer.pack(5, name)
        }
    }
}

extension ApplyRequest.DatabaseWork: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0:
            let draft = try UInt64?(decoding: &buffer)
            self = try .write(buffer.decodeBatch(), draft: draft)
        case 1: self = .begin
        case 2: self = try .install(draft: buffer.unpack())
        case 3: self = try .discard(draft: buffer.unpack())
        default: throw .invalid("work on a database")
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .write(let rows, let draft):
            buffer.pack(0, draft, rows)
        case .begin: buffer.pack(1)
        case .install(let draft): buffer.pack(2, draft)
        case .discard(let draft): buffer.pack(3, draft)
        }
    }
}

extension ApplyRequest.Work: Packable {
    /// Decodes work that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0: self = .listTables
        case 1: self = try .draft(buffer.unpack())
        case 2: self = try .changeTable(buffer.decodeDefinition(), buffer.decodeBatch())
        case 3: self = try .removeTable(buffer.decodeTableName())
        case 4: self = try .database(buffer.unpack(), buffer.unpack())
        case 5:
            guard case .range(let request) = try KeyQuery(decoding: &buffer) else { throw .invalid("listing") }
            self = .listKeys(request)
        case 6: self = try .mergeKeys(BackupRequest(decoding: &buffer))
        case 7: self = .awaitMerges
        default: throw .invalid("work")
        }
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .listTables: buffer.pack(0)
        case .draft(let draft): buffer.pack(1, draft)
        case .changeTable(let table, let rows):
            buffer.pack(2, table.packed, rows)
        case .removeTable(let name): buffer.pack(3, name)
        case .database(let number, let work): buffer.pack(4, number, work)
        case .listKeys(let request):
            buffer.pack(5)
            KeyQuery.range(request).encode(into: &buffer)
        case .mergeKeys(let request):
            buffer.pack(6)
            request.encode(into: &buffer)
        case .awaitMerges: buffer.pack(7)
        }
    }
}

/// The fields that have a limit, because a request is decoded before the gate sees it.
extension ByteBuffer {
    fileprivate mutating func decodeTableName() throws(DecodingFailure) -> String {
        try decodePrefixedString(limit: 255, "name of a table")
    }

    fileprivate mutating func decodeDraftName() throws(DecodingFailure) -> DraftName {
        try DraftName(table: decodeTableName(), id: unpack())
    }

    fileprivate mutating func decodeDefinition() throws(DecodingFailure) -> Table {
        try Table(packed: decodePrefixed(limit: 256 << 10, "definition"))
    }

    /// Reads the number of the rows or items that fill the rest of the buffer.
    fileprivate mutating func decodeBatchCount() throws(DecodingFailure) -> Int {
        guard readableBytes <= ApplyRequest.byteLimit else { throw .tooLarge("rows", limit: ApplyRequest.byteLimit) }
        return try decodeCount(limit: ApplyRequest.rowLimit, "number of rows")
    }

    fileprivate mutating func decodeBatch() throws(DecodingFailure) -> [ChangedRow] {
        var rows: [ChangedRow] = []
        for _ in 0..<(try decodeBatchCount()) {
            rows.append(try ChangedRow(decoding: &self))
        }
        return rows
    }
}
