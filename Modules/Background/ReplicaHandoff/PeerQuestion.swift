package import Ring

/// A request of reaping, repair or a listing to a member, with the type of its answer.
///
/// The released protocol carries these requests in the frames of handoff, and borrows its responses. Only this file
/// knows which: the machines ask and are answered in their own terms.
package protocol PeerQuestion: Sendable {
    associatedtype Answer: Sendable

    /// The task with which a store answers the question.
    var task: StorageTask { get }

    /// Returns the message that carries the question of a node whose ring has this epoch.
    func request(under epoch: RingEpoch) -> HandoffRequest

    /// Returns the answer that a message carries, if any.
    static func answer(in response: HandoffResponse) -> Answer?
}

/// The answer to a ``PeerQuestion``, or why there is none.
package enum PeerReply<Answer: Sendable>: Sendable {
    case answered(Answer)
    /// The member has the ring of this epoch, under which it cannot answer.
    case differentView(RingEpoch)
    /// The member is overloaded.
    case busy
    /// The member's store has failed, or the request or its answer was lost.
    case failed

    /// The answer, if there is one.
    package var answer: Answer? {
        if case .answered(let answer) = self { answer } else { nil }
    }
}

extension PeerQuestion {
    /// Returns the reply that a message carries.
    package static func reply(in response: HandoffResponse) -> PeerReply<Answer> {
        switch response {
        case .differentView(let epoch): .differentView(epoch)
        case .busy: .busy
        default: answer(in: response).map { .answered($0) } ?? .failed
        }
    }

    /// Returns the reply of this node's own store to the ``task``.
    package static func reply(ofStore answer: StorageAnswer) -> PeerReply<Answer> {
        reply(in: HandoffResponse(answer))
    }

    /// Returns the reply in an event, with the ticket of its question; `nil` if the event is not a result.
    package static func result(in event: TransferEvent) -> (ticket: TransferTicket, reply: PeerReply<Answer>)? {
        switch event {
        case .answered(let ticket, let response, _): (ticket, reply(in: response))
        case .stored(let ticket, let answer): (ticket, reply(ofStore: answer))
        case .failed(let ticket): (ticket, .failed)
        default: nil
        }
    }
}

// MARK: - Reaping

extension ReapRequest: PeerQuestion {
    package var task: StorageTask {
        switch self {
        case .poll(_, let sequence): .inspect(.survey(since: sequence))
        case .confirm(let entries): .reaping(.confirm(entries))
        case .drop(let entries): .reaping(.drop(entries))
        }
    }

    package func request(under epoch: RingEpoch) -> HandoffRequest { .reap(self, epoch: epoch) }

    package static func answer(in response: HandoffResponse) -> ReapAnswer? {
        switch response {
        case .inspected(.surveyed(let survey)): .surveyed(survey)
        case .wanted(let indices): .unconfirmed(indices)
        case .delivered: .dropped
        default: nil
        }
    }
}

// MARK: - Repair and revalidation

extension CopyQuery: PeerQuestion {
    package var task: StorageTask { .inspect(self) }

    package func request(under epoch: RingEpoch) -> HandoffRequest { .inspect(self, epoch: epoch) }

    package static func answer(in response: HandoffResponse) -> CopyReport? {
        if case .inspected(let report) = response { report } else { nil }
    }
}

extension RepairStep: PeerQuestion {
    package var task: StorageTask {
        switch self {
        case .query(let query): query.task
        case .merge(let entries): .merge(entries)
        }
    }

    package func request(under epoch: RingEpoch) -> HandoffRequest {
        switch self {
        case .query(let query): query.request(under: epoch)
        case .merge(let entries): .deliver(entries: entries, epoch: epoch)
        }
    }

    package static func answer(in response: HandoffResponse) -> RepairAnswer? {
        response == .delivered ? .merged : CopyQuery.answer(in: response).map { .report($0) }
    }
}

// MARK: - Listing

extension KeyScan: PeerQuestion {
    package var task: StorageTask { .inspect(.keys(self)) }

    package func request(under epoch: RingEpoch) -> HandoffRequest { .inspect(.keys(self), epoch: epoch) }

    package static func answer(in response: HandoffResponse) -> ScannedKeys? {
        if case .inspected(.keys(let scanned)) = response { scanned } else { nil }
    }

    /// Returns the message that carries a reply to a scan.
    package static func response(with reply: PeerReply<ScannedKeys>) -> HandoffResponse {
        switch reply {
        case .answered(let scanned): .inspected(.keys(scanned))
        case .differentView(let epoch): .differentView(epoch)
        case .busy: .busy
        case .failed: .failed
        }
    }
}
