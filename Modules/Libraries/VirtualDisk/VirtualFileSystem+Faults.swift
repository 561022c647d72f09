import StateMachines
import Storage
import Synchronization

/// One call to a virtual disk, which the source of faults gets.
public struct FileSystemCall: Hashable, Sendable {
    /// The kinds of calls.
    public enum Operation: String, CaseIterable, Sendable {
        case open, create, createDirectory, list, rename, link, unlink, syncDirectory, lock, space
        case byteCount, preallocate, write, read, readIfCached, dataSync
    }

    /// The number of calls before this one.
    public let index: Int
    /// The kind of call.
    public let operation: Operation
    /// The file or directory that it is about.
    public let path: String
}

/// A fault that is injected into a call.
public enum FileSystemFault: Hashable, Sendable {
    /// The call fails with this error number and does nothing. If it is a sync, the unsynced writes are forgotten: a
    /// later sync does not write them to disk.
    case error(code: Int32)
    /// The call fails because the disk is full.
    case full
    /// A write fails after this number of bytes.
    case partial(Int)
    /// A sync reports success and does nothing.
    case ignoredSync
    /// A write goes to an offset that differs by this number of bytes.
    case misdirected(by: Int)

    /// The error number of an input/output error on Linux (EIO).
    public static let inputOutputCode: Int32 = 5
    /// The error number for a directory in place of a file (EISDIR).
    static let isDirectoryCode: Int32 = 21
}

extension StorageFailure {
    /// Creates the failure of a call to a virtual disk, in the form that a real one has.
    static func refused(
        _ operation: FileSystemCall.Operation, _ path: String, code: Int32 = FileSystemFault.inputOutputCode
    ) -> StorageFailure {
        .inputOutput(code: code, "cannot \(operation.rawValue) \(path): error \(code) of a virtual disk")
    }
}

extension VirtualFileSystem {
    /// Calls `source` for each call to find out whether and how it fails; `nil` ends that. `source` must not call the
    /// disk itself.
    public func setFaults(_ source: (@Sendable (FileSystemCall) -> FileSystemFault?)?) {
        state.withLock { $0.faults = source }
    }

    /// The number of calls so far.
    public var callCount: Int { state.withLock { $0.callCount } }

    /// The most bytes that one read has asked for.
    package var longestRead: Int { state.withLock { $0.longestRead } }

    /// The size of all files that have a name or are open, in bytes.
    public var usedBytes: Int { state.withLock { $0.usedBytes } }

    /// Changes the size of the disk.
    public func setCapacity(_ capacity: Int) {
        state.withLock { $0.capacity = capacity }
    }

    /// Sets whether reads find everything in memory (the default), or nothing.
    public func setCached(_ isCached: Bool) {
        state.withLock { $0.isCached = isCached }
    }

    /// Returns the content of a file as a reader sees it now, or `nil` if there is no such file.
    public func contents(of path: String) -> ByteBuffer? {
        state.withLock { state in
            state.inode(at: path).flatMap { state.inodes[$0] }.map { ByteBuffer(bytes: $0.current) }
        }
    }

    /// Corrupts a byte of a file: flips the bits of `mask`, in memory and on disk. Returns whether the byte exists.
    @discardableResult
    public func flipBits(_ mask: UInt8, in path: String, at offset: Int) -> Bool {
        state.withLock { state in
            guard let inode = state.inode(at: path), var file = state.inodes.removeValue(forKey: inode) else {
                return false
            }
            defer { state.inodes[inode] = file }
            guard offset >= 0, offset < file.current.count else { return false }
            file.current[offset] ^= mask
            if offset < file.durable.count { file.durable[offset] ^= mask }
            return true
        }
    }

    /// Replaces the content of a file, in memory and on disk. Readers that have it open see the new content.
    public func overwrite(_ path: String, with bytes: ByteBuffer) {
        state.withLock { state in
            guard let inode = state.inode(at: path), var file = state.inodes.removeValue(forKey: inode) else { return }
            state.usedBytes += bytes.readableBytes - file.current.count
            file.current = Array(bytes.readableBytesView)
            file.durable = file.current
            file.pending = []
            file.forgotten = []
            state.inodes[inode] = file
        }
    }

    /// Makes every read of this range fail, until the file is deleted.
    public func setUnreadable(_ range: Range<Int>, in path: String) {
        state.withLock { state in
            guard let inode = state.inode(at: path) else { return }
            state.inodes[inode]?.unreadable.append(range)
        }
    }

    /// Makes all ranges of a file readable again.
    package func setReadable(_ path: String) {
        state.withLock { state in
            guard let inode = state.inode(at: path) else { return }
            state.inodes[inode]?.unreadable = []
        }
    }

    /// Simulates a power failure. Each unsynced write is kept, lost, kept in some of its blocks of 512 bytes, or torn
    /// within a block. Each unsynced change of a name is kept or lost. All open files are closed, and all locks
    /// released.
    public func crash(using generator: inout SeededGenerator) {
        state.withLock { state in
            for inode in state.inodes.keys.sorted() {
                guard var file = state.inodes.removeValue(forKey: inode) else { continue }
                for write in file.forgotten + file.pending {
                    Self.applyInPart(write, to: &file.durable, using: &generator)
                }
                state.inodes[inode] = file
            }
            for path in state.directories.keys.sorted() {
                guard var directory = state.directories[path] else { continue }
                for changes in directory.pending where generator.chance(1, in: 2) {
                    for change in changes {
                        directory.durable[change.name] = change.inode
                    }
                }
                state.directories[path] = directory
            }
            state.restart()
        }
    }

    /// Returns another disk with what is durable on this one: a backup, or the disk of a clone.
    public func image() -> VirtualFileSystem {
        let copy = state.withLock { state in
            var copy = state
            copy.faults = nil
            return copy
        }
        let disk = VirtualFileSystem(capacity: copy.capacity)
        disk.state.withLock { state in
            state = copy
            state.restart()
        }
        return disk
    }

    /// Closes all files and releases all locks, as the end of a process does. Nothing that was written is lost.
    public func endProcess() {
        state.withLock { state in
            for inode in state.inodes.keys.sorted() {
                state.inodes[inode]?.handles = 0
                state.collect(inode)
            }
            state.locks = []
            state.generation += 1
        }
    }

    private static func applyInPart(_ write: Write, to bytes: inout [UInt8], using generator: inout SeededGenerator) {
        let blockByteCount = 512
        let mode = generator.below(4)
        var start = 0
        while start < write.bytes.count {
            // The blocks are those of the disk: the first one may be shorter.
            let room = blockByteCount - (write.offset + start) % blockByteCount
            var block = write.bytes[start..<min(write.bytes.count, start + room)]
            start = block.endIndex
            switch mode {
            case 0: continue
            case 1: break
            default:
                guard generator.chance(1, in: 2) else { continue }
                if mode == 3, generator.chance(1, in: 4) {
                    block = block.prefix(Int(generator.below(UInt64(block.count))))
                }
            }
            apply(block, at: write.offset + block.startIndex, to: &bytes)
        }
    }

    static func apply(_ bytes: ArraySlice<UInt8>, at offset: Int, to file: inout [UInt8]) {
        guard !bytes.isEmpty else { return }
        if file.count < offset + bytes.count {
            file.append(contentsOf: [UInt8](repeating: 0, count: offset + bytes.count - file.count))
        }
        file.withUnsafeMutableBytes { file in
            bytes.withUnsafeBytes { file[offset..<offset + bytes.count].copyBytes(from: $0) }
        }
    }
}
