import Ring

/// A request of reaping, repair or a listing to a member, with the type of its answer.
///
/// These requests share the frames and the answers of handoff. This file turns such an answer into that of its
/// question, so the machines ask and are answered in their own terms.
package protocol PeerQuestion: Sendable {
    associatedtype Answer: Sendable

    /// Returns the message that carries the question of a node whose ring has this epoch.
    func request(under epoch: RingEpoch) -> HandoffRequest

    /// Returns the answer in the result of a store, if any.
    static func answer(in result: StorageAnswer) -> Answer?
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
        default: reply(ofStore: StorageAnswer(carriedBy: response))
        }
    }

    /// Returns the reply in the result of a store.
    package static func reply(ofStore result: StorageAnswer) -> PeerReply<Answer> {
        answer(in: result).map { .answered($0) } ?? .failed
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

// MARK: - A store's answer on the wire

extension HandoffResponse {
    /// Creates the answer to a request from the result of its storage task.
    package init(_ answer: StorageAnswer) {
        self =
            switch answer {
            case .pulled(let batch): .pulled(batch)
            case .bulk(let response): .bulk(response)
            case .missing(let indices): .wanted(indices)
            case .done: .delivered
            case .inspected(let report): .inspected(report)
            case .scanned, .loaded, .hints, .scrubbed, .quarantined, .failed: .failed
            }
    }
}

extension StorageAnswer {
    /// Creates the result that another node's store has had: the inverse of ``HandoffResponse/init(_:)``.
    fileprivate init(carriedBy response: HandoffResponse) {
        self =
            switch response {
            case .pulled(let batch): .pulled(batch)
            case .bulk(let response): .bulk(response)
            case .wanted(let indices): .missing(indices)
            case .delivered: .done
            case .inspected(let report): .inspected(report)
            case .differentView, .busy, .failed: .failed
            }
    }
}

// MARK: - Digests of offers

/// An owner's answer to an ``OfferDigest``. It borrows the answer to a list, as if that had one entry.
package enum DigestAnswer: Sendable {
    /// It has exactly the offered entries on disk.
    case same
    case needsList

    init?(_ response: HandoffResponse) {
        switch StorageAnswer(carriedBy: response) {
        case StorageAnswer(.same): self = .same
        case StorageAnswer(.needsList): self = .needsList
        default: return nil
        }
    }
}

extension StorageAnswer {
    package init(_ answer: DigestAnswer) { self = .missing(answer == .same ? [] : [0]) }
}

// MARK: - Reaping

extension ReapRequest: PeerQuestion {
    package func request(under epoch: RingEpoch) -> HandoffRequest { .reap(self, epoch: epoch) }

    package static func answer(in result: StorageAnswer) -> ReapAnswer? {
        switch result {
        case .inspected(.surveyed(let survey)): .surveyed(survey)
        case .missing(let indices): .confirmed(except: indices)
        case .done: .dropped
        default: nil
        }
    }
}

extension StorageAnswer {
    /// Creates the result that carries an answer to the leader: the inverse of `ReapRequest.answer(in:)`.
    package init(_ answer: ReapAnswer) {
        switch answer {
        case .surveyed(let survey): self = .inspected(.surveyed(survey))
        case .confirmed(except: let indices): self = .missing(indices)
        case .dropped: self = .done
        }
    }
}

// MARK: - Repair and revalidation

extension CopyQuery: PeerQuestion {
    package var task: StorageTask { .inspect(self) }

    package func request(under epoch: RingEpoch) -> HandoffRequest { .inspect(self, epoch: epoch) }

    package static func answer(in result: StorageAnswer) -> CopyReport? {
        if case .inspected(let report) = result { report } else { nil }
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

    package static func answer(in result: StorageAnswer) -> RepairAnswer? {
        result == .done ? .merged : CopyQuery.answer(in: result).map { .report($0) }
    }
}

// MARK: - Listing

extension KeyScan: PeerQuestion {
    package var task: StorageTask { .inspect(.keys(self)) }

    package func request(under epoch: RingEpoch) -> HandoffRequest { .inspect(.keys(self), epoch: epoch) }

    package static func answer(in result: StorageAnswer) -> ScannedKeys? {
        if case .inspected(.keys(let scanned)) = result { scanned } else { nil }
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
