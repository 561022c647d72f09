import Causality
import Coordinator
import Foundation
import Hashing
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage

@testable import ClusterSimulator

/// What a virtual cluster does about one key, as text.
///
/// There is one line for each message about the key, and for each change of a node's copy, of its hints, or of the
/// owners and holders that it knows. Gossip, exchanges of memberships and everything about other partitions are left
/// out.
///
/// Nodes are named by their role: `a`, `b` and `c` are the first owners of the key, in order of preference. All
/// messages take equally long, so that a change elsewhere does not reorder the lines.
final class KeyTrace: StoredTrace {
    /// What one node has and knows about the key.
    private struct State {
        var copy: String?
        var hints: [String] = []
        var ring = ""
        var departure: String?
    }

    static let key = "cart"

    let cluster: VirtualCluster
    let token = Token(key: ByteBuffer(string: key))
    /// The lines: who does something, and what.
    private(set) var lines: [(who: String, what: String)] = []
    /// The number of requests with each ID whose answers belong to the trace.
    var calls: [Call: Int] = [:]
    var reapCalls: Set<Call> = []
    private var names: [NodeID: String] = [:]
    private var epochs: [NodeID: [UInt64]] = [:]
    private var states: [Int: State] = [:]
    /// Whether a client waits for a response, or a round runs. Only then does the trace show how much time passes.
    private var showsTime = false
    private var lastTime = Instant.zero

    /// Creates a cluster, and begins the trace once it is idle.
    init(nodes: Int, seed: UInt64 = 1, sites: Int = 1) throws {
        cluster = try VirtualCluster.resting(nodes, seed: seed, partitions: 4) { options in
            options.shards = 1
            if sites > 1, let ring = RingConfiguration(partitions: 4, replicas: 3 * sites) {
                (options.ring, options.zones) = (ring, sites)
            }
            options.packetDelay = (least: 200_000, spread: 1)
            options.commitDelay = (least: 500_000, spread: 1)
        }
        let ring = cluster.hosts[0].node?.view.ring
        for owner in ring?.ownerIDs(of: partition) ?? [] {
            _ = name(of: owner)
        }
        for host in cluster.hosts {
            _ = name(of: host.id)
            noteChanges(of: host.index)
        }
        lines = []
        cluster.onEffects = { [unowned self] host, effects in
            noteRollback(in: effects, of: host)
            noteChanges(of: host)
            for effect in effects { note(effect, of: host) }
        }
    }

    var partition: PartitionID { cluster.ring.tokenSpace.partition(of: token.value) }

    /// Runs the cluster for a duration.
    func run(_ duration: Duration) { cluster.run(duration) }

    // MARK: - Names

    /// Returns the name of a dot: its actor, the actor's epoch, and the counter. Epochs are counted from 1 in the order
    /// in which they appear.
    func name(of dot: Dot) -> String {
        var epochs = self.epochs[dot.actor.node] ?? []
        if !epochs.contains(dot.actor.epoch) { epochs.append(dot.actor.epoch) }
        self.epochs[dot.actor.node] = epochs
        let epoch = (epochs.firstIndex(of: dot.actor.epoch) ?? 0) + 1
        return "\(name(of: dot.actor.node))/\(epoch):\(dot.counter)"
    }

    /// Returns the name of a node, or that of an actor: the second actor of `b` is `b2`.
    func name(of id: NodeID) -> String {
        if let name = names[id] { return name }
        var name = String(UnicodeScalar(UInt8(97 + names.count)))
        if !cluster.hosts.contains(where: { $0.id == id }) {
            let host = cluster.hosts.first { host in
                (try? IdentityFile.open(in: SimulatedHost.directory, on: host.fileSystem))?.identity.actor == id
            }
            name = host.map { self.name(of: $0.id) + "2" } ?? "?"
        }
        names[id] = name
        return name
    }

    /// Returns the host with this name.
    func host(_ name: String) -> Int {
        guard let index = cluster.hosts.firstIndex(where: { names[$0.id] == name }) else {
            preconditionFailure("there is no node \(name)")
        }
        return index
    }

    // MARK: - Lines

    /// Adds a line. If several nodes do the same thing one after the other, they share a line.
    func add(_ who: String, _ what: String, isShared: Bool = false) {
        let elapsed = lastTime.nanoseconds(to: cluster.now) / 10_000_000 * 10
        lastTime = cluster.now
        if showsTime, elapsed >= 50 {
            lines.append(("", "… \(elapsed) ms pass"))
        }
        if isShared, let last = lines.last, last.what == what, !last.who.contains("→") {
            let all = last.who.components(separatedBy: ", ") + [who]
            lines[lines.count - 1].who = all.sorted().joined(separator: ", ")
        } else {
            lines.append((who, what))
        }
    }

    /// Adds a message of a round. It shares the last line if that has the same text, and the same sender or receiver.
    func add(ofRound text: String, from sender: String, to receiver: String) {
        guard let last = lines.last, last.what == text, case let ends = last.who.components(separatedBy: " → "),
            ends.first == sender || ends.last == receiver
        else { return add("\(sender) → \(receiver)", text) }
        lines[lines.count - 1].who = zip(ends, [sender, receiver]).map { names, name in
            Set(names.components(separatedBy: ", ") + [name]).sorted().joined(separator: ", ")
        }.joined(separator: " → ")
    }

