import StateMachines
import Storage
import Synchronization

/// A disk in memory that distinguishes between written and durable bytes, and that fails on request. For tests, the
/// simulator, and nodes without a disk.
///
/// ``crash(using:)`` simulates a power failure: what was not synced is lost, or kept in part, block by block.
/// ``setFaults(_:)`` makes selected calls fail. The disk is deterministic: the same calls with the same generator give
/// the same disk.
public final class VirtualFileSystem: FileSystem {
    let state: Mutex<State>

    /// Creates an empty disk with this size in bytes.
    public init(capacity: Int = .max) {
        state = Mutex(State(capacity: capacity))
    }

    /// Opens a file.
    public func openFile(_ path: String) throws(StorageFailure) -> any StorageFile {
        let inode = try perform(.open, path) { (state: inout State, _) throws(StorageFailure) in
            if state.directories[path] != nil { throw .refused(.open, path, code: FileSystemFault.isDirectoryCode) }
            guard let inode = state.inode(at: path) else { throw .notFound(path) }
            state.inodes[inode]?.handles += 1
            return (inode, state.generation)
        }
        return VirtualFile(self, inode: inode.0, generation: inode.1, path: path)
    }

    /// Creates an empty file.
    public func createFile(_ path: String) throws(StorageFailure) -> any StorageFile {
        let inode = try perform(.create, path) { (state: inout State, _) throws(StorageFailure) in
            guard state.inode(at: path) == nil else { throw .alreadyExists(path) }
            let inode = state.makeInode()
            try state.change(path, [(path, inode)])
            return (inode, state.generation)
        }
        return VirtualFile(self, inode: inode.0, generation: inode.1, path: path)
    }

    /// Creates a directory, durably.
    public func createDirectory(_ path: String) throws(StorageFailure) {
        try perform(.createDirectory, path) { (state: inout State, _) throws(StorageFailure) in
            if state.directories[path] == nil {
                state.directories[path] = Directory()
            }
        }
    }

    /// Returns the names of the files in a directory, sorted.
    public func list(_ directory: String) throws(StorageFailure) -> [String] {
        try perform(.list, directory) { (state: inout State, _) throws(StorageFailure) in
            guard let found = state.directories[directory] else { throw .notFound(directory) }
            return found.current.keys.sorted()
        }
    }

    /// Renames a file, atomically.
    public func rename(_ path: String, to newPath: String) throws(StorageFailure) {
        try perform(.rename, path) { (state: inout State, _) throws(StorageFailure) in
            guard let inode = state.inode(at: path) else { throw .notFound(path) }
            if state.directories[newPath] != nil {
                throw .refused(.rename, path, code: FileSystemFault.isDirectoryCode)
            }
            try state.change(path, [(path, nil), (newPath, inode)])
        }
    }

    /// Gives a file a second name.
    public func link(_ path: String, to newPath: String) throws(StorageFailure) {
        try perform(.link, path) { (state: inout State, _) throws(StorageFailure) in
            guard let inode = state.inode(at: path) else { throw .notFound(path) }
            guard state.inode(at: newPath) == nil else { throw .alreadyExists(newPath) }
            try state.change(newPath, [(newPath, inode)])
        }
    }

    /// Removes a name.
    public func unlink(_ path: String) throws(StorageFailure) {
        try perform(.unlink, path) { (state: inout State, _) throws(StorageFailure) in
            guard let inode = state.inode(at: path) else { throw .notFound(path) }
            try state.change(path, [(path, nil)])
            state.collect(inode)
        }
    }

    /// Makes the names in a directory durable.
    public func syncDirectory(_ path: String) throws(StorageFailure) {
        try perform(.syncDirectory, path) { (state: inout State, fault) throws(StorageFailure) in
            guard var directory = state.directories[path] else { throw .notFound(path) }
            if case .ignoredSync = fault { return }
            let before = Set(directory.durable.values)
            directory.durable = directory.current
            directory.pending = []
            state.directories[path] = directory
            for inode in before.sorted() {
                state.collect(inode)
            }
        }
    }

    /// Acquires the lock of a directory.
    public func lock(_ directory: String) throws(StorageFailure) -> any DirectoryLock {
        let generation = try perform(.lock, directory) { (state: inout State, _) throws(StorageFailure) in
            guard state.directories[directory] != nil else { throw .notFound(directory) }
            guard state.locks.insert(directory).inserted else { throw .locked(directory) }
            return state.generation
        }
        return VirtualLock(self, directory: directory, generation: generation)
    }

    /// Returns the space on the disk.
    public func space(_ directory: String) throws(StorageFailure) -> DiskSpace {
        try perform(.space, directory) { (state: inout State, _) throws(StorageFailure) in
            DiskSpace(free: max(0, state.capacity - state.usedBytes), total: state.capacity)
        }
    }

    /// Counts a call, gets its fault, and performs it.
    func perform<Result: Sendable>(
        _ operation: FileSystemCall.Operation, _ path: String,
        _ body: (inout State, FileSystemFault?) throws(StorageFailure) -> Result
    ) throws(StorageFailure) -> Result {
        try state.withLock { (state: inout sending State) throws(StorageFailure) -> Result in
            let call = FileSystemCall(index: state.callCount, operation: operation, path: path)
            state.callCount += 1
            let fault = state.faults?(call)
            switch fault {
            case .error(let code):
                // Only one sync fails, because the kernel forgets what it could not write.
                if operation == .dataSync { state.forgetPending(path) }
                throw .refused(operation, path, code: code)
            case .full:
                throw .full
            case .partial, .ignoredSync, .misdirected, nil:
                return try body(&state, fault)
            }
        }
    }
}

