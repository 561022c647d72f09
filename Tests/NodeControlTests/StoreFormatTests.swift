import Causality
import Foundation
import StateMachines
import Storage
import Testing
import VirtualDisk

/// The optional parts of store format 2, in the files of a killed process.
///
/// The store has written two values under the token 7, and dropped the damaged second one without knowing its key. It
/// has then entered the generations 1, 2 and 3, and written a value under the tokens 11, 12 and 13 in them.
@Suite struct StoreFormatTests {
    private static let folder = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .deletingLastPathComponent().appending(path: "EarlierReleases/format-2-optional")
    private static let files = ["identity", "store/MANIFEST", "store/segment-0000000001.log"]

    @Test func `a drop of a whole token and the starts of generations are read`() throws {
        let disk = VirtualFileSystem()
        for directory in ["data", "data/store"] { try disk.createDirectory(directory) }
        for file in Self.files {
            _ = try disk.createFile("data/" + file)
            disk.overwrite(
                "data/" + file, with: ByteBuffer(bytes: try Data(contentsOf: Self.folder.appending(path: file))))
        }
        let reader = try DamagedStoreTests.store(on: disk).store.reader
        #expect(reader.entries(of: 7).isEmpty && reader.isComplete && reader.generation == ReapGeneration(3))
        func young(under generation: UInt64) -> [UInt64] {
            let first = reader.firstYoungSequence(under: ReapGeneration(generation))
            return (11...13).filter { reader.entries(of: $0).contains { $0.sequence >= first } }
        }
        #expect(young(under: 3) == [12, 13] && young(under: 4) == [13])
    }
}
