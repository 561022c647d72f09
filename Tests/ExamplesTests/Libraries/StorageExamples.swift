import Foundation
import PosixDisk
import StateMachines
import Storage
import Testing
import VirtualDisk

@Suite("The examples of Storage and VirtualDisk")
struct StorageExamples {
    private let key = ByteBuffer(string: "cart")
    private let value = ByteBuffer(string: "milk")
    private let token: UInt64 = 7
    private let hash: UInt64 = 1

    @Test("An engine returns the record that was appended")
    func engine() throws {
        let folder = NSTemporaryDirectory() + "toystore-example-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        // example: storage
        let engine = try LogEngine(PosixFileSystem(), directory: folder)
        var batch = WriteBatch()
        batch.put(.objects, token: token, key: key, value: value, hash: hash)
        try engine.append(batch, durability: .sync)
        let record = try engine.get(.objects, token: token, key: key)
        try engine.close()
        // end
        #expect(record?.value == value)
    }

    @Test("A crash keeps or loses a whole batch that was not synced", arguments: [1, 2, 3, 4] as [UInt64])
    func crash(seed: UInt64) throws {
        var (generator, batch) = (SeededGenerator(seed: seed), WriteBatch())
        for token in [token, token + 1] { batch.put(.objects, token: token, key: key, value: value, hash: hash) }
        // example: crash
        let disk = VirtualFileSystem(capacity: 64 << 20)
        let engine = try LogEngine(disk, directory: "data")
        try engine.append(batch, durability: .none)

        disk.crash(using: &generator)  // closes all files; what was not synced is kept, lost or torn
        let recovered = try LogEngine(disk, directory: "data")
        // end
        let values = try [token, token + 1].map { try recovered.get(.objects, token: $0, key: key)?.value }
        #expect(values == [value, value] || values == [nil, nil])
    }
}
