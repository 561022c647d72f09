import Coordinator
import Foundation
import NIOCore
import NIOPosix
import NodeControl
import NodeRuntime
import PosixDisk
import Ring
import StateMachines
import Storage
import Testing

@Suite("Restarts of a node", .serialized)
struct RestartTests {
    @Test("A node writes its record to the disk before other nodes receive it", .timeLimit(.minutes(1)))
    func recordIsDurable() async throws {
        let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        var records: [(bootID: UInt64, version: UInt64)] = []
        for _ in 0..<3 {
            // The port differs each time, so the record changes.
            let node = try await LocalCluster.start(0, folder: folder, seed: nil) { _ in }
            let file = CheckedFile(
                path: "\(folder)/0/membership", directory: "\(folder)/0", fileSystem: PosixFileSystem())
            var bytes = try #require(try file.read())
            #expect(bytes.readInteger(as: UInt8.self) == 0, "no other node has received the record")
            let record = try #require(try Membership(decoding: &bytes).records.first)
            #expect(Int(record.port) == node.endpoint.port)
            records.append((record.bootID, record.version))
            await node.stop()
        }
        // The run differs each time, but the version stays the same, because no other node has received a record.
        #expect(Set(records.map(\.bootID)).count == 3)
        #expect(Set(records.map(\.version)).count == 1)
    }

    @Test(
        "A stopped node releases its data directory, even while the program still refers to the node",
        .timeLimit(.minutes(1)))
    func releasedDirectory() async throws {
        let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let first = try await LocalCluster.start(0, folder: folder, seed: nil) { _ in }
        await first.stop()
        let second = try await LocalCluster.start(0, folder: folder, seed: nil) { _ in }
        await second.stop()
        withExtendedLifetime(first) {}
    }

    @Test(
        "If nothing in a store can be read, its keys are answered as damaged, or as absent if the loss is accepted",
        .timeLimit(.minutes(1)))
    func unreadableStore() async throws {
        let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        for acceptsLoss in [true, false] {
            let first = try await LocalCluster.start(0, folder: folder, seed: nil) { _ in }
            _ = await first.put("key", "value")
            await first.stop()
            let store = URL(fileURLWithPath: "\(folder)/0/store")
            try FileManager.default.removeItem(at: store.appending(path: "MANIFEST"))
            try Data(count: 4096).write(to: store.appending(path: "segment-0000000001.log"))
            let second = try await LocalCluster.start(0, folder: folder, seed: nil) { $0.acceptsLoss = acceptsLoss }
            let answer = await second.serve(.get(GetRequest(key: ByteBuffer(string: "key"))))
            #expect((answer == .absent) == acceptsLoss, "\(answer)")
            await second.stop()
        }
    }

    @Test(
        "A member that restarts without a seed accepts no write before it has tried to contact the other members",
        .timeLimit(.minutes(1)))
    func restartWithoutSeed() async throws {
        let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let first = try await LocalCluster.start(0, folder: folder, seed: nil) { _ in }
        let second = try await LocalCluster.start(1, folder: folder, seed: first) { _ in }
        await second.stop()
        await first.stop()
        // A listener at the other node's address accepts connections and never answers, so the node waits for it.
        let listener = try await ServerBootstrap(group: .singletonMultiThreadedEventLoopGroup)
            .serverChannelOption(.socketOption(.so_reuseaddr), value: 1)
            .bind(host: second.endpoint.host, port: second.endpoint.port).get()
        let restarted = try await LocalCluster.start(0, folder: folder, seed: nil, isServing: false) { _ in }
        await withTaskGroup(of: Void.self) { group in
            // Many keys, because the other node coordinates some of them.
            for number in 0..<20 {
                group.addTask {
                    let options = RequestOptions(write: .one)
                    guard case .written = await restarted.put("key\(number)", "value", options: options) else { return }
                    let readiness = await withCheckedContinuation { done in
                        restarted.service.readiness { done.resume(returning: $0) }
                    }
                    if case .notReady(let reason) = readiness {
                        Issue.record("it accepts a write, although \(reason)")
                    }
                }
            }
        }
        await restarted.stop(grace: .zero)
        try await listener.close()
    }

    @Test("A node that joins or restarts immediately serves requests for keys of other nodes", .timeLimit(.minutes(1)))
    func requestsDuringStart() async throws {
        let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let first = try await LocalCluster.start(0, folder: folder, seed: nil) { $0.replicas = 1 }
        for number in 0..<20 {
            _ = await first.put("key\(number)", "value")
        }
        // The first time, the node joins. After that, it already knows the first node from its membership.
        for _ in 0..<4 {
            let second = try await LocalCluster.start(1, folder: folder, seed: first, isServing: false) { _ in }
            let values = await withTaskGroup(of: [String]?.self) { group in
                for number in 0..<20 {
                    group.addTask { await second.get("key\(number)") }
                }
                return await group.reduce(into: []) { $0.append($1) }
            }
            #expect(values.count { $0 == ["value"] } == 20)
            await second.stop()
        }
        await first.stop()
    }
}
