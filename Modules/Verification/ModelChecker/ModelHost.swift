import Coordinator
import Hashing
import NodeControl
import NodeRequests
import RPCFraming
import Ring
import SimulatedNode
import StateMachines
import Storage
import VirtualDisk

/// A production node with the log engine on a virtual disk, and the connections to its peers.
///
/// Its behavior is a function of what it started from (``Start``) and of the events since.
final class ModelHost {
    /// What a node starts from.
    struct Start: Hashable, Sendable {
        var host: Int
        /// The index of its disk.
        var disk: Int
        /// The hosts that it cannot reach, as a bit set.
        var cut: UInt8 = 0
        var milliseconds = 0
    }

    /// A message that a node sends.
    enum Output {
        case frame(SentFrame, to: Int)
        case reply(KeyResponse, client: Int)
    }

    static let token = Token(key: ModelState.key).value
    private static let directory = "data"
    private static let nodes = (0..<ModelState.nodeCount).map { NodeID(high: 1, low: UInt64($0)) }

    let index: Int
    private let fileSystem: VirtualFileSystem
    private let node: SingleThreadedNode
    /// How many connections from each host have broken. A response to a request of an earlier connection is dropped.
    private var connections = Array(repeating: 0, count: ModelState.nodeCount)
    private(set) var cut: UInt8
    private var now: Instant
    private var effects = Effects<NodeEffect>()
    private(set) var outputs: [Output] = []

    /// Returns the disk of a new node.
    static func emptyDisk(of index: Int) throws(StorageFailure) -> VirtualFileSystem {
        let members = (0..<ModelState.nodeCount).map { index in
            Member(
                id: nodes[index], name: "\(index)", host: "10.0.0.\(index + 1)", port: 7400, state: .up,
                holdings: .all(of: 1), bootID: UInt64(index))
        }
        let fileSystem = VirtualFileSystem()
        _ = try NodeHome.create(
            members[index], joining: Membership(members), cluster: "tiny", ring: ModelState.ring, in: directory,
            on: fileSystem)
        return fileSystem.image()
    }

    /// Returns a copy of the `empty` disk with the identity file of another disk.
    ///
    /// The identity file records which epochs the node has used. An older one would be a restored backup: a node
    /// recognizes that only with the help of its peers' gossip, which this model does not have.
    static func forget(_ disk: VirtualFileSystem, empty: VirtualFileSystem) throws(StorageFailure) -> VirtualFileSystem
    {
        let result = empty.image()
        if let identity = try IdentityFile.open(in: directory, on: disk.image()) {
            try IdentityFile.open(in: directory, on: result)?.update { $0 = identity.identity }
        }
        return result.image()
    }

    /// Returns the contents of all files. Disks with the same contents count as one.
    static func contents(of disk: VirtualFileSystem) throws(StorageFailure) -> ByteBuffer {
        var all = ByteBuffer()
        for directory in [directory, directory + "/store"] {
            for name in (try? disk.list(directory)) ?? [] {
                all.writeString(name)
                if let bytes = disk.contents(of: directory + "/" + name) {
                    all.writeInteger(UInt8(0))
                    all.writeInteger(UInt32(bytes.readableBytes))
                    all.writeImmutableBuffer(bytes)
                }
            }
        }
        return all
    }

    init(_ start: Start, on disk: VirtualFileSystem) throws(StorageFailure) {
        index = start.host
        cut = start.cut
        now = Instant.zero.advanced(by: .milliseconds(start.milliseconds))
        fileSystem = disk.image()
        guard let home = try NodeHome.open(in: Self.directory, on: fileSystem, bootID: UInt64(index)) else {
            throw .notFound("the identity of node \(index)")
        }
        var log = LogEngine.Configuration()
        log.segmentByteCount = 1 << 16
        log.preallocationByteCount = 4 << 10
        log.reservedByteCount = 0
        var control = ControlConfiguration(cluster: "tiny", ring: ModelState.ring)
        control.peerWaitLimit = .zero
        // Catching up is not part of the model, so a node votes from its start.
        control.trustDiskAfter = .zero
        var configuration = NodeConfiguration(control: control)
        // A lease would make the time a part of each state, and its question would use up two deliveries.
        configuration.shard.leaseDuration = 0
        let engine = try LogEngine(fileSystem, directory: Self.directory + "/store", configuration: log)
        node = try SingleThreadedNode(
            home: home, engine: engine, configuration: configuration, seed: UInt64(index))
        node.receive(.start(seeds: []), at: now, into: &effects)
        node.expire(at: now, into: &effects)
        // What a node says about members is not part of the model.
        _ = effects.takeAll()
    }

