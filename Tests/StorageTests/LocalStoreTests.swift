import StateMachines
import Storage
import Testing
import VirtualDisk

@Suite struct LocalStoreTests {
    private func open(_ disk: VirtualFileSystem) throws -> LocalStore {
        var configuration = LogEngine.Configuration()
        configuration.reservedByteCount = 64 << 10
        configuration.preallocationByteCount = 4 << 10
        return LocalStore(engine: try LogEngine(disk, directory: "map", configuration: configuration))
    }

    @Test func `writes survive the end of the process`() throws {
        let disk = VirtualFileSystem()
        var store = try open(disk)
        for key in ["", "cart", "gone"] { try store.put("old", for: key) }
        try store.put("milk", for: "cart")
        for key in ["gone", "never"] { try store.delete(key) }
        disk.endProcess()
        store = try open(disk)
        let found = try ["", "cart", "gone"].map { try store.get($0).map(String.init(buffer:)) }
        #expect(found == ["old", "milk", nil])
    }

    @Test func `overwrites never fill the disk, and deletes empty a full one`() throws {
        let store = try open(VirtualFileSystem(capacity: 512 << 10))
        let value = ByteBuffer(repeating: 1, count: 2000)
        for number in 0..<2000 { try store.put(value, for: "\(number % 50)") }
        var count = 50
        #expect(throws: StorageFailure.full) {
            while count < 1000 {
                try store.put(value, for: "\(count)")
                count += 1
            }
        }
        for number in 0..<count { try store.delete("\(number)") }
        for number in 0..<100 { try store.put(value, for: "new \(number)") }
        #expect(try store.get("new 99") == value && store.get("0") == nil)
    }

    @Test func `after a loss, only what was written since is served, until the loss is given up`() throws {
        let store = try open(VirtualFileSystem())
        try store.put("old", for: "before")
        try store.engine.assumeLoss()
        try store.put("new", for: "after")
        for key in ["before", "absent"] { #expect(throws: StorageFailure.damaged) { try store.get(key) } }
        #expect(try store.get("after") == ByteBuffer(string: "new"))
        try store.engine.forgetLoss()
        #expect(try store.get("before") == ByteBuffer(string: "old") && store.get("absent") == nil)
    }
}
