import StateMachines
import Storage

/// The file with a ``ForeignClaim`` that outlasts a restart. Most data directories never have one.
///
///     the member's ID 16 · the length of its name, a varint · the name
package struct ClaimFile: Sendable {
    private let file: CheckedFile
    private let path: String
    private let fileSystem: any FileSystem

    package init(in directory: String, on fileSystem: any FileSystem) {
        (path, self.fileSystem) = (directory + "/claim", fileSystem)
        file = CheckedFile(path: path, directory: directory, fileSystem: fileSystem)
    }

    /// Returns the stored claim, which is empty if there is no file.
    package func read() throws(StorageFailure) -> ForeignClaim {
        guard var bytes = try file.read() else { return ForeignClaim() }
        do throws(DecodingFailure) {
            let member: ForeignClaim.Expected = ForeignClaim.Expected(
                id: try bytes.decodeNodeID("member"), name: try bytes.decodePrefixedString(limit: 1024, "name"))
            try bytes.decodeEnd("claim")
            return ForeignClaim(lasting: member)
        } catch {
            throw .unsupported("\(path) cannot be read: \(error)")
        }
    }

    package func replace(with member: ForeignClaim.Expected) throws(StorageFailure) {
        var bytes: ByteBuffer = ByteBuffer()
        bytes.writeNodeID(member.id)
        bytes.writePrefixed(member.name)
        try file.replace(with: bytes)
    }

    package func remove() throws(StorageFailure) {
        do {
            try fileSystem.unlink(path)
        } catch .notFound {
            // The node was not claimed.
        }
    }
}
