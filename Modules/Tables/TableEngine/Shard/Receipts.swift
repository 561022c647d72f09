import Causality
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
    let results: [ActionResult]

    init(time: UInt64, content: UInt64?, results: [ActionResult]) {
        (self.time, self.content, self.results) = (time, content, results)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        (time, content, results) = try (buffer.unpack(), buffer.unpack(), buffer.unpack())
    }

    func encode(into buffer: inout ByteBuffer) { buffer.pack(time, content, results) }
}

/// The receipts of a shard, in two generations. The older one goes as a whole, so that expiry costs no write for each.
struct Receipts {
    let context: StepContext

    private var generation: UInt64 { context.state.generation }

    func receipt(of name: RequestName?) throws(GroupFailure) -> Receipt? {
        guard let name else { return nil }
        for generation in [generation, generation &- 1] {
            guard let receipt: Receipt = try context.value(for: RowKeys.key(.receipt, generation, rest: name.digest))
            else { continue }
            return hasExpired(receipt.time) ? nil : receipt
        }
        return nil
    }

    func add(_ results: [ActionResult], of name: RequestName?) throws(GroupFailure) {
        guard let name else { return }
        // Without a time that the node can vouch for, it lasts as long as its generation.
        let receipt: Receipt = Receipt(time: context.time.latest ?? .max, content: name.content, results: results)
        try context.rows.set(RowKeys.key(.receipt, generation, rest: name.digest), to: receipt.packed)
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

    private func hasExpired(_ time: UInt64) -> Bool {
        context.certainTime > time && context.certainTime - time > context.limits.receiptAge
    }
}

extension RequestName: Packable {
    var content: UInt64? { if case .token(let content) = kind { content } else { nil } }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        digest = try buffer.unpack()
        kind = try buffer.unpack() ? .token(content: buffer.unpack()) : .invocation(isRetry: buffer.unpack())
    }

    package func encode(into buffer: inout ByteBuffer) {
        switch kind {
        case .invocation(let isRetry): buffer.pack(digest, false, isRetry)
        case .token(let content): buffer.pack(digest, true, content)
        }
    }
}
