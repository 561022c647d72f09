import ClusterMessages
import Foundation
import NodeRuntime
import Testing

@Suite("Data directories of earlier releases")
struct EarlierReleaseTests {
    private static let directories = URL(fileURLWithPath: #filePath).deletingLastPathComponent()
        .deletingLastPathComponent().appending(path: "EarlierReleases")

    /// Each directory has five values, one that expires in 2056, one that has expired, three deleted keys, and a key
    /// with two siblings.
    @Test(
        "They can be opened after a clean stop and after a kill", .timeLimit(.minutes(1)),
        arguments: ["0.1/clean", "0.1/killed"])
    func opens(directory: String) async throws {
        let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: true)
        try FileManager.default.copyItem(
            atPath: Self.directories.appending(path: directory).path, toPath: "\(folder)/0")
        // The second start opens what this release has written.
        for _ in 0..<2 {
            let node = try await LocalCluster.start(0, folder: folder, seed: nil) {
                $0.cluster = "earlier"
                $0.partitions = nil
            }
            for number in 1...5 {
                #expect(await node.get("value-\(number)") == ["value \(number)"])
            }
            #expect(await node.get("ending") == ["long"])
            #expect(await node.get("deleted-1") == [])
            #expect(await node.get("siblings")?.sorted() == ["one", "two"])
            let status = await node.clusterStatus()
            // The expired value counts as deleted once compaction has dropped its bytes.
            let counts = status.members.map { [$0.keys, $0.tombstones] }
            #expect(counts == [[8, 3]] || counts == [[7, 4]])
            await node.stop()
        }
    }
}
