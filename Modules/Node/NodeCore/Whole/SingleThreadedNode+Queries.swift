import Coordinator
import KeyQueries
import ReplicaHandoff
import StateMachines
import Storage
import WireFormat

/// Drives the ``QueryPlane``. A new case of `NodeEvent` would break other drivers, so queries have their own methods.
extension SingleThreadedNode {
    /// The bit that tells the gets of the query plane from those of clients.
    static let queryGetBit: UInt64 = 1 << 63

    /// Serves a client's query. The answer is among those that ``takeQueryAnswers()`` returns, now or later.
    package func serve(_ query: KeyQuery, client: UInt64, at now: Instant, into effects: inout Effects<NodeEffect>) {
        readClock(at: now)
        inbox.emit(.query(.requested(query, client: client)))
        handleInternalEvents(at: now, into: &effects)
    }

    /// Returns the answers to queries since the last call.
    package func takeQueryAnswers() -> [(answer: QueryAnswer, client: UInt64)] {
        queryAnswers.isEmpty ? [] : Swift.exchange(&queryAnswers, with: [])
    }

    func executeQueryEffects(into effects: inout Effects<NodeEffect>) {
        guard !queryEffects.isEmpty else { return }
        for effect in queryEffects.takeAll() {
            switch effect {
            case .ask(let question, let node, let requestID):
                effects.emit(
                    .ask(self.question(.member, requestID) { question.encode(into: &$0) }, of: node, lane: shards.count)
                )
            case .answer(let answer, let caller):
                self.answer(.member, .reply, caller.requestID, over: caller.connection, into: &effects) {
                    answer.encode(into: &$0)
                }
            case .read(let read):
                _ = queue.submit(
                    .task(.commitOnly) { [mailbox, reader] _ in
                        mailbox.events.append(.query(.read(read.perform(on: reader), for: read.requester)))
                    })
                if !configuration.isAsynchronous { prepareOperations() }
            case .get(let get, _, let number):
                let request: KeyRequest = KeyRequest.get(get).withFixedExpiry(at: commonTime)
                inbox.emit(
                    .shard(
                        Int(number % UInt64(shards.count)), .request(request, from: .client(number | Self.queryGetBit)))
                )
            case .reply(let answer, let client):
                queryAnswers.append((answer, client))
            case .exchangeNeeded(let node):
                inbox.emit(.control(.exchangeNeeded(with: node)))
            }
        }
    }
}

extension StorageTask {
    /// A task that writes nothing, and so ends with the store's next commit.
    package static var commitOnly: StorageTask { .merge([]) }
}
