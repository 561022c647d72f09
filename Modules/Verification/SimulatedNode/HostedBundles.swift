import Coordinator
import NodeRequests
import RPCFraming
import Ring
import StateMachines
import Storage

/// The ``ReadBundles`` of a ``SingleThreadedNode``. A server sends them at the end of a turn of its event loop. Here, a
/// task stands for that turn, so the driver decides how many reads share a frame.
final class HostedBundles {
    private unowned let node: SingleThreadedNode
    private let bundles: [ReadBundles]
    /// The shards whose turn has begun. Never iterated.
    private var turns: Set<Int> = []

    init(of node: SingleThreadedNode) {
        self.node = node
        bundles = node.shards.map { _ in ReadBundles() }
    }

    /// Keeps a request of a shard, and returns whether it belongs in a bundle.
    func add(_ request: PeerRequest, to peer: NodeID, call: CallID, shard: Int, _ effects: inout Effects<NodeEffect>)
        -> Bool
    {
        guard bundles[shard].takes(request) else { return false }
        if !bundles[shard].hasRoom(forReadOf: peer) { send(shard, into: &effects) }
        bundles[shard].add(request, to: peer, call: call)
        beginTurn(of: shard, into: &effects)
        return true
    }

    /// Keeps an answer of a shard, and returns whether it belongs in a bundle.
    func add(
        _ response: PeerResponse, to requestID: UInt64, over connection: UInt32, _ effects: inout Effects<NodeEffect>
    ) -> Bool {
        let shard: Int = Int(connection) % bundles.count
        guard bundles[shard].takes(response) else { return false }
        if !bundles[shard].hasRoom(forAnswerOver: connection) { send(shard, into: &effects) }
        bundles[shard].add(answerTo: requestID, over: connection)
        beginTurn(of: shard, into: &effects)
        return true
    }

    /// Sends all that a shard has bundled.
    func endTurn(of shard: Int, into effects: inout Effects<NodeEffect>) {
        turns.remove(shard)
        send(shard, into: &effects)
    }

    /// Answers the reads of a frame from the index, or passes them to the shard.
    func serve(_ frame: Frame, over connection: UInt32, into effects: inout Effects<NodeEffect>) throws(DecodingFailure)
    {
        let shard: Int = Int(connection) % bundles.count
        try ReadBundles.compare(reads: frame.payload, with: node.store.reader, under: node.shards[shard].view) { id in
            _ = add(.same, to: id, over: connection, &effects)
        } others: { id, read in
            node.inbox.emit(.shard(shard, .replicaRequest(read, from: .connection(connection, requestID: id))))
        }
    }

    func answered(_ frame: Frame, shard: Int) {
        guard !frame.flags.contains(.failure) else { return }
        ReadBundles.unpack(answers: frame.payload) { node.inbox.emit(.shard(shard, .replicaResponse($0, .same))) }
    }

    func notSent(_ frame: Frame, shard: Int) {
        for (id, _) in (try? ReadBundles.unpack(reads: frame.payload)) ?? [] {
            node.inbox.emit(.shard(shard, .notSent(CallID(rawValue: id))))
        }
    }

    private func beginTurn(of shard: Int, into effects: inout Effects<NodeEffect>) {
        guard turns.insert(shard).inserted else { return }
        node.begin(.endTurn(shard: shard), at: node.now, into: &effects)
    }

    private func send(_ shard: Int, into effects: inout Effects<NodeEffect>) {
        // The driver reports a frame that it cannot send.
        _ = bundles[shard].sendReads { peer, bytes in
            effects.emit(.ask(node.question(.reads, 0) { $0 = bytes }, of: peer, lane: shard))
            return true
        }
        guard let (connection, bytes) = bundles[shard].takeAnswers() else { return }
        node.answer(.reads, .reply, 0, over: connection, into: &effects) { $0 = bytes }
    }
}
