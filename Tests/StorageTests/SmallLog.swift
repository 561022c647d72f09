import StateMachines
import Storage
import VirtualDisk

/// A log engine with small segments on a virtual disk. Its keys are numbers, and each value repeats one byte.
struct SmallLog {
    static let directory = "node"

    let disk: VirtualFileSystem
    let engine: LogEngine

    init(on disk: VirtualFileSystem = VirtualFileSystem()) throws {
        self.disk = disk
        engine = try LogEngine(disk, directory: Self.directory, configuration: Harness.configuration(1))
    }

    /// Stores a value for each number, or drops the keys if `byte` is `nil`.
    func set(_ numbers: some Sequence<Int>, to byte: UInt8?) throws {
        for number in numbers {
            var batch = WriteBatch()
            let (token, key) = (UInt64(number) << 32, ModelKey(space: .objects, number: number).bytes)
            if let byte {
                batch.put(.objects, token: token, key: key, value: ByteBuffer(repeating: byte, count: 100), hash: 1)
            } else {
                batch.drop(.objects, token: token, key: key, replacing: nil)
            }
            try engine.append(batch, durability: .sync)
        }
    }

    func read(_ number: Int) -> Result<UInt8?, StorageFailure> {
        Result { () throws(StorageFailure) in
            let key = ModelKey(space: .objects, number: number).bytes
            return try engine.get(.objects, token: UInt64(number) << 32, key: key)?.value.readableBytesView.first
        }
    }

    func compact() throws {
        while try engine.compactStep(budget: 64 << 10).hasMore {}
    }

    /// Returns the paths of the files whose names begin with a prefix, oldest first.
    func files(_ prefix: String) throws -> [String] {
        try disk.list(Self.directory).filter { $0.hasPrefix(prefix) }.sorted().map { Self.directory + "/" + $0 }
    }
}
