import ClusterArchive
import StateMachines
import TableItems

/// The point of an archive with which a cluster's whole restore has begun. The cluster keeps the first claim for good.
///
/// An archive has no tombstones, so a repetition with a later point would leave the keys that were deleted in between.
package struct RestoreClaim: ArchiveRecord {
    /// The time of the point, which no other point has.
    package let time: UInt64
    /// Whether tables keep their time to live.
    package let keepsExpiry: Bool

    package init(time: UInt64, keepsExpiry: Bool) {
        self.time = time
        self.keepsExpiry = keepsExpiry
    }

    package init(fields: inout ByteBuffer) throws(DecodingFailure) {
        try self.init(time: fields.unpack(), keepsExpiry: fields.unpack())
    }

    package func encode(fields: inout ByteBuffer) { fields.pack(time, keepsExpiry) }
}
