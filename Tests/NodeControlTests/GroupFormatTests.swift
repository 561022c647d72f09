import Causality
import Foundation
import Hashing
import NodeRequests
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import RowGroups

/// The keys, tokens and flags of groups in a store.
@Suite struct GroupFormatTests {
    private static let folder: URL = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .deletingLastPathComponent().appending(path: "EarlierReleases/groups")
    private static let files: [String] = [
        "identity", "store/MANIFEST", "store/segment-0000000001.log", "store/index-0000000001.checkpoint",
    ]
    private static let group: ByteBuffer = ByteBuffer(string: "jobs")
    /// The keys in the fixture, each of which has itself as its value. The last page is newer than the checkpoint.
    private static let keys: [ByteBuffer] =
        [group, GroupKeys.standard.head(of: group)]
        + [3, 4].map { GroupKeys.standard.page(PageName(head: 1, version: 2, number: $0), of: group) }

    private func write(_ key: ByteBuffer, to store: ObjectStore) throws {
        let write: ClientWrite = ClientWrite(
            token: Token(key: key).value, key: key, content: .value(key, contentType: ""), seeing: .everythingHere)
        _ = store.prepare(.write(write), wall: 1)
        try store.commit()
    }

    @Test func `only a store that has had an object of a group has the flag`() throws {
        let disk: VirtualFileSystem = VirtualFileSystem()
        let store: ObjectStore = try DamagedStoreTests.store(on: disk).store
        for key in Self.keys {
            try write(key, to: store)
            #expect(try IdentityFile.open(in: "data", on: disk)?.identity.hasGroups == (key != Self.group))
        }
    }

    @Test func `compaction does not turn pages into keys`() throws {
        let (store, engine): (ObjectStore, LogEngine) = try DamagedStoreTests.store(on: VirtualFileSystem())
        for key in Self.keys + Array(repeating: Self.group, count: 1000) { try write(key, to: store) }
        engine.noteIdle()
        var copied: Int = 0
        for _ in 0..<10 { copied += try engine.compactStep(budget: 1 << 20).bytesCopied }
        #expect(copied > 0 && store.reader.usage(of: 0...UInt64.max).keys == 1)
    }

    @Test func `a kept state in the documented layout is found`() throws {
        let (store, engine): (ObjectStore, LogEngine) = try DamagedStoreTests.store(on: VirtualFileSystem())
        let head: UInt64 = Token(key: Self.keys[1]).value
        var batch = WriteBatch()
        for key in Self.keys[1...2] {
            batch.put(.meta, token: Token(key: key).value, key: key, value: key, hash: head, state: .deleted)
        }
        _ = try engine.append(batch, durability: .sync)
        let stored = StoredGroup(Self.group, in: store.reader, tokenSpace: store.tokenSpace)
        #expect(KeptRecords.heads(in: store.reader).map { $0.key } == [Self.keys[1]])
        #expect(KeptRecords(ofHead: head, in: store).hasPages)
        #expect(try stored.record() == Self.keys[1] && stored.head == nil)
        #expect(stored.page(PageName(head: 1, version: 2, number: 3)) == Self.keys[2])
    }

    @Test func `a stored head and its pages are found, and do not count as keys`() throws {
        let disk: VirtualFileSystem = VirtualFileSystem()
        for directory in ["data", "data/store"] { try disk.createDirectory(directory) }
        for file in Self.files {
            _ = try disk.createFile("data/" + file)
            disk.overwrite(
                "data/" + file, with: ByteBuffer(bytes: try Data(contentsOf: Self.folder.appending(path: file))))
        }
        let reader: ObjectReader = try DamagedStoreTests.store(on: disk).store.reader
        #expect(reader.hasGroups && reader.usage(of: 0...UInt64.max).keys == 1)
        for key in Self.keys {
            #expect(try reader.read(token: Token(key: key).value, key: key).flatMap(GroupKeys.value) == key)
        }
    }
}
