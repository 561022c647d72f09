import StateMachines
import Testing
import VirtualDisk

@testable import Storage

@Suite struct LocalStoreTests {
    private func open(_ disk: any FileSystem) throws -> LocalStore {
        var configuration = LogEngine.Configuration()
        configuration.reservedByteCount = 64 << 10
        configuration.preallocationByteCount = 4 << 10
        return try LocalStore(on: disk, folder: "map", configuration: configuration)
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
        #expect(throws: StorageFailure.damaged) { try store.entries(prefix: "after") }
        try store.engine.forgetLoss()
        #expect(try store.get("before") == ByteBuffer(string: "old") && store.get("absent") == nil)
    }

    @Test(arguments: UInt64(1)...4) func `batches that share a sync and listings agree with a dictionary`(seed: UInt64)
        throws
    {
        var generator = SeededGenerator(seed: seed)
        let disk = VirtualFileSystem()
        var store = try open(disk)
        var oracle: [[UInt8]: UInt64] = [:]
        func someKey() -> [UInt8] { (0..<generator.below(4)).map { _ in [0, 97, 255][Int(generator.below(3))] } }
        for round in 0..<150 {
            var tickets: [GroupCommit.Ticket] = []
            for _ in 0...generator.below(3) {
                var batch = LocalStore.Batch()
                for _ in 0..<generator.below(8) {
                    let (key, value) = (someKey(), generator.below(3) == 0 ? nil : generator.next())
                    oracle[key] = value
                    if let value {
                        batch.put(ByteBuffer(integer: value), for: ByteBuffer(bytes: key))
                    } else {
                        batch.delete(ByteBuffer(bytes: key))
                    }
                }
                tickets.append(try store.begin(batch))
            }
            for ticket in tickets.reversed() { try store.commits.finish(ticket) }
            if round % 40 == 39 {
                disk.endProcess()
                store = try open(disk)
            }
            let prefix = Array(someKey().prefix(1))
            var listed: [LocalStore.Entry] = []
            while case let page = try store.entries(
                prefix: ByteBuffer(bytes: prefix), after: listed.last?.key, limit: 3),
                !page.isEmpty
            {
                #expect(page.count <= 3)
                listed += page
            }
            let wanted = oracle.filter { $0.key.starts(with: prefix) }.sorted {
                $0.key.lexicographicallyPrecedes($1.key)
            }
            try #require(
                listed == wanted.map { .init(key: ByteBuffer(bytes: $0.key), value: ByteBuffer(integer: $0.value)) })
        }
    }

    @Test func `a listing fails while the process has no file descriptor left`() throws {
        let disk = MeteredDisk(VirtualFileSystem())
        let store = try open(disk)
        disk.refuseListings(2)
        #expect(throws: StorageFailure.busy) { try store.entries() }
    }

    @Test func `queued writes share one sync`() throws {
        let disk = MeteredDisk(VirtualFileSystem())
        let store = try open(disk)
        try store.put("first", for: "segment")
        let tickets = try (0..<16).map { number in
            var batch = LocalStore.Batch()
            batch.put("value", for: "\(number)")
            return try store.begin(batch)
        }
        let before = disk.syncCount
        for ticket in tickets { try store.commits.finish(ticket) }
        #expect(disk.syncCount - before == 1)
    }

    @Test func `on a full disk, a delete succeeds beside a batch that fails as a whole`() throws {
        let store = try open(VirtualFileSystem(capacity: 512 << 10))
        let value = ByteBuffer(repeating: 1, count: 2000)
        #expect(throws: StorageFailure.full) { for number in 0..<1000 { try store.put(value, for: "\(number)") } }
        var (puts, delete) = (LocalStore.Batch(), LocalStore.Batch())
        puts.delete("1")
        for key in ["a", "b", "c"] { puts.put(value, for: key) }
        delete.delete("0")
        let tickets = [try store.begin(puts), try store.begin(delete)]
        try store.commits.finish(tickets[1])
        #expect(throws: StorageFailure.full) { try store.commits.finish(tickets[0]) }
        #expect(try ["0", "1", "a"].map(store.get) == [nil, value, nil])
    }

    @Test(arguments: ["MANIFEST", FileName.newManifest]) func `a user's own file is not replaced`(name: String) throws {
        let disk = VirtualFileSystem()
        try disk.createDirectory("map")
        let text = ByteBuffer(string: "include README")
        try disk.createFile("map/" + name).write([text], at: 0)
        let failure = #expect(throws: StorageFailure.self) { try open(disk) }
        #expect(failure?.description.contains("map/" + name) == true)
        #expect(try disk.openFile("map/" + name).read(100, at: 0) == text)
        try disk.unlink("map/" + name)
        for _ in 0..<2 { try open(disk).close() }
    }
}
