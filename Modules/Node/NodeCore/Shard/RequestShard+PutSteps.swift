import Causality
import Coordinator
import Hashing
import StateMachines
import Storage

/// The steps that ``PutCoordination`` decides on: messages to the replicas, hints, and the response.
extension RequestShard {
    /// Performs the actions that ``PutCoordination`` has decided on.
    mutating func apply(
        _ step: PutStep?, of slot: SlotID, at now: Instant, into effects: inout Effects<ShardEffect>
    ) {
        guard let step, !step.isEmpty else { return }
        let isTraced: Bool = configuration.isTraced
        puts.change(slot) { $0.send(step, as: slot, isTraced: isTraced, into: &effects) }
        guard step.isFinished || step.reply != nil, let work = step.isFinished ? puts.remove(slot) : puts[slot],
            let outcome = step.reply
        else { return }
        replyOrWriteAgain(after: outcome, of: work, at: now, into: &effects)
    }

    /// Responds to a write whose outcome is known, unless replicas have reported dots that a second write has to
    /// replace (``UnseenReports``).
    private mutating func replyOrWriteAgain(
        after outcome: PutOutcome, of work: PutWork, at now: Instant, into effects: inout Effects<ShardEffect>
    ) {
        if outcome == .written, let object = work.local.made?.object,
            let second = work.reports.second(after: work.put, made: object)
        {
            // The first write keeps its entry until its other replicas have answered or got their hints.
            coordinate(second: second, at: now, into: &effects)
        } else {
            load.countRequest(at: now, into: &effects)
            reply(response(for: outcome, of: work), to: work.put, at: now, into: &effects)
        }
    }

    /// Sends the outcome of a write to its sender: to the client, or to the node that forwarded the write.
    mutating func reply(
        _ response: Response, to put: ReceivedPut, at now: Instant, into effects: inout Effects<ShardEffect>
    ) {
        var response = response
        if put.isSecond, case .failed(let failure) = response, failure.outcome == .notApplied {
            response = .failed(failure.afterFirstWrite)
        }
        if put.isFromPeer {
            effects.emit(.answerPeer(.coordinated(response, at: time(at: now)), to: put.caller))
        } else if let operation = put.request.atomic, givesWay(operation, after: response) {
            giveWay(put, operation, at: now, into: &effects)
        } else {
            effects.emit(.reply(response, to: put.caller))
        }
    }

    /// Reports the failure of a write to its sender.
    mutating func fail(
        _ failure: RequestFailure, _ put: ReceivedPut, at now: Instant, into effects: inout Effects<ShardEffect>
    ) {
        reply(.failed(failure), to: put, at: now, into: &effects)
    }

    private func response(for outcome: PutOutcome, of work: PutWork) -> Response {
        switch outcome {
        case .written:
            work.local.made.map {
                .written(dot: $0.dot, object: work.put.request.returnsObject ? $0.object.visible : nil)
            }
                ?? .failed(.storage("the write has no dot", outcome: .unknown))
        case .unavailable(let required, let available, let outcome):
            // If one acknowledgement is enough, the cause is this node's disk rather than a missing member.
            if let failure = work.local.failure, required <= 1 {
                .failed(.storage(failure.description, outcome: outcome))
            } else {
                .failed(
                    .unavailable(
                        required: required, available: available,
                        missing: work.plan.members(at: work.coordination.missing), outcome: outcome))
            }
        case .timeout(let required, let available):
            .failed(
                .timeout(
                    required: required, available: available,
                    missing: work.plan.members(at: work.coordination.missing), outcome: .unknown))
        }
    }
}
