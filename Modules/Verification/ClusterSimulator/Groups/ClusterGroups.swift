import Causality
import Histories
import RowGroups
import SimulatedNode
import StateMachines
import Storage

/// The clients of groups in runs with ``RunOptions/hasGroups``, and their way into the world.
final class ClusterGroups: GroupCluster {
    /// The checkers of plain keys leave these alone, and that of votes judges the heads.
    private static let keys: GroupKeys = .standard

    let clients: GroupClients
    private(set) var marks: GroupMarks = GroupMarks()
    private let atomic: AtomicClients
    private let world: World

    init(in world: World, beside atomic: AtomicClients, seed: UInt64) {
        self.world = world
        self.atomic = atomic
        clients = GroupClients(seed: seed)
        world.groups = HostedGroups.Configuration(
            keys: Self.keys, limits: clients.limits, interpreter: { [clients] _ in clients.oracle.interpret })
    }

    var now: Int64 { world.now }
    var groupNodes: [Int] { world.running }
    func life(of node: Int) -> UInt32 { world.life(of: node) }

    /// Whether the run has kept to the conditions under which a register promises something.
    private var isJudged: Bool { atomic.checker.end == .max }

    func send(_ event: GroupEvent, to node: Int) {
        world.after(world.clientDelay(), .host(.group(event), host: Int32(node), life: life(of: node)))
    }

    func scheduleGroupTurn(of client: Int, after nanoseconds: Int64) {
        world.after(nanoseconds, .groupTurn(client: client))
    }

    func takeTurn(of client: Int) {
        clients.slowdown = atomic.workload.slowdown
        guard atomic.workload.isStopped, !clients.isStopped else { return clients.takeTurn(of: client, in: self) }
        scheduleGroupTurn(of: client, after: 10 * FaultInjector.second)
    }

    func receive(_ outcome: GroupOutcome, of request: Int) throws(Violation) {
        do { try clients.receive(outcome, of: request) } catch { if isJudged { throw withStory(error) } }
        guard isJudged else { return }
        switch outcome {
        case .done: marks.done += 1
        case .notApplied: marks.notApplied += 1
        case .unknown: marks.unknown += 1
        }
    }

    /// Runs the checks of ``GroupAudit``, in a cluster whose members agree. Afterwards the groups are at rest.
    func audit(in simulation: Simulation) throws(Violation) {
        let audit: GroupAudit<ClusterGroups> = GroupAudit(clients: clients, cluster: self) {
            time, isReached throws(Violation) in
            try simulation.run(for: time) { _ in isReached() }
        }
        do throws(Violation) {
            try audit.stopClients()
            let nodes: [Int] = groupNodes
            guard isJudged, nodes == world.running else { return try audit.awaitSweeps() }
            try audit.checkWaiters(at: nodes.suffix(3), givingAt: nodes[nodes.count - 1])
            try audit.checkPages(repairTime: 60 * FaultInjector.second) { Self.stored(of: $0, in: world) }
            marks.audited = 1
        } catch {
            throw withStory(error)
        }
    }

    private func withStory(_ violation: Violation) -> Violation {
        var told: Violation = violation
        told.story = clients.story
        return told
    }

    /// Returns the head and the pages of a group, from the copies of all nodes.
    static func stored(of group: ByteBuffer, in world: World) -> (head: ByteBuffer?, pages: [PageName: ByteBuffer]) {
        var objects: [ByteBuffer: Object] = [:]
        for reader in world.hosts.compactMap(\.node?.reader) {
            for entry in reader.page(tokens: 0...UInt64.max, limit: 1 << 20).entries {
                guard let copy = (try? reader.objects(of: [entry]))?.first ?? nil else { continue }
                objects[copy.key, default: copy.object].merge(copy.object)
            }
        }
        var pages: [PageName: ByteBuffer] = [:]
        for (key, object) in objects {
            guard let name = try? Self.keys.name(ofPage: key), Self.keys.page(name, of: group) == key else { continue }
            pages[name] = GroupKeys.value(of: object)
        }
        return (objects[Self.keys.head(of: group)].flatMap { GroupKeys.value(of: $0.visible) }, pages)
    }
}
