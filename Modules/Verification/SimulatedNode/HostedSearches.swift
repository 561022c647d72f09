import Hashing
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import RowGroups
import StateMachines

/// Carries out each ``PageSearch`` of a ``SingleThreadedNode``.
final class HostedSearches {
    private struct Pending {
        let search: PageSearch
        let replicaCount: Int
        let askedCount: Int
        var reports: [CopyReport?] = []
    }

    /// By the number of the call. Never iterated.
    private var pending: [UInt64: Pending] = [:]
    private unowned let node: SingleThreadedNode

    init(in node: SingleThreadedNode) {
        self.node = node
    }

    func begin(_ search: PageSearch, for call: UInt64, at now: Instant, into effects: inout Effects<NodeEffect>) {
        let ring = node.view.ring
        let token = ring.tokenSpace.token(of: search.key)
        let reachable = node.view.runners(forHead: search.key)
        guard !reachable.isEmpty else { return end(call, with: search.result(of: [], among: .max)) }
        let replicaCount = ring.replicas(of: ring.partition(of: token)).indices.count
        pending[call] = Pending(search: search, replicaCount: replicaCount, askedCount: reachable.count)
        let query = CopyQuery.describe(token: token.value)
        for peer in reachable where peer != node.id {
            node.ask(
                .handoff(.inspect(query, epoch: ring.epoch)), of: peer, for: .report(call), at: now, into: &effects)
        }
        guard reachable.contains(node.id) else { return }
        let answer = StorageTask.inspect(query).read(from: node.reader, ring: ring.configuration)
        if case .inspected(let report) = answer { add(report, to: call) } else { add(nil, to: call) }
    }

    func add(_ report: CopyReport?, to call: UInt64) {
        pending[call]?.reports.append(report)
        guard let own = pending[call], own.reports.count == own.askedCount else { return }
        end(call, with: own.search.result(of: own.reports, among: own.replicaCount))
    }

    private func end(_ call: UInt64, with result: StoreResult) {
        pending[call] = nil
        node.groups?.post(.stored(result, call: call))
    }
}
