import Causality
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// The groups that simulated tables run on: those of a whole cluster, or of a ``TableDrill``.
protocol TableCluster: AnyObject {
    var now: Int64 { get }
    /// The running nodes that have tables.
    var tableNodes: [Int] { get }
    func life(of node: Int) -> UInt32
    func after(_ nanoseconds: Int64, _ step: @escaping () -> Void)
    /// Runs a program. If the node dies, there may be no outcome.
    func perform(
        _ request: GroupRequest, on group: ByteBuffer, at node: Int, then next: @escaping (GroupOutcome) -> Void)
}

/// Drives a `TablePlane` for each process of a cluster, and interprets their programs.
final class TableNodes {
    /// The wall time at the start, in seconds.
    static let epoch: Int = 1_800_000_000

    private(set) var limits: TableLimits = TableLimits()
    /// The milliseconds by which all clocks are ahead, and the most by which one is further ahead.
    var clockError: (common: UInt64, own: UInt64) = (0, 0)
    var isVisiting: Bool = true
    /// Whether the nodes keep changing their minds on whether all members count attempts.
    let isUpgrading: Bool
    unowned let cluster: any TableCluster
    /// What each run of the empty program has counted. Its output is its number.
    private(set) var censuses: [ShardCensus] = []
    private var generator: SeededGenerator
    private var planes: [Int: (life: UInt32, plane: TablePlane, timer: Instant?)] = [:]
    private var requests: [(node: Int, life: UInt32, next: (TableOutcome) -> Void)?] = []

    init(in cluster: any TableCluster, seed: UInt64) {
        (self.cluster, generator) = (cluster, SeededGenerator(seed: seed))
        isUpgrading = generator.chance(1, in: 4)
        limits.shardCount = 2 + Int(generator.below(4))
        limits.draftAge = 2000 << generator.below(6)
        limits.batchItems = 1 << generator.below(6)
        limits.batchIntents = 1 << generator.below(8)
        if generator.chance(1, in: 2) {
            limits.patience = .nanoseconds(generator.logUniform(5_000_000...500_000_000))
            limits.pendingAge = UInt64(generator.logUniform(20...3000))
        }
        if generator.chance(1, in: 3) { clockError.own = 20_000 }
        if generator.chance(2, in: 3) {
            limits.smallReplyBytes = 0
            limits.keptReplyBytes = 64 << generator.below(5)
        }
        // The items are tiny, so only such limits make steps wait for room, and be sent again.
        if seed.isMultiple(of: 4) {
            limits.smallOutputBytes = 16
            limits.largeOutputBytes = 128
            limits.replyBytes = 1024 << generator.below(5)
        }
    }

    /// Whether a request has no outcome, although its node is still running.
    var hasPendingRequest: Bool { requests.contains { $0.map { cluster.life(of: $0.node) == $0.life } ?? false } }

    /// Sends a request to any node.
    func send(_ request: TableRequest, then next: @escaping (TableOutcome) -> Void) {
        guard let node = cluster.tableNodes.randomElement(using: &generator) else { return }
        if isUpgrading {
            deliver(.attemptsAreCounted(generator.chance(1, in: 2)), to: node, life: cluster.life(of: node))
        }
        requests.append((node, cluster.life(of: node), next))
        deliver(.requested(request, client: UInt64(requests.count - 1)), to: node, life: cluster.life(of: node))
    }

    /// Has each group visited by any node, now and every few seconds.
    func visit() {
        guard isVisiting else { return }
        for group in limits.groups {
            guard let node = cluster.tableNodes.randomElement(using: &generator) else { break }
            deliver(.visitIsDue(group), to: node, life: cluster.life(of: node))
        }
        cluster.after(generator.logUniform(500_000_000...5_000_000_000)) { [unowned self] in visit() }
    }

    func interpret(_ program: ByteBuffer, _ rows: GroupRows) throws(GroupFailure) -> ProgramEnd {
        guard program.readableBytes > 0 else {
            censuses.append(try ShardCensus(of: rows))
            return ProgramEnd((censuses.count - 1).packed)
        }
        let error: UInt64 = clockError.common + (generator.chance(1, in: 8) ? generator.below(clockError.own) : 0)
        let time: CommonTime = CommonTime(UInt64(Self.epoch * 1000) + UInt64(cluster.now / 1_000_000) + error)
        return try TableInterpreter.run(program, on: rows, at: time, limits: limits)
    }

    /// Passes an event to a process, or with `nil` the time.
    private func deliver(_ event: TableEvent?, to node: Int, life: UInt32) {
        guard cluster.life(of: node) == life else { return }
        if planes[node]?.life != life { planes[node] = (life, TablePlane(limits: limits, seed: generator.next()), nil) }
        guard let (_, plane, timer) = planes[node] else { return }
        plane.limitOutputs(true)
        var effects: Effects<TableEffect> = Effects()
        let now: Instant = Instant(nanoseconds: cluster.now)
        if let event { plane.receive(event, at: now, into: &effects) } else { plane.expire(at: now, into: &effects) }
        if let deadline = plane.nextDeadline, deadline != timer {
            planes[node]?.timer = deadline
            cluster.after(max(now.nanoseconds(to: deadline), 0)) { [unowned self] in deliver(nil, to: node, life: life)
            }
        }
        for effect in effects.takeAll() {
            switch effect {
            case .reply(let outcome, let client):
                guard let request = requests[Int(client)].take() else {
                    preconditionFailure("request \(client) has two outcomes")
                }
                request.next(outcome)
            case .reportCollision:
                break
            case .perform(let request, let group, let call):
                cluster.perform(request, on: group, at: node) { [unowned self] in
                    deliver(.answered($0, call: call), to: node, life: life)
                }
            }
        }
    }
}
