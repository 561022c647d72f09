import ConnectionAdmission
import NIOCore
import StateMachines

/// The body of a connection's current request, and what it has taken from the budget for bodies.
struct IncomingBody {
    private let budget: ByteBudget
    private(set) var bytes: ByteBuffer = ByteBuffer()
    private(set) var heldBytes: Int = 0
    private var length: Int?
    private var limit: Int = 0

    init(chargedTo budget: ByteBudget) {
        self.budget = budget
    }

    mutating func begin(length: Int?, limit: Int) {
        (self.length, self.limit) = (length, limit)
        // The length is only a claim: memory grows as bytes arrive.
        if length != 0 { bytes = ByteBuffer(capacity: min(length ?? 0, 64 << 10)) }
    }

    /// Copies received bytes, because a slice would keep the whole read buffer in memory. Returns why it cannot.
    mutating func append(_ piece: ByteBuffer) -> HTTPFault? {
        guard heldBytes + piece.readableBytes <= limit else { return .bodyTooLarge(limit: limit) }
        guard budget.take(piece.readableBytes) else { return .noRoom }
        heldBytes += piece.readableBytes
        bytes.writeImmutableBuffer(piece)
        return nil
    }

    /// Hands the bytes over, unless some are missing. They count until ``release()``.
    mutating func finish() -> ByteBuffer? {
        length == nil || length == heldBytes ? exchange(&bytes, with: ByteBuffer()) : nil
    }

    mutating func release() {
        if bytes.capacity > 0 { bytes = ByteBuffer() }
        if heldBytes > 0 { budget.giveBack(exchange(&heldBytes, with: 0)) }
    }
}
