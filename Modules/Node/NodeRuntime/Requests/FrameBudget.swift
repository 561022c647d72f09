import ConnectionAdmission
import Coordinator
import LoadControl
import Synchronization

/// The memory for the frames that all clients send to groups. A frame counts until it is answered.
///
/// A stored value can exceed any budget that a small node can afford. So large frames pass one at a time, beside the
/// others, and neither kind can keep the other out.
struct FrameBudget: Sendable {
    /// The room of one frame. It is given back at the latest when the claim is dropped.
    final class Claim: Sendable {
        private let budget: ByteBudget
        private let byteCount: Atomic<Int>

        fileprivate init(_ byteCount: Int, takenFrom budget: ByteBudget) {
            self.budget = budget
            self.byteCount = Atomic(byteCount)
        }

        deinit { end() }

        func end() { budget.giveBack(byteCount.exchange(0, ordering: .relaxed)) }
    }

    static let refusal: RequestFailure = .busy(retryAfterMilliseconds: AdmissionQueue.retryAfterMilliseconds)

    private let largeBytes: Int
    private let small: ByteBudget
    private let large: ByteBudget

    /// Creates a budget in which a frame is large from a quarter of `byteLimit` on.
    init(byteLimit: Int) {
        largeBytes = byteLimit / 4
        small = ByteBudget(byteLimit)
        large = ByteBudget(largeBytes)
    }

    /// Returns the room for a frame, or `nil` if others have it.
    func claim(_ byteCount: Int) -> Claim? {
        let budget = byteCount < largeBytes ? small : large
        let counted = min(byteCount, largeBytes)
        return budget.take(counted) ? Claim(counted, takenFrom: budget) : nil
    }
}
