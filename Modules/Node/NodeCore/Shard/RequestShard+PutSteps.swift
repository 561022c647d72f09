import Causality
import Coordinator
import Hashing
import StateMachines
import Storage

/// The steps that ``PutCoordination`` decides on: messages to the replicas, hints, and the response.
extension RequestShard {
    /// Performs the actions that ``PutCoordination`` has decided on.
    mutating func applyPutStep(
        _ step: PutStep?, of slot: SlotID, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        guard let step, !step.isEmpty else { return }
        let isTraced: Bool = configuration.isTraced
        puts.change(slot) { $0.emitMessages(step, as: slot, isTraced: isTraced, into: &effects) }
        let conclusion: PutConclusion? = step.reply.flatMap { outcome in puts.change(slot) { $0.conclude(outcome) } }
        if step.isFinished { puts.remove(slot) }
        switch conclusion {
        case .writeAgain(let second):
            // The first write keeps its entry until its other replicas have answered or got their hints.
            coordinate(second: second, at: now, into: &effects)
        case .respond(let response, let put):
            busyReporter.countRequest(at: now, into: &effects)
            replyToWriter(response, to: put, at: now, into: &effects)
        case nil:
            break
        }
    }

    /// Sends the outcome of a write to its sender: to the client, or to the node that forwarded the write.
    mutating func replyToWriter(
        _ response: KeyResponse, to put: ReceivedPut, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        var response = response
        if put.isSecond, case .failed(let failure) = response, failure.outcome == .notApplied {
            response = .failed(failure.afterFirstWrite)
        }
        if put.isFromPeer {
            effects.emit(.answerPeer(.coordinated(response, at: time(at: now)), to: put.caller))
        } else if let operation = put.request.operation, givesWay(operation, after: response) {
            giveWay(put, operation, at: now, into: &effects)
        } else {
            effects.emit(.reply(response, to: put.caller))
        }
    }

    /// Reports the failure of a write to its sender.
    mutating func fail(
        _ failure: KeyFailure, _ put: ReceivedPut, at now: Instant, into effects: inout Effects<RequestEffect>
    ) {
        replyToWriter(.failed(failure), to: put, at: now, into: &effects)
    }
}