    /// Leaves out what has happened so far.
    func skip() { lines = [] }

    private func noteChanges(of index: Int) {
        guard let node = cluster.hosts[index].node else { return }
        let name = name(of: node.id)
        let old = states[index]
        var new = State()
        if let copy = try? node.reader.read(token: token.value, key: ByteBuffer(string: Self.key)) {
            new.copy = text(of: copy)
        }
        let owners = (try? node.reader.hintRecipients()) ?? []
        new.hints = owners.map { self.name(of: $0) }.sorted()
        let ring = node.view.ring
        let replicas = ring.replicas(of: partition)
        let members = replicas.indices.map { self.name(of: ring.members[Int(replicas[$0])].id) }
        let holders = replicas.indices.filter { replicas.holds(at: $0) }.map { members[$0] }.sorted()
        new.ring =
            "ring: owners \(members.prefix(replicas.ownerCount).joined(separator: " ")), "
            + "holders \(holders.joined(separator: " "))"
        switch node.exchange.membership[node.id]?.effectiveState {
        case .leaving: new.departure = "knows that it is leaving"
        case .left:
            new.departure = node.hasLeft ? "has its witnesses, and reports that it has left" : "has the state left"
        default: break
        }
        defer { states[index] = new }

        guard let old else {
            add(name, "on disk: \(new.copy ?? "nothing about \(Self.key)")")
            add(name, new.ring, isShared: true)
            return
        }
        if new.copy != old.copy {
            add(name, new.copy.map { "stored \($0)" } ?? "deleted its copy of \(Self.key)", isShared: true)
        }
        for owner in new.hints where !old.hints.contains(owner) {
            add(name, "stored a hint: \(owner) has missed a write of \(Self.key)")
        }
        for owner in old.hints where !new.hints.contains(owner) {
            add(name, "deleted the hint for \(owner)")
        }
        if let departure = new.departure, departure != old.departure { add(name, departure) }
        // A node becomes a holder once its copies are complete.
        if new.ring != old.ring {
            add(name, new.ring, isShared: true)
        }
    }

    // MARK: - Clients and operators

    /// Writes the key through a node, and waits for the response.
    func put(_ value: String, to name: String, _ options: RequestOptions = RequestOptions()) {
        send(VirtualCluster.write(Self.key, value, options), to: name)
    }

    /// Deletes the key through a node, and waits for the response.
    func delete(at name: String) {
        send(.put(PutRequest(key: ByteBuffer(string: Self.key), content: .tombstone)), to: name)
    }

    /// Has a node lead a round of reaping, and waits for its end.
    func reap(at name: String) {
        add(name, "lists its tombstones, and begins a round")
        showsTime = true
        cluster.deliver(.repair(.reap), to: host(name))
        run(.seconds(15))
        showsTime = false
    }

    /// Reads the key through a node, and waits for the response.
    func get(from name: String, _ options: RequestOptions = RequestOptions()) {
        send(.get(GetRequest(key: ByteBuffer(string: Self.key), options: options)), to: name)
    }

    private func send(_ request: KeyRequest, to name: String) {
        add("client → \(name)", text(of: request))
        lastTime = cluster.now
        showsTime = true
        let client = cluster.submit(request, to: host(name))
        _ = cluster.run(within: .seconds(10)) { cluster.answer(to: client) != nil }
        showsTime = false
    }

    /// Removes a member by a directive to another one.
    func remove(_ member: String, through name: String) throws {
        add("operator → \(name)", "remove \(member)")
        let all = Set(MembershipPlan.Risk.allCases)
        try cluster.apply([.remove(cluster.hosts[host(member)].id)], through: host(name), accepting: all)
    }

    func leave(_ member: String, through name: String) throws {
        add("operator → \(name)", "leave \(member)")
        try cluster.apply([.leave(cluster.hosts[host(member)].id)], through: host(name), accepting: [])
    }

    /// Starts a new node, which joins through `a` and gets the next letter as its name.
    func join(_ name: String) throws {
        add(name, "starts as a new node, and joins through a")
        try cluster.add(joiningThrough: host("a"))
    }

    /// Stops the network between a node and all others. ``unfreeze(_:)`` delivers the messages.
    func freeze(_ name: String) {
        add(name, "stops responding")
        let index = host(name)
        cluster.partition([index], from: cluster.hosts.indices.filter { $0 != index })
    }

    func unfreeze(_ name: String) {
        add(name, "responds again")
        cluster.heal()
    }

    /// Simulates a power failure.
    func crash(_ name: String) {
        add(name, "crashes")
        cluster.crash(host(name))
    }

    /// Starts a node that has stopped. The trace shows what it has on disk.
    func start(_ name: String) throws {
        add(name, "starts again")
        states[host(name)] = nil
        try cluster.start(host(name))
    }
}
