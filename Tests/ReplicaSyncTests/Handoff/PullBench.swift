import ReplicaSync
import Ring
import StateMachines

/// An ``InboundTransfer`` in a ring of four partitions, of which only the first one has owners and holders.
/// It makes no bulk copies.
///
/// It is told that this node has the `known` entries. The effects that its functions return have the ticket 0, except
/// those that list known entries, which are left out. Holders are given by number.
final class PullBench {
    private let bench: Bench<InboundTransfer>
    private var pulls: [UInt64: TransferTicket] = [:]
    private var merges: [TransferTicket] = []
    var known: [OfferRequest.Entry] = []

    init(_ configuration: InboundTransferConfiguration = InboundTransferConfiguration()) {
        bench = Bench(machine: .withoutBulkCopies(configuration))
    }

    var machine: InboundTransfer { bench.machine }
    var now: Instant { bench.now }

    func tell(_ event: TransferEvent) -> [TransferEffect] { handle(bench.tell(event)) }

    /// Advances the clock to the next deadline.
    func wait() -> [TransferEffect] { handle(bench.wait()) }

    /// Answers the last request to a holder.
    func answer(_ holder: UInt64, _ response: HandoffResponse, byteCount: Int = 1) -> [TransferEffect] {
        tell(.answered(pulls[holder] ?? ticket(0), response, byteCount: byteCount))
    }

    /// Answers the last request to a holder: it has nothing that this node lacks.
    func finish(_ holder: UInt64) -> [TransferEffect] { answer(holder, batch([], next: nil)) }

    /// Reports that the last request to a holder has failed.
    func fail(_ holder: UInt64) -> [TransferEffect] { tell(.failed(pulls[holder] ?? ticket(0))) }

    /// Reports the result of the oldest merge.
    func store(_ answer: StorageAnswer = .done) -> [TransferEffect] {
        merges.isEmpty ? [] : tell(.stored(merges.removeFirst(), answer))
    }

    private func handle(_ effects: [TransferEffect]) -> [TransferEffect] {
        effects.flatMap { effect -> [TransferEffect] in
            switch effect {
            case .store(.scan(_, let from, _), let ticket):
                return tell(.stored(ticket, .scanned(known.filter { $0.token >= from }, next: nil)))
            case .store(let task, let ticket):
                merges.append(ticket)
                return [.store(task, TransferTicket(rawValue: 0))]
            case .send(let request, let holder, let ticket):
                pulls[holder.low] = ticket
                return [.send(request, to: holder, TransferTicket(rawValue: 0))]
            default:
                return [effect]
            }
        }
    }
}

extension InboundTransfer {
    /// Returns a state machine for four partitions that only pulls.
    static func withoutBulkCopies(_ configuration: InboundTransferConfiguration = InboundTransferConfiguration())
        -> Self
    {
        var configuration = configuration
        configuration.bulkBatches = 0
        return InboundTransfer(partitionCount: 4, configuration: configuration, seed: 1)
    }
}

/// The request for the first partition that a ``PullBench`` returns.
func pull(_ holder: UInt64, at cursor: UInt64 = 0, known: [OfferRequest.Entry] = []) -> TransferEffect {
    let request = PullRequest(
        partitions: partitions(0), from: cursor, byteLimit: HandoffLimits.batchBytes, known: KnownEntries(known),
        epoch: RingEpoch(measure: 1, digest: 0))
    return .send(.pull(request), to: node(holder), ticket(0))
}

/// The merge that a ``PullBench`` returns.
func merge(_ tokens: UInt64...) -> TransferEffect { .store(.merge(tokens.map(entry)), ticket(0)) }
