import Causality
import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// Swaps a table's entry. If the table gains or loses a space or a stream, the catalogue gets its next version, and the
/// entry the work that follows.
struct ReplaceTable: Step {
    enum Answer {
        /// The excerpt has the new entry, if there is one.
        case replaced(Excerpt)
        case outdated
        case tooManyTables
        case repeated(Receipt)
    }

    static let kind: StepKind = .replaceTable
    static let isRead: Bool = false

    let name: String
    let old: Table?
    let new: Table?
    var request: RequestName?

    func run(in context: StepContext) throws(GroupFailure) -> Answer {
        if !PlantedBug.editIgnoresReceipt.isPlanted, let receipt = try context.receipts.receipt(of: request) {
            return .repeated(receipt)
        }
        let key: ByteBuffer = LookUp.key(of: name)
        guard try context.rows.value(for: key) == old?.packed else { return .outdated }
        guard var table = new else {
            try context.rows.remove(key)
            return .replaced(Excerpt(version: context.state.version, tables: []))
        }
        if let old {
            table.schema.sharding = old.schema.sharding
            if old.spaces != table.spaces || old.openStream != table.openStream {
                try planWork(for: &table, after: old, in: context)
            }
        } else {
            guard try context.rows.count(in: RowKeys.all(.item)) < Table.countLimit else { return .tooManyTables }
            try FindSharding.settle(for: &table, in: context)
            (table.creationTime, context.addsData) = (context.time.wall, true)
        }
        if table.openStream != nil, table.openStream != old?.openStream {
            try context.streams.checkRoom()
            context.addsData = true
        }
        try context.streams.follow(old, to: &table)
        try context.rows.set(key, to: table.packed)
        try context.receipts.add([.done(report: table.packed)], of: request)
        return .replaced(Excerpt(version: context.state.version, tables: [table]))
    }

    private func planWork(for table: inout Table, after old: Table, in context: StepContext) throws(GroupFailure) {
        let (before, after): ([UInt64], [UInt64]) = (old.spaces, table.spaces)
        try context.changeState { $0.version += 1 }
        table.fence = Fence(
            version: context.state.version, dropped: (old.fence?.dropped ?? []) + before.filter { !after.contains($0) })
        table.building = after.filter { old.building.contains($0) || !before.contains($0) }
        if !after.allSatisfy(before.contains) { (table.builtRow, context.addsData) = (nil, true) }
    }
}

extension ReplaceTable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (name, old, new, request) = try (buffer.unpack(), buffer.unpack(), buffer.unpack(), buffer.unpack())
    }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(name, old, new, request) }
}

extension ReplaceTable.Answer: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0: self = try .replaced(buffer.unpack())
        case 1: self = .outdated
        case 2: self = .tooManyTables
        case 3: self = try .repeated(buffer.unpack())
        default: throw .invalid("answer")
        }
    }

    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .replaced(let excerpt): buffer.pack(0, excerpt)
        case .outdated: buffer.pack(1)
        case .tooManyTables: buffer.pack(2)
        case .repeated(let receipt): buffer.pack(3, receipt)
        }
    }
}
