import AccessControl
import ArchivePlaces
import ClusterArchive
import Coordinator
import GroupSnapshots
import KeyQueries
import NodeControl
import NodeGate
import NodeRequests
import NodeSecurity
import Ring
import RowGroups
import StateMachines
import Synchronization

/// Connects an `Archiver` to this node. Its requests do not pass the gate, so they neither wait in the clients' queue
/// nor count as theirs.
final class LocalArchiverPort: ArchiverPort {
    private let node: LocalNodeService
    private let security: NodeGuard?
    private let loop: JobLoop
    private let observer: ArchiverObserver

    init(to node: LocalNodeService, security: NodeGuard?, on loop: JobLoop, observer: ArchiverObserver) {
        self.node = node
        self.security = security
        self.loop = loop
        self.observer = observer
    }

    var ownerCount: Int {
        node.control.publishedView.withLock { $0.ring.replicas(of: PartitionID(index: 0)).ownerCount }
    }

    var tokens: ByteBuffer? { security.map { StoredAccess($0.ledger.withoutPlaintext).encoded } }

    var condition: ClusterCondition { node.control.publishedView.withLock { ClusterCondition(of: $0.ring) } }

    func perform(_ request: GroupRequest, on group: ByteBuffer, then next: @escaping (GroupOutcome) -> Void) {
        _ = node.groups.perform(request, on: group, completion: loop.callback(next))
    }

    func perform(_ query: KeyQuery, then next: @escaping (QueryAnswer) -> Void) {
        _ = node.begin(
            query, reading: { [node] in node.perform(.get($0), via: .groups, completion: $1) },
            completion: loop.callback(next))
    }

    func observe(_ event: ArchiverEvent) { observer.note(event, at: loop.now) }
}
