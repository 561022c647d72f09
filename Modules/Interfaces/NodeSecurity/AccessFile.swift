import AccessControl
import StateMachines
import Storage

/// The file `access` of a data directory or a backup.
package struct AccessFile: Sendable {
    private let path: String
    private let fileSystem: any FileSystem
    private let file: CheckedFile

    package init(in directory: String, on fileSystem: any FileSystem) {
        path = directory + "/" + StoredAccess.fileName
        self.fileSystem = fileSystem
        file = CheckedFile(path: path, directory: directory, fileSystem: fileSystem)
    }

    /// Returns the content, or `nil` if there is no such file.
    package func read() throws(StorageFailure) -> StoredAccess? {
        guard var bytes = try file.read() else { return nil }
        do {
            return try StoredAccess(decoding: &bytes)
        } catch {
            throw .unsupported("\(path) is of a later release, or damaged: \(error)")
        }
    }

    package func replace(with content: StoredAccess) throws(StorageFailure) {
        try file.replace(with: content.encoded)
    }

    /// Removes the file, if there is one.
    package func remove() throws(StorageFailure) {
        do {
            try fileSystem.unlink(path)
        } catch .notFound {
            return
        }
    }
}
