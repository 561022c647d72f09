import Causality
import Coordinator
import Hashing
import NIOCore
import NodeCore
import ReplicaHandoff
import Ring
import RowGroups
import StateMachines
import Synchronization

/// Asks each replica for a page whose strict read has failed.
///
/// Such a read does not count damaged copies, so it cannot tell a page that is damaged everywhere from owners that are
/// down. It also needs a majority, although any one copy will do.
struct PageSearch: Sendable {
    private let key: ByteBuffer
    private let isFromAll: Bool
    private let failure: StoreResult

    /// Passes the result of a call, on any thread, after a search if that can improve it.
    static func settle(
        _ response: KeyResponse, to call: StoreCall, of group: ByteBuffer, through control: ControlRunner,
        completion: @escaping @Sendable (StoreResult) -> Void
    ) {
        let result: StoreResult = GroupKeys.standard.result(of: response)
        switch (call, response) {
        case (.readPage(let name, let isFromAll), .failed(.storage)),
            (.readPage(let name, let isFromAll), .failed(.unavailable)):
            let search: PageSearch = PageSearch(
                key: GroupKeys.standard.page(name, of: group), isFromAll: isFromAll, failure: result)
            control.eventLoop.execute { search.ask(through: control, completion: completion) }
        default:
            completion(result)
        }
    }

    private func ask(through control: ControlRunner, completion: @escaping @Sendable (StoreResult) -> Void) {
        let view: ClusterView = control.machine.view
        let token: Token = view.ring.tokenSpace.token(of: key)
        let replicaCount: Int = view.ring.replicas(of: view.ring.partition(of: token)).indices.count
        let reachable: [NodeID] = view.runners(forHead: key)
        guard control.peers != nil, !reachable.isEmpty else { return completion(failure) }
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

    private func result(of reports: [CopyReport?], among replicaCount: Int) -> StoreResult {
        var lacking: Int = 0
        for case .described(let entries, _, _, _)? in reports {
            if let page = entries.first(where: { $0.key == key }).flatMap({ GroupKeys.value(of: $0.object) }) {
                return .read(page)
            }
            lacking += 1
        }
        return lacking >= (isFromAll ? replicaCount : replicaCount / 2 + 1) ? .read(nil) : failure
    }
}
