import Causality
import ClusterBackup
import ClusterClient
import CommandSupport
import Coordinator
import Ring
import StateMachines

/// The record that a restore has left of a table in a cluster of release 0.5, where a deleted table leaves no trace.
///
/// It is the tombstone of a key, by which a later restore knows not to revive the table. Once the cluster has reaped
/// that, every restore needs `--revive` anyway.
enum RestoredTablesV05 {
    /// Returns the tables that have a tombstone. This comes first, because they may be reaped during the restore.
    static func names(among files: [TableFile], through links: MemberLinks) async throws -> Set<String> {
        var names: Set<String> = []
        for file in files
        where try await !links.contact.get(tombstone(of: file.table, in: links)).context.context.isEmpty {
            names.insert(file.table)
        }
        return names
    }

    /// It has the cluster's ID, because a backup takes tombstones along to other clusters.
    private static func tombstone(of table: String, in links: MemberLinks) -> ByteBuffer {
        ByteBuffer(string: "toystore/restored-tables/\(links.cluster.configuration.clusterID)/\(table)")
    }
}
