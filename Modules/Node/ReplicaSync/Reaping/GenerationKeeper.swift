import Causality
import StateMachines

/// Keeps this node's store in step with the cluster's generation.
///
/// ```
///   in step ──sees the next generation──► stores it ───────────────────► in step
///           └─sees a later one, or has lost records──► `Revalidation` ──┘
/// ```
/// No member gets two generations ahead of another, because each step waits for all of them. So a node that is that far
/// behind is new, or its disk has gone back in time, or the others did not count it as a member.
package struct GenerationKeeper: TransferMachine, Sendable {
    private enum Activity {
        case none
        /// The store enters the next generation.
        case entering(ReapGeneration, TransferTicket)
        // The steps of a revalidation: a task of the store, and questions to members.
        case storing(TransferTicket)
        case asking(Inquiry<CopyQuery>)
        /// The delay after a failure.
        case waiting(until: Instant)
    }

    private let configuration: ReapConfiguration
    private var view: TransferView?
    private var tickets = TicketSource()
    private var activity = Activity.none
    private var revalidation: Revalidation?
    /// The highest generation that was seen.
    private var seen: ReapGeneration
    /// The generation of the store.
    package private(set) var stored: ReapGeneration

    /// Creates the keeper of a store with this generation. A store that is suspended is revalidated first.
    package init(_ stored: ReapGeneration, isSuspended: Bool, configuration: ReapConfiguration) {
        self.configuration = configuration
        self.stored = stored
        seen = stored
        if isSuspended { revalidation = Revalidation(from: stored, to: stored, configuration: configuration) }
    }

    /// The generation under which requests begin. Once its store is suspended, a node serves them from other replicas.
    package var generation: ReapGeneration {
        guard let revalidation, !isSuspensionDue else { return stored }
        return revalidation.goal
    }

    /// Whether the store is out of service until its copies are checked.
    package var isRevalidating: Bool { revalidation != nil }

    /// Whether a revalidation has begun, and the store has not confirmed yet that it is suspended.
    package var isSuspensionDue: Bool { revalidation?.step == .store(.suspend) }

    /// The members that the revalidation waits for.
    package var awaited: [NodeID] { revalidation?.awaited ?? [] }

    /// Whether the revalidation waits because the store cannot read or replace some copies.
    package var isStoreFailing: Bool { revalidation?.isStoreFailing ?? false }

    /// The time of a retry or a timeout.
    package var nextDeadline: Instant? {
        switch activity {
        case .none, .entering, .storing: nil
        case .asking(let inquiry): inquiry.deadline
        case .waiting(let end): end
        }
    }

    /// Handles an event in O(members + the keys of a batch).
    package mutating func receive(
        _ event: consuming TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        switch event {
        case .viewChanged(let view): self.view = view
        case .generationSeen(let generation): seen = max(seen, generation)
        case .answered, .failed, .stored: handle(result: event, at: now, into: &effects)
        default: return
        }
        proceed(at: now, into: &effects)
    }

    /// Begins the step that is due.
    package mutating func expire(at now: Instant, into effects: inout Effects<TransferEffect>) {
        proceed(at: now, into: &effects)
    }

    private mutating func proceed(at now: Instant, into effects: inout Effects<TransferEffect>) {
        // Only a store that is new, restored or damaged has steps of a revalidation.
        repeat { endWaitingIfOver(at: now) } while continueRevalidation(at: now, into: &effects)
        enterNextGeneration(into: &effects)
    }

    /// Has the store enter the next generation if that was seen. Without faults, the keeper does nothing else.
    private mutating func enterNextGeneration(into effects: inout Effects<TransferEffect>) {
        guard case .none = activity, revalidation == nil, seen > stored else { return }
        let (next, ticket) = (stored.advanced(by: 1), tickets.next())
        activity = .entering(next, ticket)
        effects.emit(.store(.reaping(.enter(next)), ticket))
    }

    /// Ends the wait for the members' answers, or for a retry, if it is over.
    private mutating func endWaitingIfOver(at now: Instant) {
        if case .asking(let inquiry) = activity, inquiry.isOver(at: now) {
            endStep(hasSucceeded: revalidation?.handle(inquiry.replies) ?? true, at: now)
        }
        if case .waiting(let end) = activity, end <= now { activity = .none }
    }

    private mutating func handle(result: TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>) {
        switch (activity, result) {
        case (.asking(var inquiry), _):
            inquiry.record(result)
            activity = .asking(inquiry)
        case (.entering(let next, let expected), .stored(let ticket, let answer)) where ticket == expected:
            // The control plane then publishes it to the shards.
            if answer == .done { stored = next }
            endStep(hasSucceeded: answer == .done, at: now)
        case (.storing(let expected), .stored(let ticket, let answer)) where ticket == expected:
            guard var revalidation else { return }
            let hadCopies = revalidation.hasCopies
            endStep(hasSucceeded: revalidation.handle(answer, under: view), at: now)
            self.revalidation = revalidation
            if revalidation.hasCopies, !hadCopies {
                effects.emit(.observe(.reaping(.revalidating(hasMissedGenerations: !stored.overlaps(seen)))))
            }
        default:
            break
        }
    }

    private mutating func endStep(hasSucceeded: Bool, at now: Instant) {
        activity = hasSucceeded ? .none : .waiting(until: now.advanced(by: configuration.retryDelay))
    }

    /// Takes the next step of a revalidation, if the store needs one. Returns whether it has taken a step.
    private mutating func continueRevalidation(at now: Instant, into effects: inout Effects<TransferEffect>) -> Bool {
        guard case .none = activity else { return false }
        if revalidation == nil, !stored.overlaps(seen) {
            revalidation = Revalidation(from: stored, to: seen, configuration: configuration)
        }
        guard let revalidation else { return false }
        switch revalidation.step {
        case .store(let task):
            let ticket = tickets.next()
            activity = .storing(ticket)
            effects.emit(.store(.reaping(task), ticket))
        case .survey:
            guard let view else { return false }
            let others = view.members.filter { $0 != view.own && view.isReachable($0) }
            ask(others, .survey(since: .max), under: view, at: now, into: &effects)
        case .ask(let query, let node):
            guard let view else { return false }
            ask([node], query, under: view, at: now, into: &effects)
        case .done:
            (stored, seen, self.revalidation) = (revalidation.goal, max(seen, revalidation.goal), nil)
            guard revalidation.hasCopies else { break }
            let result = ReapingObservation.revalidated(
                replaced: revalidation.replacedCount, uncheckedPartitions: revalidation.uncheckedPartitions)
            effects.emit(.observe(.reaping(result)))
        }
        return true
    }

    private mutating func ask(
        _ nodes: [NodeID], _ query: CopyQuery, under view: TransferView, at now: Instant,
        into effects: inout Effects<TransferEffect>
    ) {
        let (questions, deadline) = (nodes.map { ($0, query) }, now.advanced(by: configuration.requestTimeout))
        activity = .asking(Inquiry(questions, under: view.epoch, until: deadline, &tickets, into: &effects))
    }
}
