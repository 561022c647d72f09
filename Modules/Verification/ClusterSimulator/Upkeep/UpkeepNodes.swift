import GroupKinds
import RedisCommands
import RowGroups
import StateMachines
import TableEngine

/// Drives a `GroupUpkeep` for each process of a cluster.
final class UpkeepNodes {
    private struct Process {
        let life: UInt32
        var upkeep: GroupUpkeep
        var placements: [ByteBuffer: [UInt64]] = [:]
        var troubles: [UpkeepTrouble] = []
        var timer: Instant?
    }

    let groups: [ByteBuffer]
    var isStopped: Bool = false
    private let nodes: TableNodes
    private var intervals: GroupUpkeep.Intervals = GroupUpkeep.Intervals()
    /// Never iterated.
    private var processes: [Int: Process] = [:]

    init(of nodes: TableNodes, and others: [ByteBuffer] = [], using generator: inout SeededGenerator) {
        self.nodes = nodes
        groups = DatabaseStep.groups.prefix(2) + nodes.limits.groups.map(\.name) + others
        intervals.visit = .nanoseconds(generator.logUniform(1_000_000_000...5_000_000_000))
        intervals.sweep = .seconds(30 << generator.below(4))
        nodes.endVisit = { [unowned self] group, result, node in
            deliver(.visited(result, group: group.name), to: node, life: cluster.life(of: node))
        }
    }

    /// What the running nodes report.
    var troubles: [UpkeepTrouble] { cluster.tableNodes.flatMap { processes[$0]?.troubles ?? [] } }

    private var cluster: any TableCluster { nodes.cluster }
    private var now: Instant { Instant(nanoseconds: cluster.now) }

    /// Tells each process which groups it runs, now and whenever that changes.
    func followPlacements() {
        guard !isStopped else { return }
        for node in cluster.tableNodes {
            let life = cluster.life(of: node)
            if processes[node]?.life != life {
                processes[node] = Process(life: life, upkeep: GroupUpkeep(of: groups, every: intervals, at: now))
            }
            let placements = cluster.placements(of: groups, at: node)
            guard processes[node]?.placements != placements else { continue }
            processes[node]?.placements = placements
            deliver(.placed(placements), to: node, life: life)
        }
        cluster.after(FaultInjector.second / 2) { [unowned self] in followPlacements() }
    }

    /// Tells all nodes of a write, since any may have run it.
    func noteChange(of group: ByteBuffer) {
        for node in cluster.tableNodes { deliver(.changed(group: group), to: node, life: cluster.life(of: node)) }
    }

    /// Tells all nodes that a program has needed a lost page.
    func noteDamage(in group: ByteBuffer) {
        for node in cluster.tableNodes { deliver(.metDamage(group: group), to: node, life: cluster.life(of: node)) }
    }

    /// Passes an event to a process, or with `nil` the time.
    private func deliver(_ event: UpkeepEvent?, to node: Int, life: UInt32) {
        guard !isStopped, cluster.life(of: node) == life, var process = processes[node], process.life == life else {
            return
        }
        var effects = Effects<UpkeepEffect>()
        if let event {
            process.upkeep.receive(event, at: now, into: &effects)
        } else {
            guard process.timer == now else { return }
            process.timer = nil
            process.upkeep.expire(at: now, into: &effects)
        }
        if let deadline = process.upkeep.nextDeadline.map({ max($0, now) }), deadline < process.timer ?? .distantFuture
        {
            process.timer = deadline
            cluster.after(now.nanoseconds(to: deadline)) { [unowned self] in deliver(nil, to: node, life: life) }
        }
        processes[node] = process
        for effect in effects.takeAll() {
            carryOut(effect, at: node) { [unowned self] in deliver($0, to: node, life: life) }
        }
    }

    private func carryOut(_ effect: UpkeepEffect, at node: Int, then report: @escaping (UpkeepEvent) -> Void) {
        switch effect {
        case .inspect(let group): report(.inspected(cluster.inspect(group, at: node), group: group))
        case .sweep(let group): cluster.sweep(group, at: node)
        case .scrub(let request, let group): cluster.perform(request, on: group, at: node) { report(.scrubbed($0)) }
        case .report(let troubles): processes[node]?.troubles = troubles
        case .visit(let group):
            switch GroupKind(name: group) {
            case .tables(let own):
                nodes.visit(own, at: node)
            case .database(let number):
                cluster.perform(DatabaseVisit.request(for: number), on: group, at: node) {
                    report(.visited(DatabaseVisit($0).result, group: group))
                }
            case .logbook:
                report(.visited(.success(nil), group: group))
            case nil:
                preconditionFailure("the upkeep visits the unknown group \(String(buffer: group))")
            }
        }
    }
}
