import Causality
import PlantedBugs
import RowGroups
import StateMachines
import TableItems

/// What one action of a write has given.
enum ActionResult: Packable {
    case done(report: ByteBuffer)
    case rejected(TableError)

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self = try buffer.unpack() ? .rejected(buffer.unpack()) : .done(report: buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .done(let report): buffer.pack(false, report)
        case .rejected(let error): buffer.pack(true, error)
        }
    }

    var report: ByteBuffer? { if case .done(let report) = self { report } else { nil } }
    var error: TableError? { if case .rejected(let error) = self { error } else { nil } }
}

/// The results of a named request, for its repetitions.
struct Receipt: Packable {
    let time: UInt64
    let content: UInt64?
    /// Empty for a rejection that was too large to keep.
    let results: [ActionResult]

    init(time: UInt64, content: UInt64?, results: [ActionResult]) {
        (self.time, self.content, self.results) = (time, content, results)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (time, content, results) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(time, content, results) }

    /// Returns what a receipt keeps of a rejection, whose errors may have whole items.
    static func results(ofRejection all: [ActionResult]) -> [ActionResult] {
        all.packed.readableBytes <= GroupLimits.valueBytes - 64 ? all : []
    }
}

/// The receipts of a shard, in two generations. The older one goes as a whole, so that expiry costs no write for each.
struct Receipts {
    let context: StepContext

    private var generation: UInt64 { context.state.generation }

    func receipt(of name: RequestName?) throws(GroupFailure) -> Receipt? {
        guard let name else { return nil }
        if case .token(_, let invocation) = name.kind, let rejection = try receipt(of: invocation) { return rejection }
        for generation in [generation, generation &- 1] {
            guard let receipt: Receipt = try context.value(for: RowKeys.key(.receipt, generation, rest: name.digest))
            else { continue }
            return hasExpired(receipt.time) ? nil : receipt
        }
        return nil
    }

    func add(_ results: [ActionResult], of name: RequestName?) throws(GroupFailure) {
        if let name { try add(results, content: name.content, under: name.digest) }
    }

    /// Keeps the rejection of a retry, so that a delayed first try is not applied after it.
    func add(rejection results: [ActionResult], of name: RequestName?) throws(GroupFailure) {
        guard let retry = name?.retry, !PlantedBug.rejectionLeavesNoReceipt.isPlanted else { return }
        context.addsData = true
        try add(Receipt.results(ofRejection: results), content: name?.content, under: retry.digest)
    }

    func dropExpired() throws(GroupFailure) {
        guard let now = context.time.latest, try context.rows.count(in: RowKeys.all(.receipt)) > 0 else { return }
        if hasExpired(context.state.generationTime) {
            try context.rows.remove(RowKeys.all(.receipt, in: generation &- 1))
            try context.changeState { ($0.generation, $0.generationTime) = ($0.generation &+ 1, now) }
        } else if context.state.generationTime > now + context.limits.receiptAge {
            // The clock has gone back.
            try context.changeState { $0.generationTime = now }
        }
    }

    private func add(_ results: [ActionResult], content: UInt64?, under digest: ByteBuffer) throws(GroupFailure) {
        // Without a time that the node can vouch for, it lasts as long as its generation.
        let receipt: Receipt = Receipt(time: context.time.latest ?? .max, content: content, results: results)
        try context.rows.set(RowKeys.key(.receipt, generation, rest: digest), to: receipt.packed)
    }

    private func hasExpired(_ time: UInt64) -> Bool {
        context.certainTime > time && context.certainTime - time > context.limits.receiptAge
    }
}

extension RequestName: Packable {
    var content: UInt64? { if case .token(let content, _) = kind { content } else { nil } }

    /// The name of the invocation, if this is not its first try.
    var retry: RequestName? {
        switch kind {
        case .invocation(let isRetry): isRetry ? self : nil
        case .token(_, let invocation): invocation?.retry
        }
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        digest = try buffer.unpack()
        let (isRetry, content, invocation): (Bool, UInt64?, ByteBuffer?) = try (
            buffer.unpack(), buffer.unpack(), buffer.unpack()
        )
        let own: Kind = .invocation(isRetry: isRetry)
        kind = content.map { .token(content: $0, invocation: invocation.map { RequestName(digest: $0, own) }) } ?? own
    }

    package func encode(into buffer: inout ByteBuffer) {
        let invocation: RequestName? = if case .token(_, let invocation) = kind { invocation } else { nil }
        buffer.pack(digest, retry != nil, content, invocation?.digest)
    }
}
