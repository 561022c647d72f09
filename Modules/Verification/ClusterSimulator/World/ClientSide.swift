import Coordinator
import Histories

/// Lets a ``Workload`` use the simulated cluster.
extension World: ClusterUnderTest {
    func life(of node: Int) -> UInt32 { hosts[node].life }

    var loadFactor: Int64 { now < overloadedUntil ? 10 : 1 }

    func setTimer(_ timer: WorkloadTimer, after nanoseconds: Int64) {
        switch timer {
        case .turn(let client): after(nanoseconds, .turn(client: client))
        case .giveUp(let operation): after(nanoseconds, .giveUp(operation: operation))
        }
    }
}
