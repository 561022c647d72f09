import ClusterArchive
import Hashing
import StateMachines
import TableEngine
import TableItems

extension ArchivedPart {
    /// Returns the definition with which a restore creates the table, perhaps under another name.
    package func table(named newName: String? = nil, keepsExpiry: Bool = true) throws(ArchiveFailure) -> Table {
        guard let archived = try? Table(packed: definition).definition else {
            throw ArchiveFailure(.invalid, "this release cannot read the definition of \(title): use a later one")
        }
        let old = archived.schema
        var schema = TableSchema(name: newName ?? old.name, key: old.key, indexes: old.indexes)
        schema.expiry = keepsExpiry ? old.expiry : nil
        return Table(schema, settings: archived.settings)
    }
}

extension ArchiveLabel {
    /// Returns the source of the drafts that have a part at a point.
    package func source(of part: PartID, at point: PointManifest) -> UInt64 {
        Checksum.of(part.packed, seed: id) &+ point.file.checksum
    }
}
