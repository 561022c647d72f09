import Causality
import Coordinator
import Hashing
import Histories
import NodeRequests
import ReplicaSync
import Ring
import RowGroups
import SimulatedNode
import StateMachines
import Storage

/// A key in a scripted cluster, with its owners and the requests of its clients.
struct ScriptedKey {
    static let value = Sibling.Content.value(ByteBuffer(string: "value"), contentType: "")

    let cluster: ScriptedCluster
    /// The owners at the beginning. The first one coordinates the writes, and leads the rounds of reaping.
    let owners: [SimulatedHost]
    let partition: PartitionID
    let key: ByteBuffer
    private let token: Token

    /// Creates the key in a cluster that is at rest.
    init(_ name: String = "scripted", in cluster: ScriptedCluster) {
        self.init(bytes: ByteBuffer(string: name), in: cluster)
    }

    init(headOf group: String, in cluster: ScriptedCluster) {
        self.init(bytes: GroupKeys.standard.head(of: ByteBuffer(string: group)), in: cluster)
    }

    private init(bytes: ByteBuffer, in cluster: ScriptedCluster) {
        let (world, ring) = (cluster.world, cluster.nodes[0].view.ring)
        (self.cluster, key) = (cluster, bytes)
        token = ring.tokenSpace.token(of: key)
        partition = ring.partition(of: token)
        owners = ring.ownerIDs(of: partition).compactMap { world.directory.hostOfNode[$0] }.map { world.hosts[$0] }
    }

    // MARK: - Requests

    /// Writes at the first owner, which must succeed.
    func write(_ content: Sibling.Content, to size: QuorumSize = .all, isSloppy: Bool = false, expiry: Expiry = .never)
        throws(Violation)
    {
        let put = PutRequest(
            key: key, content: content, expiry: expiry, options: RequestOptions(write: size, sloppy: isSloppy))
        guard case .written = cluster.ask(.put(put), of: owners[0].index) else {
            throw Violation(.goodput, "a write of the script fails")
        }
        cluster.run(for: 100)
    }

    /// Returns whether a read shows a value, or `nil` if it fails.
    @discardableResult
    func read(_ size: QuorumSize, at host: SimulatedHost, isSloppy: Bool = false) -> Bool? {
        let get = GetRequest(key: key, options: RequestOptions(read: size, sloppy: isSloppy))
        let response = cluster.ask(.get(get), of: host.index)
        cluster.run(for: 100)
        switch response {
        case .found(let object): return !object.isDeleted(at: 0)
        case .absent: return false
        default: return nil
        }
    }

    /// Sends an atomic operation, and runs until it has got as far as it can. Returns the number of its request.
    func begin(_ change: AtomicOperation.Change, at host: SimulatedHost, milliseconds: Int64 = 60_000) -> Int {
        let command: AtomicCommand = AtomicCommand(
            AtomicOperation(change), on: key, timeout: milliseconds * FaultInjector.millisecond)
        defer { cluster.run(for: 100) }
        return cluster.submit(.atomic(command), to: host.index)
    }

    /// Sends an atomic operation, and waits until it has ended, with any outcome.
    func attempt(_ change: AtomicOperation.Change, at host: SimulatedHost) {
        _ = cluster.response(to: begin(change, at: host, milliseconds: 2000))
    }

    /// Waits for the result of an increment, which must succeed.
    func sum(of request: Int) throws(Violation) -> String {
        guard case .returned(let bytes, _, .some) = cluster.response(to: request) else {
            throw Violation(.goodput, "an increment of the script fails")
        }
        return String(buffer: bytes)
    }

    // MARK: - Reaping

    /// Whether some store has reaped the key.
    var isReaped: Bool { cluster.world.evidence.removals.contains { $0.reason == .reaped } }

    /// Has the first owner begin a round.
    func beginRound() {
        cluster.world.deliver(.node(.repair(.reap)), to: owners[0], life: owners[0].life)
    }

    /// Runs for as long as a round takes.
    func awaitRound() {
        cluster.run(for: 13_000)
    }

    /// Returns whether the store of a host has a value or a tombstone.
    func isStored(at host: SimulatedHost) -> Bool {
        (try? host.node?.reader.intact(token: token.value, key: key)) != nil
    }

    /// Returns whether the store of a host has a value.
    func hasValue(at host: SimulatedHost) -> Bool {
        (try? host.node?.reader.intact(token: token.value, key: key))?.isDeleted(at: 0) == false
    }
}
