import Ring
import StateMachines
import Storage

/// The file with the membership, which also stores whether any peer has received the node's own record.
///
///     published u8 | membership
///
/// Each start puts a random boot ID into the node's own record (``Ring/Member/bootID``), so that two nodes that run on
/// copies of one disk publish different records. Peers notice this if both records have the same version. Therefore a
/// start only increases the version if a peer has received the last record. Otherwise a restored backup could overtake
/// its peers' version by failing to start a few times. ``Ring/Member/bootIDs`` has the boot IDs of all starts with the
/// same version.
///
/// Change the file from one thread at a time.
package struct MembershipFile: Sendable {
    private let file: CheckedFile

    /// Creates a reference to the file in a data directory.
    package init(in directory: String, on fileSystem: any FileSystem) {
        file = CheckedFile(path: directory + "/membership", directory: directory, fileSystem: fileSystem)
    }

    /// Updates the record of `node` for a new start, stores the membership, and returns it. Returns `nil` if there is
    /// no file.
    ///
    /// If the disk is full, the node keeps the record of its last start, provided that its addresses are the same. A
    /// new record that is not on disk would look like that of another node at the next start.
    ///
    /// - Parameters:
    ///   - bootID: The boot ID of this start (``Ring/Member/bootID``).
    ///   - describe: Updates other fields of the record.
    package func restart(
        _ node: NodeID, bootID: UInt64, _ describe: (inout Member) -> Void = { _ in }
    ) throws(StorageFailure) -> Membership? {
        guard let content = try content() else { return nil }
        let before = content.membership
        var membership = before
        guard membership.restart(node, bootID: bootID, wasPublished: content.wasPublished, describe) else {
            throw .unsupported("the membership file has no record of this node")
        }
        do throws(StorageFailure) {
            try replace(with: membership, isPublished: false)
        } catch {
            guard error == .full, let old = before[node], let new = membership[node],
                (old.host, old.port, old.httpPort, old.respPort) == (new.host, new.port, new.httpPort, new.respPort)
            else { throw error }
            return before
        }
        return membership
    }

    /// Returns the stored membership, or `nil` if there is no file.
    package func read() throws(StorageFailure) -> Membership? {
        try content()?.membership
    }

    /// Returns whether a peer has received the node's own record of the last start. Returns `false` if there is no
    /// file.
    package func wasPublished() throws(StorageFailure) -> Bool {
        try content()?.wasPublished ?? false
    }

    private func content() throws(StorageFailure) -> (wasPublished: Bool, membership: Membership)? {
        guard var bytes = try file.read() else { return nil }
        do throws(DecodingFailure) {
            let wasPublished = try bytes.decodeInteger(as: UInt8.self, "whether the record was published") != 0
            let membership = try Membership(decoding: &bytes)
            try bytes.decodeEnd("membership")
            return (wasPublished, membership)
        } catch {
            throw .unsupported("the membership file cannot be decoded: \(error)")
        }
    }

    /// Stores a membership, and whether a peer has received the node's own record of this start.
    package func replace(with membership: Membership, isPublished: Bool) throws(StorageFailure) {
        var bytes = ByteBuffer()
        bytes.writeInteger(isPublished ? 1 : 0, as: UInt8.self)
        membership.encode(into: &bytes)
        try file.replace(with: bytes)
    }
}
