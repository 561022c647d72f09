import NodeRequests
import RowGroups
import SimulatedNode
import StateMachines

/// The way of tables and databases to the groups of a world. Whoever runs the world passes it their events.
final class WorldGroups: TableCluster {
    private let world: World
    private var steps: [(() -> Void)?] = []
    private var calls: [((GroupOutcome) -> Void)?] = []

    init(in world: World) {
        self.world = world
    }

    var now: Int64 { world.now }
    var tableNodes: [Int] { world.running }

    /// Gives groups to the nodes that start from now on.
    func host(_ nodes: TableNodes, within limits: GroupLimits) {
        world.groups = HostedGroups.Configuration(keys: .standard, limits: limits) { group in
            { program, rows throws(GroupFailure) in try nodes.interpret(program, on: rows, of: group) }
        }
    }

    func life(of node: Int) -> UInt32 { world.life(of: node) }

    func after(_ nanoseconds: Int64, _ step: @escaping () -> Void) {
        steps.append(step)
        world.after(nanoseconds, .groupTurn(client: steps.count - 1))
    }

    func perform(
        _ request: GroupRequest, on group: ByteBuffer, at node: Int, then next: @escaping (GroupOutcome) -> Void
    ) {
        calls.append(next)
        let event: GroupEvent = .requested(request, group: group, client: UInt64(calls.count - 1))
        world.after(0, .host(.group(event), host: Int32(node), life: life(of: node)))
    }

    func placements(of groups: [ByteBuffer], at node: Int) -> [ByteBuffer: [UInt64]] {
        world.hosts[node].node?.view.placements(of: groups) ?? [:]
    }

    func inspect(_ group: ByteBuffer, at node: Int) -> GroupInspection {
        world.hosts[node].node?.groups?.inspect(group) ?? GroupInspection(hasHead: false)
    }

    func sweep(_ group: ByteBuffer, at node: Int) {
        world.after(0, .host(.group(.sweepIsDue(group: group)), host: Int32(node), life: life(of: node)))
    }

    func takeTurn(_ number: Int) { steps[number].take()?() }

    func receive(_ outcome: GroupOutcome, of call: Int) { calls[call].take()?(outcome) }
}
