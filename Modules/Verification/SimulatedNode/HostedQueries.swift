import Coordinator
import KeyQueries
import NodeControl
import NodeRequests
import RPCFraming
import StateMachines
import Storage

/// Drives the ``QueryPlane`` inside a ``SingleThreadedNode``.
final class HostedQueries {
    /// The bit that tells the gets of the query plane from those of clients.
    static let getBit: UInt64 = 1 << 63

    let plane: QueryPlane
    private var planeEffects: Effects<QueryEffect> = Effects(capacity: 1)
    private var answers: [(answer: QueryAnswer, client: UInt64)] = []

    init(_ plane: QueryPlane) {
        self.plane = plane
    }

    var nextDeadline: Instant? { plane.nextDeadline }

    func takeAnswers() -> [(answer: QueryAnswer, client: UInt64)] {
        answers.isEmpty ? [] : exchange(&answers, with: [])
    }

    func handle(_ event: QueryEvent, in node: SingleThreadedNode, into effects: inout Effects<NodeEffect>) {
        plane.receive(event, at: node.now, time: node.time, into: &planeEffects)
        executeEffects(in: node, into: &effects)
    }

    func expire(in node: SingleThreadedNode, into effects: inout Effects<NodeEffect>) {
        plane.expire(at: node.now, time: node.time, into: &planeEffects)
        executeEffects(in: node, into: &effects)
    }

    private func executeEffects(in node: SingleThreadedNode, into effects: inout Effects<NodeEffect>) {
        guard !planeEffects.isEmpty else { return }
        for effect in planeEffects.takeAll() {
            switch effect {
            case .ask(let question, let peer, let requestID):
                let frame = node.question(.member, requestID) { question.encode(into: &$0) }
                effects.emit(.ask(frame, of: peer, lane: node.shards.count))
            case .answer(let answer, let caller):
                node.answer(.member, .reply, caller.requestID, over: caller.connection, into: &effects) {
                    answer.encode(into: &$0)
                }
            case .read(let read):
                node.storage.afterCommit(into: &node.inbox) { [reader = node.reader] in
                    .query(.read(read.perform(on: reader), for: read.requester))
                }
            case .get(let get, _, let number):
                let request: KeyRequest = KeyRequest.get(get).withFixedExpiry(at: node.commonTime)
                let shard = Int(number % UInt64(node.shards.count))
                node.inbox.emit(.shard(shard, .request(request, from: .client(number | Self.getBit))))
            case .reply(let answer, let client):
                answers.append((answer, client))
            case .exchangeNeeded(let peer):
                node.inbox.emit(.control(.exchangeNeeded(with: peer)))
            }
        }
    }
}
