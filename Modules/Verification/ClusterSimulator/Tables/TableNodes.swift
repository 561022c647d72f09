import Causality
import Coordinator
import GroupKinds
import Histories
import IdealComponents
import RedisCommands
import RowGroups
import StateMachines
import TableEngine
import TableItems

/// Drives the `TablePlane`s of each process of a cluster, and interprets the programs of all groups.
final class TableNodes {
    /// The wall time at the start, in seconds.
    static let epoch: Int = 1_800_000_000
    private static let databases: DatabaseLimits = DatabaseLimits(
        valueBytes: 1 << 20, time: .seconds(1), clocks: .stopped)

    /// Its number of shards is the highest setting of any process. A process keeps those that it has begun with.
    var limits: TableLimits = TableLimits()
    /// The milliseconds by which all clocks are ahead, and the most by which one is further ahead.
    var clockError: (common: UInt64, own: UInt64) = (0, 0)
    var endVisit: (TableGroup, VisitResult, _ node: Int) -> Void = { _, _, _ in }
    unowned let cluster: any TableCluster
    /// What each run of the empty program has counted. Its output is its number.
    private(set) var censuses: [ShardCensus] = []
    private(set) var violation: Violation?
    /// Whether a program has run on a full store.
    private(set) var hasBeenFull: Bool = false
    /// Whether processes differ in their setting for the number of shards.
    private let settingsDiffer: Bool
    private var firstTable: Table?
    private var generator: SeededGenerator
    /// The number of event loops of each node. The first makes the visits.
    private let loopCount: UInt64
    private var planes: [Int: (life: UInt32, loops: [(plane: TablePlane, timer: Instant?)])] = [:]
    private var requests: [(node: Int, life: UInt32, next: (TableOutcome) -> Void)?] = []

    init(in cluster: any TableCluster, settingsDiffer: Bool = false, seed: UInt64) {
        self.settingsDiffer = settingsDiffer
        (self.cluster, generator) = (cluster, SeededGenerator(seed: seed))
        loopCount = 1 + seed % 3
        limits.shardCount = 2 << generator.below(settingsDiffer ? 3 : 2)
        if settingsDiffer, generator.chance(1, in: 32) { limits.shardCount = Sharding.standard.count }
        limits.keptRecordBytes = 512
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
        if generator.chance(1, in: 4) { limits.seriesBytes = 64 << generator.below(3) }
        // The items are tiny, so only such limits make steps wait for room, and be sent again.
        if seed.isMultiple(of: 4) {
            limits.smallOutputBytes = 16
            limits.largeOutputBytes = 128
            limits.replyBytes = 1024 << generator.below(5)
        }
    }

    /// The time of the slowest clock, in milliseconds since 1970.
    var wall: UInt64 { UInt64(Self.epoch * 1000) + UInt64(cluster.now / 1_000_000) + clockError.common }

    /// Whether a request has no outcome, although its node is still running.
    var hasPendingRequest: Bool { requests.contains { $0.map { cluster.life(of: $0.node) == $0.life } ?? false } }

    /// Sends a request to the first event loop of a running node, or by default to any loop of any.
    func send(_ request: TableRequest, to chosen: Int? = nil, then next: @escaping (TableOutcome) -> Void) {
        guard let node = chosen ?? cluster.tableNodes.randomElement(using: &generator) else { return }
        let loop = request.suitsAnyPlane && chosen == nil ? Int(generator.below(loopCount)) : 0
        requests.append((node, cluster.life(of: node), next))
        deliver(
            .requested(request, client: UInt64(requests.count - 1)), to: node, loop: loop, life: cluster.life(of: node))
    }

    func visit(_ group: TableGroup, at node: Int) {
        deliver(.visitIsDue(group), to: node, life: cluster.life(of: node))
    }

    func note(_ room: StoreRoom, at node: Int) {
        deliver(.roomIsKnown(room, logs: TableGroup.logs), to: node, life: cluster.life(of: node))
    }

    func interpret(_ program: ByteBuffer, on rows: GroupRows, of group: ByteBuffer) throws(GroupFailure) -> ProgramEnd {
        guard program.readableBytes > 0 else {
            censuses.append(try ShardCensus(of: rows))
            return ProgramEnd((censuses.count - 1).packed)
        }
        if rows.isStoreFull { hasBeenFull = true }
        let time = CommonTime(wall + (generator.chance(1, in: 8) ? generator.below(clockError.own) : 0))
        let interpreters = GroupInterpreters(databases: Self.databases, tables: limits) { _, _ throws(RequestFailure) in
            throw .invalid("the simulator has no Lua")
        }
        return try interpreters.run(program, on: rows, of: GroupKind(name: group), at: time)
    }

    private func makePlanes() -> [TablePlane] {
        var own = limits
        if settingsDiffer, generator.chance(1, in: 3) { own.shardCount = max(own.shardCount >> generator.below(3), 1) }
        let pool = OutputPool()
        return (0..<loopCount).map { _ in TablePlane(limits: own, pool: pool, seed: generator.next()) }
    }

    private func checkShards(of table: Table) {
        guard let first = firstTable else { return firstTable = table }
        guard table.shardCount != first.shardCount else { return }
        violation = Violation(
            .firstTableFixesShards,
            "\(table.schema.name) has \(table.shardCount) shards, and \(first.schema.name) had \(first.shardCount)")
    }

    /// Passes an event to a process, or with `nil` the time.
    private func deliver(_ event: TableEvent?, to node: Int, loop: Int = 0, life: UInt32) {
        guard cluster.life(of: node) == life else { return }
        if planes[node]?.life != life { planes[node] = (life, makePlanes().map { (plane: $0, timer: nil) }) }
        guard let (plane, timer) = planes[node]?.loops[loop] else { return }
        var effects: Effects<TableEffect> = Effects()
        let now: Instant = Instant(nanoseconds: cluster.now)
        if let event { plane.receive(event, at: now, into: &effects) } else { plane.expire(at: now, into: &effects) }
        if let deadline = plane.nextDeadline, deadline != timer {
            planes[node]?.loops[loop].timer = deadline
            cluster.after(max(now.nanoseconds(to: deadline), 0)) { [unowned self] in
                deliver(nil, to: node, loop: loop, life: life)
            }
        }
        for effect in effects.takeAll() {
            switch effect {
            case .reply(let outcome, let client):
                guard let request = requests[Int(client)].take() else {
                    preconditionFailure("request \(client) has two outcomes")
                }
                if case .success(.table(let table, _)) = outcome { checkShards(of: table) }
                request.next(outcome)
            case .endVisit(let group, let result):
                endVisit(group, result, node)
            case .reportCollision, .reportShards, .reportTriggers:
                break
            case .perform(let request, let group, let call):
                cluster.perform(request, on: group, at: node) { [unowned self] in
                    deliver(.answered($0, call: call), to: node, loop: loop, life: life)
                }
            }
        }
    }
}
