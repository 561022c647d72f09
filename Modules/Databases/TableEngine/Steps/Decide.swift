import Causality
import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// Commits or aborts an attempt, and resolves the intents in its home. Only its coordinator sends this.
struct Decide: Step {
    struct Answer {
        let isCommitted: Bool
        /// That of a repetition which was faster.
        let receipt: Receipt?
    }

    static let kind: StepKind = .decide
    static let isRead: Bool = false

    let attempt: Attempt
    let name: RequestName?
    /// The other shards, all of which have promised; `nil` to abort.
    let shards: [Int]?
    /// What the receipt keeps; `nil` if the attempt has neither been applied nor rejected.
    let results: [ActionResult]?
    /// The names of the writes, if it commits a ``Series``.
    var series: [RequestName?] = []

    func run(in context: StepContext) throws(GroupFailure) -> Answer {
        let receipt: Receipt? = PlantedBug.commitIgnoresReceipt.isPlanted ? nil : try context.receipts.receipt(of: name)
        let isPending: Bool =
            try Record.find(attempt.id, in: context) != nil || PlantedBug.abortedAttemptCommits.isPlanted
        let shared = try SeriesReceipts(of: series, results: results ?? [], in: context)
        guard let shards, isPending, receipt == nil, try shared.areNew() else {
            try Record.remove([attempt.id], in: context)
            try context.intents.resolve(committed: [], aborted: [attempt])
            if shards == nil, receipt == nil, let results { try context.receipts.add(rejection: results, of: name) }
            return Answer(isCommitted: false, receipt: receipt)
        }
        try Record(time: context.time.wall, shards: shards).store(as: attempt.id, in: context)
        try context.intents.resolve(committed: [attempt], aborted: [])
        try context.receipts.add(results ?? [], of: name)
        try shared.store()
        return Answer(isCommitted: true, receipt: nil)
    }
}

extension Decide {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (attempt, name, shards, results) = try (buffer.unpack(), buffer.unpack(), buffer.unpack(), buffer.unpack())
        guard buffer.readableBytes > 0 else { return }
        series = try buffer.unpack()
    }

    func encode(into buffer: inout ByteBuffer) {
        buffer.pack(attempt, name, shards, results)
        if !series.isEmpty { buffer.pack(series) }
    }
}

extension Decide.Answer: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (isCommitted, receipt) = try (buffer.unpack(), buffer.unpack())
    }
    func encode(into buffer: inout ByteBuffer) { buffer.pack(isCommitted, receipt) }
}
