import RowGroups
import StateMachines
import TableItems

/// Gives up rows of a group, and raises its version in the same step. Returns whether it has.
struct Mend: Step {
    enum Loss {
        case gaps([KeyRange])
        case earlierState(draft: UInt64)

        var ranges: [KeyRange] { if case .gaps(let gaps) = self { gaps } else { [.all] } }
    }

    static let kind: StepKind = .mend
    static let isRead: Bool = false
    /// The versions that a catalogue skips, because a node's cache can have some that all groups have lost.
    private static let lostVersions: Int = 1 << 20

    let loss: Loss
    /// For a shard, the version with the new indexes. For the catalogue, the latest version of any shard.
    let version: Int
    let isOfCatalogue: Bool
    /// The sharding for a catalogue that has lost its state, and all tables and drafts.
    var setting: Sharding = .standard

    func run(in before: StepContext) throws(GroupFailure) -> Bool {
        switch loss {
        case .gaps(let gaps):
            try before.rows.giveUp(gaps)
        case .earlierState(let draft):
            // A backfill cannot pass a gap, but it may have used the rows that would go back.
            guard isOfCatalogue || before.state.version < version else { return false }
            try before.rows.goBack(toDraft: draft)
            // Their stream may have these notes already, under other offsets.
            try before.rows.remove(Intents.keys(on: RowKeys.all(.note)))
        }
        let context = try StepContext(before.rows, at: before.time, limits: before.limits)
        let generation = try lastGeneration(in: context.rows)
        let sharding = isOfCatalogue ? try remainingSharding(in: context) ?? setting : .standard
        try context.changeState { state in
            state.sharding = sharding
            state.version = max(state.version, before.state.version, version) + (isOfCatalogue ? Self.lostVersions : 0)
            state.generation = max(state.generation, generation)
        }
        if isOfCatalogue, case .earlierState = loss {
            _ = try AdmitLoss(ranges: loss.ranges, consent: .all, leastVersion: 0).run(in: context)
        }
        return true
    }

    private func remainingSharding(in context: StepContext) throws(GroupFailure) -> Sharding? {
        try context.rows.skippingLoss { () throws(GroupFailure) in try FindSharding().run(in: context) }.value
    }

    /// Finds the generation of the receipts that are left. They would stay if a lost state began again with 0.
    private func lastGeneration(in rows: GroupRows) throws(GroupFailure) -> UInt64 {
        var generation: UInt64 = 0
        for tag in [RowKeys.Tag.receipt, .reply, .tally] {
            let last = try rows.skippingLoss { () throws(GroupFailure) in
                try rows.rows(in: RowKeys.all(tag), isReversed: true, limit: 1)
            }
            for row in last.value { generation = max(generation, RowKeys.number(0, in: row.key)) }
        }
        return generation
    }
}

extension Mend {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        loss = try buffer.unpack()
        version = try buffer.unpack()
        isOfCatalogue = try buffer.unpack()
        setting = try buffer.unpack()
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(loss, version, isOfCatalogue, setting) }
}

extension Mend.Loss: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.unpack() ? .earlierState(draft: buffer.unpack()) : .gaps(buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .gaps(let gaps): buffer.pack(false, gaps)
        case .earlierState(let draft): buffer.pack(true, draft)
        }
    }
}
