import Causality
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

@testable import NodeRuntime

@Suite struct ObjectCacheTests {
    private let disk = VirtualFileSystem()
    private let fixture: StoreFixture
    private let cache: ObjectCache

    init() throws {
        fixture = try StoreFixture(on: disk)
        cache = ObjectCache(reader: fixture.store.reader, pairCount: 1)
    }

    private func apply(_ operation: StoreOperation) throws {
        _ = fixture.store.prepare(operation, wall: 1)
        try fixture.store.commit()
    }

    private func write(_ key: String, token: UInt64 = 1, byteCount: Int = 1) throws {
        let content = Sibling.Content.value(ByteBuffer(repeating: 1, count: byteCount), contentType: "")
        try apply(
            .write(ClientWrite(token: token, key: ByteBuffer(string: key), content: content, seeing: .everythingHere)))
    }

    /// Reads a key three times, expects what the store has, and returns how often the cache has used the disk.
    @discardableResult
    private func diskReads(of key: String, token: UInt64 = 1) throws -> Int {
        let key = ByteBuffer(string: key)
        let expected = try fixture.store.reader.readIfCached(token: token, key: key)
        let calls = disk.callCount
        for _ in 0..<3 { #expect(try cache.read(token: token, key: key) == expected) }
        return disk.callCount - calls
    }

    @Test func `an object is kept from its second read on, until it is replaced or dropped`() throws {
        try write("a")
        #expect(try diskReads(of: "a") == 2 && diskReads(of: "a") == 0)
        try write("a", byteCount: 2)
        #expect(try diskReads(of: "a") == 1)
        try apply(.dropIfUnchanged(token: 1, hash: try #require(fixture.store.reader.entries(of: 1).first).hash))
        #expect(try cache.read(token: 1, key: ByteBuffer(string: "a")) == .absent)
    }

    @Test func `keys with the same token are not confused`() throws {
        try write("a")
        try diskReads(of: "a")
        try diskReads(of: "b")
        try write("b", byteCount: 2)
        for key in ["a", "b", "a"] { try diskReads(of: key) }
    }

    @Test func `neither large objects nor more than the limit are kept`() throws {
        try write("large", byteCount: ObjectCache.recordByteLimit)
        #expect(try diskReads(of: "large") == 3)
        for token: UInt64 in 2...4 {
            try write("\(token)", token: token)
            try diskReads(of: "\(token)", token: token)
        }
        #expect(try [4, 3, 2].map { try diskReads(of: "\($0)", token: $0) } == [0, 0, 2])
    }

    @Test func `a suspended store gives no kept object`() throws {
        try write("a")
        try diskReads(of: "a")
        try apply(.reaping(.suspend))
        #expect(throws: StorageFailure.busy) { try cache.read(token: 1, key: ByteBuffer(string: "a")) }
    }
}
