import Causality
import Coordinator
import Histories
import StateMachines
import WireFormat

/// A's write without a context is late. Two further writes of A overtake it, and a write of B replaces the second of
/// these. A hears of B's write only from the reports of the replicas.
struct OvertakingScript {
    let key: ScriptedKey

    private var cluster: ScriptedCluster { key.cluster }
    private var a: SimulatedHost { key.owners[0] }
    private var b: SimulatedHost { key.owners[1] }

    func run() throws(Violation) {
        let late: Holds.Hold = cluster.holds.add([.store], from: a)
        let request: Int = cluster.submit(.put(put(seeing: .everythingHere, to: .all)), to: a.index)
        cluster.run(for: 50)
        cluster.holds.lose(late)
        let (kept, replaced): (Dot, Dot) = (try addSibling(), try addSibling())

        cluster.holds.add([.store, .handover], to: a)
        try forwardToB(put(seeing: .seen(CausalContext([replaced])), to: .quorum), withViewOf: late.messages.first)
        cluster.holds.release(late)
        let second: Dot = try dot(in: cluster.response(to: request))

        let get: GetRequest = GetRequest(key: key.key, options: RequestOptions(read: .one))
        guard case .found(let object) = cluster.ask(.get(get), of: a.index), second > replaced else {
            throw Violation(.goodput, "the late write of the script is not repeated, or cannot be read")
        }
        let shown: [Dot] = object.siblings.map(\.dot)
        guard !shown.contains(replaced) else {
            throw Violation(.overwrittenStaysGone, "a copy shows \(replaced), and knows the write that has replaced it")
        }
        guard shown == [kept, second] else {
            throw Violation(.acknowledgedIsPresent, "a copy shows \(shown), and not \(kept) and \(second)")
        }
    }

    private func put(seeing seen: WriteContext, to size: QuorumSize) -> PutRequest {
        PutRequest(key: key.key, content: ScriptedKey.value, seeing: seen, options: RequestOptions(write: size))
    }

    private func addSibling() throws(Violation) -> Dot {
        try dot(in: cluster.ask(.put(put(seeing: .seen(CausalContext()), to: .all)), of: a.index))
    }

    private func dot(in response: Response?) throws(Violation) -> Dot {
        guard case .written(let dot, _) = response else { throw Violation(.goodput, "a write of the script fails") }
        return dot
    }

    /// Has B coordinate a write, as a node does that cannot reach A.
    private func forwardToB(_ put: PutRequest, withViewOf store: Message?) throws(Violation) {
        guard var frame = store?.frame,
            case .store(_, _, .write(let view), _) = try? PeerRequest(decoding: &frame.payload)
        else { throw Violation(.goodput, "the late write of the script is not sent") }
        frame.payload = ByteBuffer()
        PeerRequest.coordinate(.plain(put), view: view, lease: nil).encode(into: &frame.payload)
        cluster.world.connections.inject(frame, into: b)
        cluster.run(for: 100)
    }
}
