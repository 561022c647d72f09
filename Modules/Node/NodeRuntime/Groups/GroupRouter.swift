import ConnectionAdmission
import Hashing
import NIOCore
import NodeGate
import NodeRequests
import RPC
import RedisCommands
import Ring
import RowGroups
import StateMachines

/// Divides a node's groups among the ``GroupDriver``s of its event loops. Any thread may use it.
///
/// A group has one driver. So a node has one session in its head, and its questions take one connection, in order.
/// Each node divides its groups by itself, whatever connection a question arrives on.
final class GroupRouter: GroupService {
    /// The bytes in a sender's connection from which large outputs of reads are refused.
    let answerQueueBytes: Int
    let tables: TableRouter
    let upkeep: UpkeepDriver
    private let drivers: [GroupDriver]
    private let tokenSpace: TokenSpace

    init(
        in view: ClusterView, shards: [ShardRunner], control: ControlRunner, limits: DatabaseLimits, memoryLimit: Int?,
        unread: UnreadAnswers, tableShardCount: Int
    ) {
        var own: GroupLimits = GroupLimits()
        if let memoryLimit { own.cacheBytes = memoryLimit / 32 }
        own.messageBytes = GroupLimits.largestMessageBytes
        own.requestBytes = max(own.requestBytes, limits.queueBytes * 2)
        answerQueueBytes = max(ConnectionQueries.queueLimit, limits.queueBytes / 8)
        tokenSpace = view.ring.tokenSpace
        tables = TableRouter(
            on: shards.map(\.eventLoop), observers: control.observers, unread: unread, shardCount: tableShardCount)
        let upkeep = UpkeepDriver(on: shards[shards.count - 1].eventLoop, control: control)
        self.upkeep = upkeep
        let cache = PageCache(byteLimit: own.cacheBytes)
        drivers = shards.map { shard in
            let plane = GroupPlane(own: view.own, limits: own, cache: cache, seed: .random(in: 0 ... .max))
            return GroupDriver(
                of: plane, in: view, on: shard, among: shards, control: control, upkeep: upkeep, limits: limits)
        }
    }

    func start(view: ClusterView, dialer: PeerDialer) {
        adopt(view)
        for driver in drivers { driver.start(dialer: dialer) }
        for driver in tables.drivers { driver.start(with: self) }
        upkeep.start(with: self)
    }

    /// Returns the driver whose shard proposes for the group's head, so that a swap stays on its event loop.
    func driver(of group: ByteBuffer) -> GroupDriver {
        guard drivers.count > 1 else { return drivers[0] }
        let token = tokenSpace.token(of: GroupKeys.standard.head(of: group))
        return drivers[Int(token.value % UInt64(drivers.count))]
    }

    func perform(_ request: GroupRequest, on group: ByteBuffer, completion: @escaping GroupDriver.Completion)
        -> OpenQuery
    {
        driver(of: group).perform(request, on: group, completion: completion)
    }

    /// Passes a view on. The groups get it first, so that no request meets an earlier view than it was made under.
    func adopt(_ view: ClusterView) {
        for driver in drivers { driver.adopt(view) }
        for driver in tables.drivers { driver.receive(view) }
        upkeep.adopt(view)
    }

    func reconnect(to node: NodeID) {
        for driver in drivers { driver.reconnect(to: node) }
    }

    /// Gives each request its outcome. The groups stop last, so that their users do not take that for a failure.
    func stop() async {
        await upkeep.stop()
        for driver in tables.drivers { await driver.stop() }
        for driver in drivers { await driver.stop() }
    }
}
