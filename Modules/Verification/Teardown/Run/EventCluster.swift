import Coordinator
import Histories

/// The cluster as its events describe it, for the clients of a ``RunJudge``.
///
/// What the clients want from the real cluster is collected as orders. Time stands still while an event is handled, so
/// the same events give the same orders, live and from a record.
final class EventCluster: ClusterUnderTest {
    /// Something that the driver of a real cluster does. When a record is judged, orders are dropped, since the record
    /// has what came of them.
    enum Order {
        case submit(KeyRequest, operation: Int, node: Int)
        case timer(WorkloadTimer, nanoseconds: Int64)
    }

    private(set) var now: Int64 = 0
    private(set) var running: [Int] = []
    /// The nodes that run, but are about to end.
    private(set) var ending: Set<Int> = []
    private var lives: [Int: UInt32] = [:]
    private var orders: [Order] = []

    /// Advances the time. It never goes back.
    func advance(to time: Int64) {
        now = max(now, time)
    }

    func started(_ node: Int, life: UInt32) {
        lives[node] = life
        running = Set(running + [node]).sorted()
    }

    func willEnd(_ node: Int) {
        ending.insert(node)
    }

    func ended(_ node: Int) {
        ending.remove(node)
        running.removeAll { $0 == node }
    }

    /// Returns the orders since the last call.
    func takeOrders() -> [Order] {
        defer { orders.removeAll(keepingCapacity: true) }
        return orders
    }

    func life(of node: Int) -> UInt32 { lives[node] ?? 0 }

    func submit(_ request: KeyRequest, operation: Int, to node: Int) {
        orders.append(.submit(request, operation: operation, node: node))
    }

    func setTimer(_ timer: WorkloadTimer, after nanoseconds: Int64) {
        orders.append(.timer(timer, nanoseconds: nanoseconds))
    }
}
