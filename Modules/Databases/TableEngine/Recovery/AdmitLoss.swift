import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// Finds the tables that may have rows in some ranges of a shard. If all of them may lose those, it gives them new
/// indexes to build and new streams, and discards such drafts.
struct AdmitLoss: Step {
    struct Answer {
        let tables: [String]
        /// The version with the new indexes; `nil` if nothing has changed, for lack of consent.
        let version: Int?
    }

    static let kind: StepKind = .admitLoss
    static let isRead: Bool = true

    let ranges: [KeyRange]
    let consent: RecoveryRequest.Consent
    /// As in ``LookUp``.
    let leastVersion: Int

    func run(in context: StepContext) throws(GroupFailure) -> Answer {
        var tables: [Table] = []
        try context.scan(RowKeys.all(.item)) { _, value throws(GroupFailure) in
            let table = try Table(stored: value)
            if affects(table) { tables.append(table) }
            return true
        }
        let streams = try context.rows.skippingLoss { () throws(GroupFailure) in try context.streams.all() }.value
        let names = (tables.map(\.schema.name) + streams.filter(losesLastNotes).map(\.name.table)).distinct
        guard consent.covers(names) else { return Answer(tables: names, version: nil) }
        try context.raiseVersion(to: leastVersion)
        try context.scan(RowKeys.all(.draft)) { key, value throws(GroupFailure) in
            if case .open(let table, _) = try StoredDraft(stored: value), affects(table) {
                try StoredDraft.close(key, dropping: table.spaces, in: context)
            }
            return true
        }
        try context.raiseVersion(to: context.state.version + 1)
        var generator = SeededGenerator(seed: context.rows.seed)
        if ranges.contains(.all), !PlantedBug.lossKeepsStream.isPlanted {
            // The catalogue may have lost the tables of some.
            for stream in streams { try context.streams.disable(stream) }
        }
        for table in tables {
            var next = table
            if table.spaces.count > 1, !PlantedBug.lossKeepsIndexes.isPlanted {
                next = table.withNewIndexes(at: context.state.version, from: &generator)
            }
            if table.openStream != nil, !PlantedBug.lossKeepsStream.isPlanted {
                next = try context.streams.renew(in: next, from: &generator)
            }
            if next != table { try context.rows.set(LookUp.key(of: table.schema.name), to: next.packed) }
        }
        return Answer(tables: names, version: context.state.version)
    }

    /// A lost record or receipt may be that of any table's write.
    private func affects(_ table: Table) -> Bool {
        var rows: [KeyRange] = table.spaces.flatMap { [RowKeys.all(.item, in: $0), RowKeys.all(.expiry, in: $0)] }
        if let stream = table.openStream { rows += Outbox.rows(of: stream.id) }
        let intents: [KeyRange] = rows.map { Intents.keys(on: $0) }
        let needed: [KeyRange] = rows + intents + [RowKeys.all(.record), RowKeys.all(.receipt)]
        return !table.isDeleting && ranges.overlap(needed)
    }

    /// Readers still wait for the notes of a stream that is disabling, even if its table is gone.
    private func losesLastNotes(_ stream: TableStream) -> Bool {
        guard stream.phase == .disabling else { return false }
        return ranges.overlap(Outbox.rows(of: stream.id) + [Intents.keys(on: RowKeys.all(.note, in: stream.id))])
    }
}

extension [KeyRange] {
    func overlap(_ others: [KeyRange]) -> Bool { contains { own in others.contains { $0.overlap(with: own) != nil } } }
}

extension Table {
    /// Returns the table with new spaces for its indexes and its time to live, and with the work that follows.
    fileprivate func withNewIndexes(at version: Int, from generator: inout SeededGenerator) -> Table {
        var table = self
        for place in schema.indexes.indices { table.schema.indexes[place].id = 0 }
        table.schema.expiry?.id = 0
        table = table.withIDs(from: &generator)
        table.fence = Fence(version: version, dropped: (fence?.dropped ?? []) + Array(spaces.dropFirst()))
        table.building = Array(table.spaces.dropFirst())
        table.builtRow = nil
        return table
    }
}

extension AdmitLoss {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(ranges: buffer.unpack(), consent: buffer.unpack(), leastVersion: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(ranges, consent, leastVersion) }
}

extension AdmitLoss.Answer: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(tables: buffer.unpack(), version: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(tables, version) }
}
