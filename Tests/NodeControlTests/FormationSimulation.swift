import NodeControl
import Ring
import StateMachines

/// A simulation of new nodes that form one cluster. The faults are late starts, restarts during a write, deleted data
/// directories, messages that are lost, late or out of order, and network partitions, some of them in one direction.
struct FormationSimulation {
    /// A simpler rule, under which two clusters can form.
    enum Mistake {
        case none
        /// A promise is forgotten at a restart.
        case promiseIsLost
        /// There are no promises: the smallest ID of N nodes that all know each other creates the cluster.
        case seenIsEnough
        /// A node changes its promise whenever it finds a smaller ID, although the promised node has not given way.
        case promiseIsBroken
    }

    /// The data directory at an address, and the process if it is running.
    private struct Host {
        var disk: FormationRecord
        var writing: FormationRecord?
        var machine: ClusterFormation?
        /// The ID of the cluster that the node has joined, which is on disk; 0 if there is none.
        var cluster: UInt64 = 0
        /// The contacts that the other nodes have reported.
        var views: [NodeID: Set<NodeID>] = [:]
    }

    private struct Message {
        var from: Int
        var to: Int
        var note: FormationNote?
        var cluster: UInt64
    }

    let expected: Int
    let mistake: Mistake
    private var random: SeededGenerator
    private var hosts: [Host] = []
    private var messages: [Message] = []
    private var cut: Set<[Int]> = []
    /// The addresses that are permanently isolated. If the first member of a cluster is isolated before others join, a
    /// wrong rule lets the others create a second cluster.
    private var isolated: Set<Int> = []
    private var isHealed = false
    private var now = Instant.zero
    /// The IDs of the clusters that were created.
    private(set) var clusterIDs: Set<UInt64> = []
    /// The identities that have written a promise; with ``Mistake/seenIsEnough``, all identities.
    private(set) var promised: Set<NodeID> = []
    private static let ring = RingConfiguration(partitions: 1, replicas: 3) ?? .standard

    init(seed: UInt64, expected: Int, addresses: Int, mistake: Mistake = .none) {
        random = SeededGenerator(seed: seed)
        self.expected = expected
        self.mistake = mistake
        for _ in 0..<addresses {
            hosts.append(Host(disk: FormationRecord(node: NodeID(from: &random))))
        }
    }

    /// The IDs of the clusters that the nodes have joined; 0 for a node without a cluster.
    var clusters: Set<UInt64> { Set(hosts.map(\.cluster)) }

    /// Runs `steps` random events, with at most `wipes` deleted directories.
    mutating func run(steps: Int, wipes: Int) {
        var wipes = wipes
        // Each run has its own probabilities.
        let weights = [8, 64, 2, 1, 2, 1, 8].map { ($0 << 4) >> Int(random.below(2)) }
        for index in 0..<min(expected, hosts.count) {
            start(index)
        }
        for _ in 0..<steps {
            now = now.advanced(by: .milliseconds(Int(random.below(random.chance(1, in: 100) ? 20_000 : 200))))
            let host = Int(random.below(UInt64(hosts.count)))
            var draw = Int(random.below(UInt64(weights.reduce(0, +))))
            let event = weights.firstIndex { weight in
                draw -= weight
                return draw < 0
            }
            switch event {
            case 0: sendNotes(host)
            case 1: deliver()
            case 2:
                stop(host)
                start(host)
            case 3 where wipes > 0:
                wipes -= 1
                stop(host)
                hosts[host] = Host(disk: FormationRecord(node: NodeID(from: &random)))
                start(host)
            case 4: start(host)
            case 5: changeCuts(around: host)
            default: finishWrite(host)
            }
        }
    }

    /// Ends all faults, and lets all nodes exchange messages.
    mutating func heal(rounds: Int = 40) {
        cut = []
        isolated = []
        isHealed = true
        messages = []
        for _ in 0..<rounds {
            now = now.advanced(by: .milliseconds(500))
            for index in hosts.indices {
                start(index)
                finishWrite(index)
                sendNotes(index)
                while !messages.isEmpty { deliver() }
            }
        }
    }

    // MARK: - Events

    private mutating func start(_ index: Int) {
        guard hosts[index].machine == nil else { return }
        var record = hosts[index].disk
        if mistake == .promiseIsLost {
            record = FormationRecord(node: record.node)
        }
        let member = Member(
            id: record.node, name: "n\(index)", host: "10.0.0.\(index)", port: 7400, state: .up,
            holdings: .all(of: 1))
        hosts[index].machine = ClusterFormation(
            expected: expected, configuration: Self.ring, member: member, record: record, seed: random.next())
    }

