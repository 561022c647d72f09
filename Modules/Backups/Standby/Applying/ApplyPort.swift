import Causality
import ClusterBackup
import GroupSnapshots
import KeyQueries
import Ring
import RowGroups
import StateMachines
import TableEngine

/// The port from an ``ApplyDesk`` to its node, behind the gate.
package protocol ApplyPort: GroupPort {
    /// The ring and the generation of the node's latest view.
    var ring: HashRing { get }
    var generation: ReapGeneration { get }
    /// The names of the groups of the databases, by their numbers.
    var databases: [ByteBuffer] { get }
    var valueByteLimit: Int { get }
    /// The same object for all desks of a running node.
    var pendingMerges: PendingMerges { get }

    /// Begins to move the cluster to a later role.
    func advance(to role: ClusterRole)
    func perform(_ request: TableRequest, then next: @escaping (TableOutcome) -> Void)
    func countKeys(inDatabase number: Int, then next: @escaping (Result<Int, GroupFailure>) -> Void)
    func list(_ request: RangeRequest, then next: @escaping (QueryAnswer) -> Void)
    func merge(_ request: BackupRequest, then next: @escaping (BackupResponse) -> Void)
}
