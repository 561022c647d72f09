import ReplicaSync
import StateMachines

/// The messages that bring a step of background work, and wait for their turn. To the protocols, they are only late.
///
/// Without it, each stream of each peer would add its own batch to a commit that clients wait for.
struct StepQueue {
    enum Step {
        /// Another node asks for a batch, or delivers one.
        case request(HandoffRequest, from: NodeID, ControlCaller)
        /// A batch that this node has asked for has arrived.
        case batch(HandoffResponse, TransferTicket)
    }

    /// The most steps that wait. A further request is refused, and a further batch does not wait.
    static let limit: Int = 64

    private var waiting: [Step] = []
    /// The task of the last step, until the store has answered.
    private(set) var running: ControlTicket?

    /// Adds a step, unless too many wait.
    mutating func add(_ step: Step) -> Bool {
        guard waiting.count < Self.limit else { return false }
        waiting.append(step)
        return true
    }

    mutating func takeFirst() -> Step? { waiting.isEmpty ? nil : waiting.removeFirst() }

    mutating func begin(_ task: ControlTicket) { running = task }

    /// Notes an answer of the store, and returns whether the running step has ended with it.
    mutating func end(_ task: ControlTicket) -> Bool {
        guard running == task else { return false }
        running = nil
        return true
    }
}
