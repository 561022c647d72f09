import Causality
import RowGroups
import StateMachines
import TableItems

/// Evaluates a shard's part of a write, and leaves intents. A write that needs no other shard is applied at once.
struct Prepare: Step {
    /// What the first step of an attempt has, which goes to its home.
    struct Opening {
        let name: RequestName?
        /// Whether all items of the write are in this shard.
        let isSole: Bool
        /// The IDs of earlier attempts whose records can go.
        let finished: [UInt64]
    }

    struct Promise {
        let results: [ActionResult]
        let entries: [RowChange]
        let itemBytes: Int

        func joined(with other: Promise) -> Promise {
            Promise(
                results: results + other.results, entries: entries + other.entries,
                itemBytes: itemBytes + other.itemBytes)
        }
    }

    enum Answer {
        /// The shard holds the rows, unless an action is rejected.
        case promised(Promise)
        /// The whole write is over, without a record.
        case ended([ActionResult])
        case repeated(Receipt)
        /// Nothing has happened, because these attempts hold the rows of these actions. If some have done so for too
        /// long, it names only those.
        case blocked(by: [Attempt], places: [Int], areOverdue: Bool)
        case tooLarge
    }

    static let kind: StepKind = .prepare
    static let isRead: Bool = false
    /// More than the usual size of a receipt.
    private static let receiptBytes: Int = 256

    let attempt: Attempt
    /// Whether it waits for an intent that is in its way.
    let mayWait: Bool
    let opening: Opening?
    let work: Work

    func run(in context: StepContext) throws(GroupFailure) -> Answer {
        if let receipt = try context.receipts.receipt(of: opening?.name, knowsLatestTable: true) {
            return .repeated(receipt)
        }
        let draft: WriteDraft = try WriteDraft(work, isSole: opening?.isSole ?? false, in: context)
        if let first = draft.obstacles.first {
            let intents: [Intent] = draft.obstacles.map(\.held.intent)
            let overdue: [Intent] = intents.filter { context.isOverdue($0.time, by: context.limits.pendingAge) }
            if mayWait, overdue.isEmpty { context.awaited = Intents.key(on: first.held.row) }
            context.reportsCollision = context.sharesInvocation
            return .blocked(
                by: (overdue.isEmpty ? intents : overdue).map(\.attempt), places: draft.obstacles.map(\.place),
                areOverdue: !overdue.isEmpty)
        }
        guard draft.itemBytes <= TableLimits.transactionBytes else { return .tooLarge }
        let isRejected: Bool = draft.results.contains { $0.error != nil }
        let (own, foreign): ([RowChange], [RowChange]) = isRejected ? ([], []) : (draft.own, draft.foreign)
        context.addsData = own.contains { $0.isSetting && $0.stream == nil }
        try Outbox.checkRoom(for: own, in: context)
        context.freesLessThanReceipt =
            opening?.name != nil && (draft.itemBytes < Self.receiptBytes || own.allSatisfy { $0.next == nil })
        if work.series != nil { context.freesLessThanReceipt = true }
        if let opening {
            try Self.checkSize(ofHome: own)
            try Record.remove(opening.finished, in: context)
            if opening.isSole, foreign.isEmpty {
                for change in own { try change.apply(in: context) }
                if isRejected {
                    try context.receipts.add(rejection: draft.results, of: opening.name)
                } else {
                    try context.receipts.add(draft.results, of: opening.name)
                }
                try SeriesReceipts(of: work.series?.names ?? [], results: draft.results, in: context).store()
                return .ended(draft.results)
            }
            try Record(time: context.time.wall, shards: nil).store(as: attempt.id, in: context)
        }
        for change in own { try context.intents.add(change, of: attempt) }
        return .promised(Promise(results: draft.results, entries: foreign, itemBytes: draft.itemBytes))
    }

    /// A home applies its changes in one step. The failure is not `tooLarge`, because halves would not help.
    private static func checkSize(ofHome changes: [RowChange]) throws(GroupFailure) {
        let limit = GroupLimits().programBytes
        let byteCount = changes.reduce(0) { $0 + ($1.isSetting ? $1.byteCount : 0) }
        guard byteCount > limit else { return }
        throw GroupFailure(
            .invalid, "the items and entries for one shard have more than \(limit >> 20) MiB: write fewer at once")
    }
}

extension Prepare {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (attempt, mayWait, opening, work) = try (buffer.unpack(), buffer.unpack(), buffer.unpack(), buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(attempt, mayWait, opening, work) }
}

extension Prepare.Opening: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (name, isSole, finished) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(name, isSole, finished) }
}

extension Prepare.Answer: Packable {
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch try Int(decoding: &buffer) {
        case 0:
            self = try .promised(
                Prepare.Promise(
                    results: buffer.unpack(), entries: buffer.unpack(),
                    itemBytes: buffer.unpack()))
        case 1: self = try .ended(buffer.unpack())
        case 2: self = try .repeated(buffer.unpack())
        case 3: self = try .blocked(by: buffer.unpack(), places: buffer.unpack(), areOverdue: buffer.unpack())
        case 4: self = .tooLarge
        default: throw .invalid("answer")
        }
    }

    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .promised(let promise): buffer.pack(0, promise.results, promise.entries, promise.itemBytes)
        case .ended(let results): buffer.pack(1, results)
        case .repeated(let receipt): buffer.pack(2, receipt)
        case .blocked(let attempts, let places, let areOverdue): buffer.pack(3, attempts, places, areOverdue)
        case .tooLarge: buffer.pack(4)
        }
    }
}
