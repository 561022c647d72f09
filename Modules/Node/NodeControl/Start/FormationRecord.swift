import StateMachines
import Storage

/// The promise of a new node during a formation (``ClusterFormation``), as a file in its data directory.
///
/// The node writes the record before it sends the promise to others. The promise is valid until the node is a member,
/// or the data directory is deleted.
package struct FormationRecord: Hashable, Sendable {
    /// The node's ID.
    package let node: NodeID
    /// The node that it has promised to follow as the leader; itself while it is a candidate.
    package var promise: NewNode?
    /// The ID of the new cluster if this node is the leader; otherwise 0.
    package var clusterID: UInt64

    /// The name of the file. Release 0.1 has the same, and an upgraded node must still find its promise.
    private static let fileName = "birth"

    /// Creates a record, by default that of a node without a promise.
    package init(node: NodeID, promise: NewNode? = nil, clusterID: UInt64 = 0) {
        self.node = node
        self.promise = promise
        self.clusterID = clusterID
    }

    /// Reads the record from a data directory. Returns `nil` if there is none, and throws if it cannot be read, because
    /// the node must not forget its promise.
    package static func read(in directory: String, on fileSystem: any FileSystem) throws(StorageFailure)
        -> FormationRecord?
    {
        guard var bytes = try file(in: directory, on: fileSystem).read() else { return nil }
        do throws(DecodingFailure) {
            var record = FormationRecord(node: try bytes.decodeNodeID("node id"))
            if try bytes.decodeInteger(as: UInt8.self, "whether there is a promise") != 0 {
                record.promise = try NewNode(decoding: &bytes)
            }
            record.clusterID = try bytes.decodeInteger("cluster ID")
            try bytes.decodeEnd("formation record")
            return record
        } catch {
            throw .unsupported("\(directory)/\(fileName) cannot be read: \(error)")
        }
    }

    /// Replaces the record in a data directory. It is on disk when this method returns.
    package func write(in directory: String, on fileSystem: any FileSystem) throws(StorageFailure) {
        var bytes = ByteBuffer()
        bytes.writeNodeID(node)
        bytes.writeInteger(UInt8(promise == nil ? 0 : 1))
        promise?.encode(into: &bytes)
        bytes.writeInteger(clusterID)
        try Self.file(in: directory, on: fileSystem).replace(with: bytes)
    }

    /// Deletes the record. Call this when the node is a member.
    package static func remove(in directory: String, on fileSystem: any FileSystem) throws(StorageFailure) {
        do {
            try fileSystem.unlink("\(directory)/\(fileName)")
        } catch .notFound {
            // Only nodes that were started with `--expect` have one.
        }
    }

    private static func file(in directory: String, on fileSystem: any FileSystem) -> CheckedFile {
        CheckedFile(path: "\(directory)/\(fileName)", directory: directory, fileSystem: fileSystem)
    }
}