    /// Ends a process. A write that is under way succeeds or fails at random.
    private mutating func stop(_ index: Int) {
        if let record = hosts[index].writing, random.chance(1, in: 2) {
            write(record, index)
        }
        hosts[index].writing = nil
        hosts[index].machine = nil
        hosts[index].views = [:]
    }

    private mutating func write(_ record: FormationRecord, _ index: Int) {
        hosts[index].disk = record
        promised.insert(record.node)
    }

    private mutating func finishWrite(_ index: Int) {
        guard let record = hosts[index].writing else { return }
        hosts[index].writing = nil
        write(record, index)
        carryOut(receive(.persisted, by: index), index)
    }

    private mutating func sendNotes(_ index: Int) {
        guard let machine = hosts[index].machine else { return }
        for other in hosts.indices where other != index {
            messages.append(
                Message(from: index, to: other, note: machine.note(at: now), cluster: hosts[index].cluster))
        }
    }

    private mutating func deliver() {
        guard !messages.isEmpty else { return }
        // The oldest messages are lost.
        messages.removeFirst(max(0, messages.count - 4 * hosts.count))
        let message = messages.remove(at: Int(random.below(UInt64(messages.count))))
        guard !cut.contains([message.from, message.to]), isolated.isDisjoint(with: [message.from, message.to]),
            let machine = hosts[message.to].machine,
            hosts[message.to].cluster == 0
        else { return }
        if message.cluster != 0 {
            if machine.followedClusterID == 0 || machine.followedClusterID == message.cluster {
                hosts[message.to].cluster = message.cluster
            }
            return
        }
        guard var note = message.note else { return }
        hosts[message.to].views[note.member.id] = Set(note.contacts.map(\.id))
        if mistake == .promiseIsBroken, let promise = machine.record.promise, note.member.id < promise.id {
            // Pretend that the promised leader has given way.
            carryOut(receive(.received(note), by: message.to), message.to)
            note.member = Member(
                id: promise.id, name: "", host: "", port: 0, state: .up, holdings: .all(of: 1))
            note.promise = NewNode(id: .zero, name: "", host: "", port: 0)
        }
        let effects = receive(.received(note), by: message.to)
        if mistake == .seenIsEnough {
            createIfSeen(message.to)
        } else {
            carryOut(effects, message.to)
        }
    }

    private mutating func receive(_ event: ClusterFormation.Event, by index: Int) -> [ClusterFormation.Effect] {
        var effects = Effects<ClusterFormation.Effect>()
        hosts[index].machine?.receive(event, at: now, into: &effects)
        return effects.takeAll()
    }

    private mutating func carryOut(_ effects: [ClusterFormation.Effect], _ index: Int) {
        for effect in effects {
            switch effect {
            case .persist(let record):
                hosts[index].writing = record
                if random.chance(1, in: 2) { finishWrite(index) }
            case .begin(let configuration, let membership):
                noteCreation(of: configuration.clusterID, by: index)
                precondition(membership.records.count >= expected, "a cluster was created with too few nodes")
                // The process may end before its identity is on disk. Then it creates the same cluster again.
                if random.chance(1, in: 4) {
                    stop(index)
                } else {
                    hosts[index].cluster = configuration.clusterID
                }
            }
        }
    }

    private mutating func createIfSeen(_ index: Int) {
        guard let machine = hosts[index].machine else { return }
        let own = machine.record.node
        promised.insert(own)
        let seen = Set(machine.note(at: now).contacts.map(\.id))
        guard seen.count + 1 == expected, seen.allSatisfy({ own < $0 }) else { return }
        let all = seen.union([own])
        guard seen.allSatisfy({ hosts[index].views[$0]?.union([$0]) == all }) else { return }
        let cluster = random.next() | 1
        noteCreation(of: cluster, by: index)
        hosts[index].cluster = cluster
    }

    private mutating func noteCreation(of cluster: UInt64, by index: Int) {
        clusterIDs.insert(cluster)
        if !isHealed, random.chance(1, in: 2) { isolated.insert(index) }
    }

    private mutating func changeCuts(around index: Int) {
        if random.chance(2, in: 5) {
            cut = []
            return
        }
        let isWhole = random.chance(1, in: 2)
        for other in hosts.indices where other != index && (isWhole || random.chance(1, in: 3)) {
            cut.insert([index, other])
            if random.chance(2, in: 3) { cut.insert([other, index]) }
        }
    }
}
