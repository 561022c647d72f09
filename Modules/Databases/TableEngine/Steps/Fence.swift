import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// Makes a shard refuse the steps of earlier versions of the catalogue, and removes the rows of some spaces.
struct Fence: Step, Equatable, Sendable {
    static let kind: StepKind = .fence
    static let isRead: Bool = false

    let version: Int
    let dropped: [UInt64]

    func run(in context: StepContext) throws(GroupFailure) -> Done {
        try context.raiseVersion(to: version)
        for space in dropped { try KeptReplies(context: context).drop(in: space) }
        for rows in dropped.flatMap({ [RowKeys.all(.item, in: $0), RowKeys.all(.expiry, in: $0)] }) {
            try context.rows.remove(rows)
            try context.rows.remove(Intents.keys(on: rows))
        }
        return Done()
    }

    /// Brings the fence to all shards.
    func spread(over sharding: Sharding, through calls: Calls, then next: @escaping Completion<[Done]>) {
        gatherAll(sharding.shards, each: { send(to: $0, through: calls, then: $1) }, then: next)
    }

    /// Does the same for a table that is gone, which no lost page may hold up. Rows that cannot be removed now are left
    /// to the shard's ``Recovery``.
    func spreadDespiteLoss(over sharding: Sharding, through calls: Calls, then next: @escaping Completion<[Done]>) {
        gatherAll(sharding.shards, each: { sendDespiteLoss(to: $0, through: calls, then: $1) }, then: next)
    }

    private func sendDespiteLoss(to shard: Int, through calls: Calls, then next: @escaping Completion<Done>) {
        send(to: shard, through: calls) { result in
            guard result.isLoss, !PlantedBug.damageBlocksDeletion.isPlanted else { return next(result) }
            Recovery(group: .shard(shard), calls: calls).giveUpUnusedPages {
                send(to: shard, through: calls) { again in
                    guard again.isLoss else { return next(again) }
                    // A shard that has lost its version serves nobody, and gets the current one when it is mended.
                    calls.send(Fence(version: version, dropped: []), to: .shard(shard)) {
                        next($0.isLoss ? .success(Done()) : $0)
                    }
                }
            }
        }
    }

    /// Drops the spaces one by one if they cannot go together. The cost of one space has a small bound.
    func send(to shard: Int, through calls: Calls, then next: @escaping Completion<Done>) {
        calls.send(self, to: .shard(shard)) { result in
            guard case .failure(.failed(.notApplied(let failure))) = result,
                failure.kind == .tooLarge || failure.kind == .damaged,
                dropped.count > 1, !PlantedBug.tableIsDroppedInOneStep.isPlanted
            else { return next(result) }
            gatherAll(dropped) {
                Fence(version: version, dropped: [$0]).send(to: shard, through: calls, then: $1)
            } then: {
                next($0.map { _ in Done() })
            }
        }
    }
}

extension Fence {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (version, dropped) = try (buffer.unpack(), buffer.unpack())
    }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(version, dropped) }
}