// MARK: - Contents of the disk

extension VirtualFileSystem {
    struct Write: Sendable {
        var offset: Int
        var bytes: [UInt8]
    }

    struct Inode: Sendable {
        var current: [UInt8] = []
        var durable: [UInt8] = []
        /// The writes since the last sync.
        var pending: [Write] = []
        /// The writes before a failed sync. They can be read until a crash, and may or may not survive it.
        var forgotten: [Write] = []
        var unreadable: [Range<Int>] = []
        var handles = 0

        mutating func write(_ write: Write) {
            VirtualFileSystem.apply(write.bytes[...], at: write.offset, to: &current)
            pending.append(write)
        }

        /// Makes the writes since the last sync durable.
        mutating func sync() {
            for write in pending {
                VirtualFileSystem.apply(write.bytes[...], at: write.offset, to: &durable)
            }
            pending.removeAll()
        }
    }

    struct Directory: Sendable {
        var current: [String: Int] = [:]
        var durable: [String: Int] = [:]
        /// The changes since the last sync. Each is atomic, and may or may not survive a crash.
        var pending: [[(name: String, inode: Int?)]] = []

        mutating func forgetChanges() {
            current = durable
            pending = []
        }
    }

    struct State: Sendable {
        var capacity: Int
        var inodes: [Int: Inode] = [:]
        var directories: [String: Directory] = [:]
        var locks: Set<String> = []
        var nextInode = 1
        var usedBytes = 0
        /// The number of crashes and restarts. Files that were opened before the last one are closed.
        var generation = 0
        var callCount = 0
        var longestRead: Int = 0
        var faults: (@Sendable (FileSystemCall) -> FileSystemFault?)?
        var isCached = true

        init(capacity: Int) {
            self.capacity = capacity
        }

        func inode(at path: String) -> Int? {
            let (directory, name) = Self.split(path)
            return directories[directory]?.current[name]
        }

        mutating func makeInode() -> Int {
            defer { nextInode += 1 }
            inodes[nextInode] = Inode(handles: 1)
            return nextInode
        }

        /// Changes names in one directory, atomically.
        mutating func change(_ path: String, _ changes: [(path: String, inode: Int?)]) throws(StorageFailure) {
            let directory = Self.split(path).directory
            guard directories[directory] != nil else { throw .notFound(directory) }
            var replaced: [Int] = []
            for change in changes {
                guard Self.split(change.path).directory == directory else {
                    throw .unsupported("a rename between directories")
                }
                let name = Self.split(change.path).name
                if let old = directories[directory]?.current[name] { replaced.append(old) }
                directories[directory]?.current[name] = change.inode
            }
            directories[directory]?.pending.append(changes.map { (Self.split($0.path).name, $0.inode) })
            for inode in replaced {
                collect(inode)
            }
        }

        /// Deletes a file that has neither a name, nor one that a crash could bring back, and that is not open.
        mutating func collect(_ inode: Int) {
            guard let found = inodes[inode], found.handles == 0 else { return }
            let isNamed = directories.values.contains { directory in
                directory.current.values.contains(inode) || directory.durable.values.contains(inode)
                    || directory.pending.contains { $0.contains { $0.inode == inode } }
            }
            if !isNamed {
                usedBytes -= found.current.count
                inodes[inode] = nil
            }
        }

        /// Reduces the disk to what is durable, closes all files, and releases all locks.
        mutating func restart() {
            for number in inodes.keys.sorted() {
                guard var file = inodes.removeValue(forKey: number) else { continue }
                usedBytes += file.durable.count - file.current.count
                file.current = file.durable
                file.pending = []
                file.forgotten = []
                file.handles = 0
                inodes[number] = file
            }
            for path in directories.keys.sorted() {
                directories[path]?.forgetChanges()
            }
            for number in inodes.keys.sorted() {
                collect(number)
            }
            locks = []
            generation += 1
        }

        /// Simulates a failed sync: the pending writes stay in memory, and reach the disk only by chance.
        mutating func forgetPending(_ path: String) {
            guard let inode = inode(at: path) else { return }
            let pending = inodes[inode]?.pending ?? []
            inodes[inode]?.forgotten += pending
            inodes[inode]?.pending = []
        }

        static func split(_ path: String) -> (directory: String, name: String) {
            // Search the bytes: searching characters would take longer than everything else here.
            guard let slash = path.utf8.lastIndex(of: UInt8(ascii: "/")) else { return ("", path) }
            return (String(path[..<slash]), String(path[path.index(after: slash)...]))
        }
    }
}

/// The lock of a directory on a virtual disk.
private final class VirtualLock: DirectoryLock {
    private let disk: VirtualFileSystem
    private let directory: String
    private let generation: Int

    init(_ disk: VirtualFileSystem, directory: String, generation: Int) {
        self.disk = disk
        self.directory = directory
        self.generation = generation
    }

    deinit {
        disk.state.withLock { state in
            if state.generation == generation { state.locks.remove(directory) }
        }
    }
}
