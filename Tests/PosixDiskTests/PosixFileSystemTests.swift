import Glibc
import PosixDisk
import StateMachines
import Storage
import Testing

@Suite("The Linux file system")
struct PosixFileSystemTests {
    /// Runs a test with a new directory.
    static func withDirectory(_ body: (PosixFileSystem, String) throws -> Void) throws {
        var template = Array("/tmp/toystore-disk-XXXXXX".utf8CString)
        let made = try #require(mkdtemp(&template))
        let path = String(cString: made)
        let disk = PosixFileSystem()
        defer {
            for name in (try? disk.list(path)) ?? [] {
                try? disk.unlink(path + "/" + name)
            }
            rmdir(path)
        }
        try body(disk, path)
    }

    @Test("bytes written in many pieces are read back, from the disk and from the cache")
    func pieces() throws {
        try Self.withDirectory { disk, path in
            let file = try disk.createFile(path + "/file")
            try file.preallocate(3_000_000)
            #expect(try file.byteCount() == 3_000_000)
            let pieces = (0..<2500).map { ByteBuffer(repeating: UInt8($0 % 251), count: $0 % 7 + 1) }
            let whole = ByteBuffer(bytes: pieces.flatMap { Array($0.readableBytesView) })
            try file.write(pieces, at: 1000)
            try file.dataSync()
            #expect(try file.read(whole.readableBytes, at: 1000) == whole)
            let cached = try file.readIfCached(whole.readableBytes, at: 1000)
            #expect(cached == nil || cached == whole)
            file.evict(3_000_000, at: 0)
            #expect(try file.read(whole.readableBytes, at: 1000) == whole)
            #expect(try file.read(100, at: 2_999_990) == ByteBuffer(repeating: 0, count: 10))
            #expect(try file.read(100, at: 5_000_000).readableBytes == 0)
        }
    }

    @Test("create, rename over a file, link, unlink and list behave as the engine needs")
    func names() throws {
        try Self.withDirectory { disk, path in
            let file = try disk.createFile(path + "/one")
            try file.write([ByteBuffer(string: "one")], at: 0)
            #expect(throws: StorageFailure.alreadyExists(path + "/one")) { try disk.createFile(path + "/one") }
            #expect(throws: StorageFailure.notFound(path + "/none")) { try disk.openFile(path + "/none") }
            try disk.link(path + "/one", to: path + "/two")
            #expect(throws: StorageFailure.alreadyExists(path + "/two")) {
                try disk.link(path + "/one", to: path + "/two")
            }
            _ = try disk.createFile(path + "/three")
            try disk.rename(path + "/one", to: path + "/three")
            #expect(try disk.list(path) == ["three", "two"])
            try disk.unlink(path + "/two")
            #expect(try file.read(3, at: 0) == ByteBuffer(string: "one"))
            try disk.syncDirectory(path)
            let space = try disk.space(path)
            #expect(space.free > 0 && space.free <= space.total)
        }
    }

    @Test("a directory has one lock, which is released with its owner")
    func lock() throws {
        try Self.withDirectory { disk, path in
            var lock: (any DirectoryLock)? = try disk.lock(path)
            #expect(throws: StorageFailure.locked(path)) { try disk.lock(path) }
            #expect(lock != nil)
            lock = nil
            _ = try disk.lock(path)
        }
    }

    @Test("the lock is also on a regular file, which is all that another host sees on NFS")
    func fileLock() throws {
        try Self.withDirectory { disk, path in
            var lock: (any DirectoryLock)? = try disk.lock(path)
            var other = open(path + "/.lock", O_RDWR)
            #expect(other >= 0 && flock(other, LOCK_EX | LOCK_NB) != 0)
            #expect(try disk.list(path).isEmpty && lock != nil)
            close(other)
            lock = nil
            #expect(access(path + "/.lock", F_OK) != 0)

            other = open(path + "/.lock", O_RDWR | O_CREAT, 0o600)
            #expect(flock(other, LOCK_EX | LOCK_NB) == 0)
            #expect(throws: StorageFailure.locked(path)) { try disk.lock(path) }
            #expect(throws: StorageFailure.locked(path)) { try PosixFileSystem(opensReadOnly: true).lock(path) }
            close(other)
            _ = try disk.lock(path)
        }
    }
}
