import Glibc
import NodeControl
import PosixDisk
import Ring
import StateMachines
import Storage

/// The data directory of this process, with its lock. Its errors name the directory and say what to do. `NodeHome`
/// describes the contents.
struct DataDirectory {
    let path: String
    let fileSystem: any FileSystem
    /// Held while the node runs, so that a second process cannot use the directory.
    let lock: any DirectoryLock

    /// Locks the directory for this process, and creates it if it does not exist.
    init(path: String, fileSystem: any FileSystem) throws(StartFailure) {
        self.path = path
        self.fileSystem = fileSystem
        do throws(StorageFailure) {
            try fileSystem.createDirectory(path)
            lock = try fileSystem.lock(path)
        } catch .locked {
            throw .dataDirectory(
                "the data directory \(path) is in use by another node; stop that node (lslocks shows its process), or give this one its own --port and --data-dir"
            )
        } catch {
            throw Self.unusable(path, error)
        }
    }

    private static func unusable(_ path: String, _ error: StorageFailure) -> StartFailure {
        if case .unsupported(let reason) = error {
            return .dataDirectory("the data directory \(path) cannot be used: \(reason)")
        }
        let advice =
            error.code == EROFS || error.code == EACCES
            ? "" : "; make it writable, or choose another directory with --data-dir"
        return .dataDirectory("the data directory \(path) cannot be used: \(explain(error, in: path))\(advice)")
    }

    /// Returns the text of a failure, with the way out if the process may not write.
    static func explain(_ error: StorageFailure, in path: String) -> String {
        switch error.code {
        case EROFS: "\(error); mount it writable, or under systemd add ReadWritePaths=\(path) to the unit"
        case EACCES:
            "\(error); if the node has run as another user, such as root, give it the files again with "
                + "chown -R \(geteuid()) \(path), or choose another directory with --data-dir"
        default: "\(error)"
        }
    }

    /// Reads or writes a file of the directory.
    func using<Value>(_ body: () throws(StorageFailure) -> Value) throws(StartFailure) -> Value {
        do {
            return try body()
        } catch {
            throw .dataDirectory("the data directory \(path) cannot be used: \(Self.explain(error, in: path))")
        }
    }

    /// Returns what the directory contains, without changing it.
    func contents() throws(StartFailure) -> DirectoryContents {
        do throws(StorageFailure) {
            return try DirectoryContents.read(in: path, on: fileSystem)
        } catch {
            throw Self.unusable(path, error)
        }
    }

    /// Returns the membership that the node stored last.
    func membership() throws(StartFailure) -> Membership {
        do throws(StorageFailure) {
            return try MembershipFile(in: path, on: fileSystem).read() ?? Membership()
        } catch {
            throw Self.unusable(path, error)
        }
    }

    /// Returns whether another node has received the record of the last start.
    func wasPublished() throws(StartFailure) -> Bool {
        do throws(StorageFailure) {
            return try MembershipFile(in: path, on: fileSystem).wasPublished()
        } catch {
            throw Self.unusable(path, error)
        }
    }

    /// Opens the directory of an existing member, and updates the member's record.
    func open(_ updateRecord: (inout Member) -> Void) throws(StartFailure) -> NodeHome {
        // Stores from before 0.8 can be readable for all users.
        _ = chmod(path + "/store", 0o700)
        do throws(StorageFailure) {
            if let home = try NodeHome.open(
                in: path, on: fileSystem, bootID: UInt64.random(in: 0...UInt64.max), updateRecord)
            {
                return home
            }
        } catch {
            throw .dataDirectory("the data directory \(path) cannot be used: \(Self.explain(error, in: path))")
        }
        throw .dataDirectory("the node's files in \(path) were removed during the start")
    }

    /// Creates the files of a new member.
    func create(
        _ record: Member, joining membership: Membership, cluster: String, ring: RingConfiguration
    ) throws(StartFailure) -> NodeHome {
        do throws(StorageFailure) {
            return try NodeHome.create(
                record, joining: membership, cluster: cluster, ring: ring, in: path, on: fileSystem)
        } catch {
            throw .dataDirectory("the data directory \(path) cannot be written: \(Self.explain(error, in: path))")
        }
    }
}
