import Coordinator
import RPC
import StateMachines

/// The attempts of one request: decides whether another follows, and what the caller gets if none succeeds.
///
/// | an attempt | the next one | from the budget |
/// |---|---|---|
/// | finds no connection | goes to the next node | no |
/// | loses its connection | goes to the next node, if the request may be repeated | no |
/// | is rejected as `busy` | goes to the next node, or else to the same after the time that it asks for | yes |
/// | finds too few replicas, or a failed disk | goes to the next node, if the request may be repeated | yes |
/// | is a slow read | goes to the next node meanwhile | yes |
/// | waits for a silent node | goes to the next node meanwhile, if the request may be repeated then | no |
///
/// A node that has failed does not have the load any more, so it costs the cluster nothing to replace it.
///
/// A request leaves the client's zone only if no node there answers it. Another site has other local quorums, which
/// need not have the client's own writes.
package struct Attempts: Sendable {
    /// An attempt to make.
    package struct Attempt: Equatable, Sendable {
        package let node: Destination
        /// The time to wait before it.
        package let pause: Duration
        /// The number of nodes that share the remaining time for connecting: this one, and those after it.
        package let nodesLeft: Int
    }

    /// The most attempts of one request that the budget pays for.
    private static let paidLimit = 2
    /// The most nodes that share the time. With the many addresses of a name, no share would suffice for a handshake.
    private static let shareLimit: Int = 8

    private let repetition: Repetition
    private var route: [Destination]
    private var waiting: ArraySlice<Destination>
    /// The number of nodes at the beginning of the route that are in the client's zone.
    private let nearCount: Int
    private var paidCount = 0
    private var unreachable: [UnreachableNode] = []
    /// The failure that says the most, if there is another than an unreachable node.
    private var reported: ClientFailure?
    /// Whether the request has failed in a way that no further attempt can change.
    private var isSettled = false

    package init(route: [Destination], nearCount: Int = 0, repetition: Repetition) {
        self.nearCount = nearCount
        self.route = route
        waiting = route[...]
        self.repetition = repetition
    }

    /// What the caller gets if no attempt succeeds. If any attempt of a write may have been applied, it says so.
    package var failure: ClientFailure { reported ?? .unreachable(unreachable) }

    /// Whether a further attempt may begin while one is in flight.
    package var canHedge: Bool {
        (repetition == .harmless || repetition == .afterSilence) && !isSettled && !waiting.isEmpty
    }

    /// Returns an attempt at the next node, or `nil` if there is none.
    package mutating func next() -> Attempt? {
        waiting.popFirst().map { Attempt(node: $0, pause: .zero, nodesLeft: min(waiting.count + 1, Self.shareLimit)) }
    }

    /// Puts the addresses of a name next, except those that the route has already.
    package mutating func add(_ addresses: [Destination]) {
        let added: [Destination] = addresses.filter { node in !route.contains { $0.endpoint == node.endpoint } }
        route += added
        waiting.insert(contentsOf: added, at: waiting.startIndex)
    }

    /// Returns the attempt to make beside those in flight, which are slow.
    package mutating func hedge(isSilent: Bool, budget: inout RetryBudget) -> Attempt? {
        let leavesZone: Bool = nearCount > 0 && waiting.startIndex == nearCount
        guard canHedge, isSilent || (repetition == .harmless && !leavesZone && pay(from: &budget)) else { return nil }
        return next()
    }

    /// Records the failure of an attempt, and returns the one that replaces it.
    package mutating func failed(
        _ node: Destination, with failure: ClientFailure, timeLeft: Duration, budget: inout RetryBudget
    ) -> Attempt? {
        record(failure)
        if case .failed = failure, nearCount > 0, waiting.startIndex <= nearCount { waiting = waiting[..<nearCount] }
        if repetition == .never, failure.outcome == .unknown { isSettled = true }
        guard !isSettled, timeLeft > .zero else { return nil }
        switch failure {
        case .unreachable, .noAnswer(_, .connectionLost):
            return next()
        case .failed(.busy(let milliseconds)) where waiting.isEmpty:
            let pause = Duration.milliseconds(max(milliseconds, 1))
            return pause < timeLeft && pay(from: &budget) ? Attempt(node: node, pause: pause, nodesLeft: 1) : nil
        case .failed(.busy), .failed(.unavailable), .failed(.timeout), .failed(.storage):
            return !waiting.isEmpty && pay(from: &budget) ? next() : nil
        case .failed, .noAnswer, .malformedAnswer, .busy, .tooLarge, .cancelled, .closed, .invalid:
            isSettled = true
            return nil
        }
    }

    private mutating func record(_ failure: ClientFailure) {
        switch failure {
        case .unreachable(let nodes):
            unreachable += nodes
        case .noAnswer(let endpoint, .connectionLost(let reason)) where repetition == .harmless:
            unreachable.append(UnreachableNode(endpoint: endpoint, reason: reason))
        case .cancelled(let isSent):
            reported = .cancelled(isSent: isSent || reported?.outcome == .unknown)
        default:
            if reported?.outcome != .unknown { reported = failure }
        }
    }

    private mutating func pay(from budget: inout RetryBudget) -> Bool {
        guard paidCount < Self.paidLimit, budget.withdraw() else { return false }
        paidCount += 1
        return true
    }
}
