import Foundation
import NodeRuntime
import Testing

@Suite("Starts with a data directory, seeds and cluster that do not match", .serialized)
struct StartTests {
    private func withFolder(_ body: (String) async throws -> Void) async throws {
        let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try await body(folder)
    }

    /// Returns the reason why a start is rejected, or `nil` if the node starts.
    private func refusal(
        _ index: Int, folder: String, seed: NodeServer?, configure: (inout ServerConfiguration) -> Void = { _ in }
    ) async throws -> StartFailure? {
        do {
            let node = try await LocalCluster.start(index, folder: folder, seed: seed, configure: configure)
            await node.stop()
            return nil
        } catch let failure as StartFailure {
            return failure
        }
    }

    @Test(
        "A node with data of its own cluster does not start if its seed belongs to another one", .timeLimit(.minutes(1))
    )
    func foreignSeed() async throws {
        try await withFolder { folder in
            await (try LocalCluster.start(0, folder: folder, seed: nil) { _ in }).stop()
            let other = try await LocalCluster.start(1, folder: folder, seed: nil) { _ in }
            guard case .wrongCluster(let text)? = try await refusal(0, folder: folder, seed: other) else {
                Issue.record("it starts")
                return
            }
            #expect(text.contains("\(other.endpoint)") && text.contains("move \(folder)/0 away"))
            await other.stop()
            // The seed is down now, so the node starts as a member of its own cluster.
            #expect(try await refusal(0, folder: folder, seed: other) == nil)
        }
    }

    @Test(.timeLimit(.minutes(1)))
    func `an empty node that is to replace a member does not create a cluster`() async throws {
        try await withFolder { folder in
            let failure = try await refusal(0, folder: folder, seed: nil) { $0.replacedMember = "n1" }
            #expect(failure?.description.contains("--replace n1 needs a running member") == true)
            let inMemory = try await refusal(1, folder: folder, seed: nil) {
                ($0.engine, $0.name, $0.replacedMember) = (.memory, "n1", "n1")
            }
            #expect(inMemory == nil)
            // Once the node is a member, the setting may stay.
            #expect(try await refusal(0, folder: folder, seed: nil) == nil)
            #expect(try await refusal(0, folder: folder, seed: nil) { $0.replacedMember = "n1" } == nil)
        }
    }

    @Test("A node with data but without an identity file neither creates nor joins a cluster", .timeLimit(.minutes(1)))
    func identityMissing() async throws {
        try await withFolder { folder in
            await (try LocalCluster.start(0, folder: folder, seed: nil) { _ in }).stop()
            let other = try await LocalCluster.start(1, folder: folder, seed: nil) { _ in }
            try FileManager.default.removeItem(atPath: "\(folder)/0/identity")
            for seed in [nil, other] {
                guard case .dataDirectory(let text)? = try await refusal(0, folder: folder, seed: seed) else {
                    Issue.record("it starts")
                    continue
                }
                #expect(text.contains("\(folder)/0/identity"))
            }
            await other.stop()
        }
    }

    @Test(
        "The name of a running member cannot be used by another node, that of a dead one can", .timeLimit(.minutes(1)))
    func names() async throws {
        try await withFolder { folder in
            let first = try await LocalCluster.start(0, folder: folder, seed: nil) { _ in }
            let second = try await LocalCluster.start(1, folder: folder, seed: first) { _ in }
            guard
                case .configuration(let text)? = try await refusal(
                    2, folder: folder, seed: first, configure: { $0.name = "node1" })
            else {
                Issue.record("two members have the same name")
                return
            }
            #expect(text.contains("\"node1\"") && text.contains("\(second.endpoint)"))
            await second.stop()
            guard
                case .configuration? = try await refusal(
                    1, folder: folder, seed: first, configure: { $0.name = "node0" })
            else {
                Issue.record("a member was renamed to the name of another one")
                return
            }
            let third = try await LocalCluster.start(2, folder: folder, seed: first, isServing: false) {
                $0.name = "node1"
            }
            #expect(third.name == "node1")
            await third.stop()
            await first.stop()
        }
    }
}
