import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// Discards the drafts that nobody fills any more, and returns the fences of some closed ones.
struct TidyDrafts: Step {
    static let kind: StepKind = .tidyDrafts
    static let isRead: Bool = true
    private static let fenceLimit: Int = 16

    /// The fences that have reached all shards, so that their drafts can go.
    let finished: [Fence]

    func run(in context: StepContext) throws(GroupFailure) -> [Fence] {
        var fences: [Fence] = []
        try context.scan(RowKeys.all(.draft)) { key, value throws(GroupFailure) in
            switch try StoredDraft(stored: value) {
            case .closed(let fence):
                if finished.contains(fence) { try context.rows.remove(key) } else { fences.append(fence) }
            case .open(let table, let time):
                guard context.isOverdue(time, by: context.limits.draftAge), !PlantedBug.abandonedDraftStays.isPlanted
                else { break }
                try StoredDraft.close(key, dropping: table.spaces, in: context)
            }
            return context.rows.hasRoom
        }
        // At random, so that fences which keep failing do not hold up the others.
        var generator: SeededGenerator = SeededGenerator(seed: context.rows.seed)
        return Array(fences.shuffled(using: &generator).prefix(Self.fenceLimit))
    }
}

extension TidyDrafts {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) { finished = try buffer.unpack() }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(finished) }
}
