import Glibc
import PosixDisk
import StateMachines
import Storage
import Testing

@Suite(.timeLimit(.minutes(2))) struct LocalFolderTests {
    /// Runs a test in a new current directory, so only in a process of its own.
    private static func inNewDirectory(_ body: () async throws -> Void) async throws {
        var template = Array("/tmp/toystore-disk-XXXXXX".utf8CString)
        let path = String(cString: try #require(mkdtemp(&template)))
        func remove(_ folder: String) {
            for name in (try? PosixFileSystem().list(folder)) ?? [] { unlink(folder + "/" + name) }
            rmdir(folder)
        }
        defer { for folder in ["/a/data", "/a/moved", "/b/data", "/a", "/b", ""] { remove(path + folder) } }
        try #require(chdir(path) == 0 && mkdir("a", 0o700) == 0 && mkdir("b", 0o700) == 0)
        try await body()
    }

    @Test func `a store stays with its folder after a change of directory, and after a move`() async {
        await #expect(processExitsWith: .success) {
            try await LocalFolderTests.inNewDirectory {
                let other = try LocalStore(folder: "b/data")
                try other.put("theirs", for: "cart")
                try other.close()

                try #require(chdir("a") == 0)
                var configuration = LogEngine.Configuration()
                (configuration.segmentByteCount, configuration.openSegmentLimit) = (4 << 10, 2)
                let store = try LocalStore(on: PosixFileSystem(), folder: "data/", configuration: configuration)
                try #require(rename("data", "moved") == 0 && chdir("../b") == 0)
                let value = ByteBuffer(repeating: 1, count: 2000)
                for number in 0..<20 { try store.put(value, for: "\(number)") }
                try #require(try store.entries().map(\.value) == Array(repeating: value, count: 20))
                try store.close()

                try #require(try LocalStore(folder: "data").entries().map { String(buffer: $0.value) } == ["theirs"])
                try #require(try LocalStore(folder: "../a/moved").entries().count == 20)
            }
        }
    }

    @Test func `a lock's path does not cover a longer name, and leaves a user's file`() throws {
        try PosixFileSystemTests.withDirectory { disk, path in
            try disk.createDirectory(path + "/data")
            defer { _ = (unlink(path + "/data/.lock"), rmdir(path + "/data")) }
            try disk.createFile(path + "/data/.lock").write([ByteBuffer(string: "mine")], at: 0)
            do {
                let lock = try disk.lock(path + "/data")
                _ = try disk.createFile(path + "/data2")
                #expect(try withExtendedLifetime(lock) { try disk.list(path) } == ["data2"])
            }
            #expect(access(path + "/data/.lock", F_OK) == 0)
        }
    }

    @Test func `tasks write, read and list through the async store`() async {
        await #expect(processExitsWith: .success) {
            try await LocalFolderTests.inNewDirectory {
                var store = try await AsyncLocalStore(folder: "a/data")
                try await withThrowingDiscardingTaskGroup { [store] group in
                    for number in 0..<500 {
                        group.addTask {
                            try await store.put("\(number)", for: "key \(number)")
                            try #require(try await store.get("key \(number)") == ByteBuffer(string: "\(number)"))
                            if number >= 20 { try await store.delete("key \(number)") }
                        }
                    }
                }
                try await store.close()
                store = try await AsyncLocalStore(folder: "a/data")
                try #require(try await store.entries(prefix: "key 1").count == 11)
                try #require(try await store.get("key 20") == nil)
            }
        }
    }

    @Test func `a cancelled task still writes, lists and closes`() async {
        await #expect(processExitsWith: .success) {
            try await LocalFolderTests.inNewDirectory {
                try await Task {
                    withUnsafeCurrentTask { $0?.cancel() }
                    let store = try await AsyncLocalStore(folder: "a/data")
                    try await store.put("milk", for: "cart")
                    try #require(try await store.entries().count == 1)
                    try await store.close()
                }.value
                try #require(try LocalStore(folder: "a/data").get("cart") == ByteBuffer(string: "milk"))
            }
        }
    }
}