    /// Returns everything that its behavior depends on.
    func fingerprint() throws(StorageFailure) -> StateFingerprint {
        try StateFingerprint(of: node, connections: connections)
    }

    /// See ``StateFingerprint/unknownNames(in:)``.
    var unknownNames: Set<String> { StateFingerprint.unknownNames(in: node) }

    /// The number of calls to the disk so far.
    var callCount: Int { fileSystem.callCount }

    /// The disk as a power cut would leave it.
    var disk: VirtualFileSystem { fileSystem.image() }

    /// Handles a frame of another host.
    func take(_ frame: SentFrame, from peer: Int) {
        if frame.isAnswer {
            send(.answered(frame.frame, by: Self.nodes[peer], lane: 0))
        } else {
            let connection = UInt32(connections[peer] * ModelState.nodeCount + peer)
            send(.asked(frame.frame, by: Self.nodes[peer], connection: connection))
        }
    }

    /// Handles a client's request.
    func take(_ request: ClientRequest) {
        send(.request(request.request, client: UInt64(request.client)))
    }

    /// Commits the store.
    func commit() {
        outputs = []
        node.commit(at: now, into: &effects)
        carryOut()
    }

    /// Breaks the connections with a peer. Unless `isCut`, new ones are open at once.
    func lose(_ peer: Int, isCut: Bool) {
        connections[peer] += 1
        if isCut { cut |= 1 << UInt8(peer) }
        send(.lost(Self.nodes[peer], lane: nil))
    }

    /// Makes a peer reachable again.
    func reach(_ peer: Int) {
        cut &= ~(1 << UInt8(peer))
        send(.reached(Self.nodes[peer], lane: nil))
    }

    /// Lets time pass.
    func wait(milliseconds: Int) {
        outputs = []
        now = now.advanced(by: .milliseconds(milliseconds))
        node.expire(at: now, into: &effects)
        carryOut()
    }

    private func send(_ event: NodeEvent) {
        outputs = []
        node.receive(event, at: now, into: &effects)
        carryOut()
    }

    private func carryOut() {
        for effect in effects.takeAll() {
            switch effect {
            case .ask(let frame, let id, let lane):
                guard let other = Self.nodes.firstIndex(of: id) else { continue }
                if lane > 0 || cut & 1 << UInt8(other) != 0 {
                    node.receive(.notSent(frame, to: id, lane: lane), at: now, into: &effects)
                    carryOut()
                } else {
                    outputs.append(.frame(SentFrame(frame: frame, isAnswer: false), to: other))
                }
            case .answer(let frame, let connection):
                let (count, other) = Int(connection).quotientAndRemainder(dividingBy: ModelState.nodeCount)
                if connections[other] == count, cut & 1 << UInt8(other) == 0 {
                    outputs.append(.frame(SentFrame(frame: frame, isAnswer: true), to: other))
                }
            case .reply(let response, let client):
                outputs.append(.reply(response, client: Int(client)))
            case .send, .pushPull, .reconnect, .answerCommit, .answerListing, .begin, .observe:
                break
            }
        }
    }
}

/// A frame in flight between two hosts.
struct SentFrame: Hashable, Sendable {
    let frame: Frame
    let isAnswer: Bool
}

/// A client's request.
struct ClientRequest: Equatable, Sendable {
    let request: KeyRequest
    let client: Int
}
