import RowGroups
import StateMachines
import TableItems

/// Returns the spaces that have rows in a shard.
struct ListSpaces: Step {
    static let kind: StepKind = .listSpaces
    static let isRead: Bool = true

    init() {}
    init(decoding buffer: inout ByteBuffer) {}
    func encode(into buffer: inout ByteBuffer) {}

    func run(in context: StepContext) throws(GroupFailure) -> [UInt64] {
        var spaces: [UInt64] = []
        for tag in [RowKeys.Tag.expiry, .item] {
            var rest: KeyRange? = RowKeys.all(tag)
            while let range = rest, let first = try context.rows.rows(in: range, limit: 1).first?.key {
                let space = RowKeys.number(0, in: first)
                spaces.append(space)
                rest = RowKeys.all(tag, in: space).end.map(range.from)
            }
        }
        return spaces
    }
}

/// Returns the current fence, which drops those of some spaces that neither a table nor an open draft has.
struct FindOrphans: Step {
    static let kind: StepKind = .findOrphans
    static let isRead: Bool = true

    let spaces: [UInt64]

    func run(in context: StepContext) throws(GroupFailure) -> Fence {
        var used: Set<UInt64> = []
        try context.scan(RowKeys.all(.item)) { _, value throws(GroupFailure) in
            used.formUnion(try Table(stored: value).spaces)
            return true
        }
        try context.scan(RowKeys.all(.draft)) { _, value throws(GroupFailure) in
            if case .open(let table, _) = try StoredDraft(stored: value) { used.formUnion(table.spaces) }
            return true
        }
        return Fence(version: context.state.version, dropped: spaces.filter { !used.contains($0) })
    }
}

extension FindOrphans {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { spaces = try buffer.unpack() }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(spaces) }
}
