import Causality
import RowGroups
import StateMachines
import TableItems

/// Makes a draft the table with its name, and leaves the spaces of that table's predecessor to the draft's row.
struct InstallDraft: Step {
    enum Answer: Int, Packable {
        case installed = 0
        /// The table's entry has changed, or the draft is not open.
        case outdated = 1
        case tooManyTables = 2
    }

    static let kind: StepKind = .installDraft
    static let isRead: Bool = false

    let name: DraftName
    let old: Table?
    let source: UInt64

    func run(in context: StepContext) throws(GroupFailure) -> Answer {
        let key: ByteBuffer = LookUp.key(of: name.table)
        guard case .open(var table, _) = try context.value(for: name.key) as StoredDraft?,
            try context.rows.value(for: key) == old?.packed
        else { return .outdated }
        if old == nil, try context.rows.count(in: RowKeys.all(.item)) >= Table.countLimit { return .tooManyTables }
        try StoredDraft.close(name.key, dropping: (old?.spaces ?? []) + (old?.fence?.dropped ?? []), in: context)
        table.creationTime = context.time.wall
        // It drops nothing, so damage in the old table does not keep the new one from arriving.
        table.fence = Fence(version: context.state.version, dropped: [])
        table.isArriving = true
        try context.streams.follow(old, to: &table)
        try context.rows.set(key, to: table.packed)
        try noteSource(in: context)
        return .installed
    }

    /// Stores the source. If there are too many, it forgets one whose table is gone.
    private func noteSource(in context: StepContext) throws(GroupFailure) {
        try context.rows.set(FindSource.key(of: name.table), to: source.packed)
        guard try context.rows.count(in: RowKeys.all(.source)) > 2 * Table.countLimit else { return }
        try context.scan(RowKeys.all(.source)) { key, _ throws(GroupFailure) in
            let entry: ByteBuffer = RowKeys.key(.item, rest: RowKeys.rest(of: key, afterNumbers: 0))
            guard try context.rows.value(for: entry) == nil else { return true }
            try context.rows.remove(key)
            return false
        }
    }
}

/// Reads the source of the last draft that was installed under a name.
struct FindSource: Step {
    static let kind: StepKind = .findSource
    static let isRead: Bool = true

    let table: String

    static func key(of table: String) -> ByteBuffer { RowKeys.key(.source, rest: ByteBuffer(string: table)) }

    func run(in context: StepContext) throws(GroupFailure) -> UInt64? { try context.value(for: Self.key(of: table)) }
}

extension InstallDraft {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(name: buffer.unpack(), old: buffer.unpack(), source: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(name, old, source) }
}

extension FindSource {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { table = try buffer.unpack() }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(table) }
}
