import Storage

/// The reason why the directory of a backup cannot be used.
package enum BackupFailure: Error, Equatable, Sendable {
    /// The directory does not exist, or no backup into it has finished.
    case noBackup
    /// The manifest does not match its checksum.
    case damagedManifest
    /// A later release wrote the manifest.
    case laterFormat
    /// The directory has a backup of something else, which this phrase names.
    case otherBackup(of: String)
    /// A file with this name was read back with other bytes than were written or checked.
    case misread(String)
    /// The disk of the backup failed.
    case storage(StorageFailure)
}

extension BackupFailure: CustomStringConvertible {
    /// A sentence that says what is wrong, and what to do.
    package var description: String {
        switch self {
        case .noBackup: "the directory has no finished backup. Check the path, or run toystore backup again"
        case .damagedManifest:
            "the file “manifest” is damaged. Use another backup, or remove the file and run toystore backup again"
        case .laterFormat: "a later release of toystore has written the backup. Use that release"
        case .otherBackup(let subject):
            "the directory has a backup of \(subject), which would be lost. Choose another directory"
        case .misread(let name): "the disk returns wrong bytes for \(name). Check it, or use another one"
        case .storage(.full): "the disk of the backup is full. Free space, and run the command again"
        case .storage(.locked): "another backup or restore uses the directory. Wait until it has ended"
        case .storage(let failure): "\(failure)"
        }
    }

    /// Runs `body`, and converts its failure.
    static func converting<Value>(_ body: () throws(StorageFailure) -> Value) throws(BackupFailure) -> Value {
        do {
            return try body()
        } catch {
            throw .storage(error)
        }
    }
}
