import Causality
import GroupSnapshots
import StateMachines
import TableItems

@testable import ClusterArchive
@testable import DynamoProtocol
@testable import TableEngine

/// Some data in dictionaries, and an archive of it.
final class SamplePrimary {
    /// The rows of each part, and the indexes and settings of each table, by their titles.
    typealias Contents = [String: [String: String]]

    let archive: SampleArchive
    var rows: [PartID: [String: String]] = [.tokens: [:], .keys: [:], .database(0): [:]]
    var streams: Set<PartID> = []
    /// The contents at each point, by its number.
    private(set) var history: [Contents] = [[:]]
    private var tables: [PartID: Table] = [:]
    private var archived: [PartID: [String: String]] = [:]

    init(seed: UInt64) throws { archive = try SampleArchive(seed: seed) }

    static func outline(of table: Table) -> [String: String] {
        ["indexes": "\(table.schema.indexes.count)", "settings": "\(Array(table.settings.readableBytesView))"]
    }

    /// Creates or changes a table. It replaces another one with its name.
    func define(_ id: UInt64, as name: String, hasIndex: Bool = false, isProtected: Bool = false) {
        for (other, table) in tables where table.schema.name == name && other != .table(id) { rows[other] = nil }
        let index = IndexSchema(
            name: "values", key: KeySchema(partition: KeyAttribute("v", .string)), isGlobal: true, projected: nil)
        var settings = TableSettings()
        settings.isProtected = isProtected
        let key = KeySchema(partition: KeyAttribute("p", .string))
        let schema = TableSchema(name: name, key: key, indexes: hasIndex ? [index] : [])
        tables[.table(id)] = Table(schema, settings: settings.packed)
        rows[.table(id)] = rows[.table(id)] ?? [:]
    }

    /// Sets or removes a row of each part but the tokens.
    func set(_ key: String, to value: String?) {
        for id in rows.keys where id != .tokens { rows[id]?[key] = value }
    }

    /// Adds a whole point. It lacks the changes of the broken parts.
    func addPoint(breaking broken: [PartID] = [], withBases: Bool = false) throws {
        var contents: Contents = [:]
        try archive.addPoint { draft, writes in
            for id in draft.partIDs where rows[id] == nil { draft.remove(id) }
            if withBases { draft.beginRound() }
            for (id, new) in rows.sorted(by: { $0.key < $1.key }) {
                let table = tables[id]
                draft.define(
                    id, name: table?.schema.name ?? "", definition: table?.packed ?? ByteBuffer(),
                    hasStream: streams.contains(id))
                if broken.contains(id) {
                    draft.markBroken(id)
                } else if let old = archived[id] {
                    let changed = Set(old.keys).union(new.keys).filter { old[$0] != new[$0] }
                    writes.append((id, .changes, encode(Array(changed), of: id)))
                }
                if draft[id]?.nextBase != nil {
                    writes.append((id, .slice, encode(Array(new.keys), of: id)))
                    draft.advanceBase(of: id, to: nil)
                }
                contents[id.title(name: table?.schema.name)] = new
                if let table { contents[table.schema.name] = Self.outline(of: table) }
            }
        }
        archived = rows
        history.append(contents)
    }

    /// Puts a copy of the files back, and adds the first point of an adoption.
    func adopt(_ copy: [String: ByteBuffer]) throws {
        archive.goBack(to: copy)
        history.removeLast(history.count - 1 - archive.manifests.count)
        try addPoint(breaking: rows.keys.sorted())
    }

    /// Adds a point with new bases, and deletes all earlier ones.
    func retireAll() throws {
        try addPoint(withBases: true)
        try archive.addNote(oldest: archive.manifests.count)
    }

    func addRandomPoint(using generator: inout SeededGenerator) throws {
        let id = generator.below(4)
        let hasIndex = generator.chance(1, in: 3)
        switch generator.below(4) {
        case 0: rows[.table(id)] = nil
        case 1: rows[.tokens] = ["": "\(1000 + history.count)"]
        default: define(id, as: "table\(id % 3)", hasIndex: hasIndex, isProtected: generator.chance(1, in: 2))
        }
        for _ in 0..<4 {
            let key = "k\(generator.below(8))"
            set(key, to: generator.chance(1, in: 3) ? nil : "v\(history.count)")
        }
        if generator.chance(1, in: 5) { return try retireAll() }
        try addPoint(breaking: rows.keys.sorted().filter { _ in generator.chance(1, in: 5) })
    }

    private func encode(_ keys: [String], of id: PartID) -> [ChangedRow] {
        keys.map { Self.encode(ChangedRow($0, rows[id]?[$0]), of: id) }.sorted { $0.key.precedes($1.key) }
    }

    private static func encode(_ row: ChangedRow, of id: PartID) -> ChangedRow {
        switch id {
        case .tokens, .database:
            return row
        case .keys:
            guard let value = row.value else { return row }
            var object = Object()
            object.write(
                .value(value, contentType: ""), timestamp: HybridTimestamp(milliseconds: 1), seeing: .everythingHere,
                as: ActorID(node: NodeID(high: 1, low: 2), epoch: 1))
            var bytes = ByteBuffer()
            object.encode(into: &bytes)
            return ChangedRow(key: row.key, value: bytes)
        case .table:
            let own = Item.Attribute(ByteBuffer(string: "p"), .string(row.key))
            let item = row.value.map { Item([own, Item.Attribute(ByteBuffer(string: "v"), .string($0))]).packed }
            let key = RowKeys.rest(of: RowKeys.row(ItemKey(partition: row.key), in: 0), afterNumbers: 1)
            return ChangedRow(key: key, value: item)
        }
    }
}
