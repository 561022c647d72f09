import Hashing
import NIOCore
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import RowGroups
import Synchronization

extension PageSearch {
    /// Asks the replicas that can be reached. It may be called on any thread, and passes the result on any.
    func run(through control: ControlRunner, completion: @escaping @Sendable (StoreResult) -> Void) {
        control.eventLoop.execute {
            let view: ClusterView = control.machine.view
            let token: Token = view.ring.tokenSpace.token(of: key)
            let replicaCount: Int = view.ring.replicas(of: view.ring.partition(of: token)).indices.count
            let reachable = view.runners(forHead: key)
            guard control.peers != nil, !reachable.isEmpty else { return completion(result(of: [], among: .max)) }
            let reports: Mutex<[CopyReport?]> = Mutex([])
            let countdown: CountdownLatch = CountdownLatch(reachable.count) {
                completion(result(of: reports.withLock { $0 }, among: replicaCount))
            }
            for node in reachable {
                control.ask(node, .describe(token: token.value)) { report in
                    reports.withLock { $0.append(report) }
                    countdown.countDown()
                }
            }
        }
    }
}
