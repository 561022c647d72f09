import AccessControl
import Causality
import ClusterClient
import Coordinator
import FoundationEssentials
import NodeSecurity
import PosixDisk
import RPC
import ReplicaSync
import Ring
import StateMachines
import Storage
import Synchronization
import Testing

@testable import ClusterBackup
@testable import CommandSupport
@testable import DataBackups
@testable import toystore

@Suite(.timeLimit(.minutes(1))) struct BackupVerbTests {
    private static var silentConsole: Console {
        Console(
            environment: [:], isTerminal: false, readAll: { _, _ in ByteBuffer() }, writeBytes: { _ in nil },
            complain: { _ in }, errorWidth: { nil })
    }

    /// Returns a cluster of one member, which holds the first `count` of four partitions.
    private static func cluster(holding count: UInt32 = 4) -> BackupResponse {
        var holdings = PartitionSet.none(of: 4)
        for index in 0..<count { holdings.insert(PartitionID(index: index)) }
        let member = Member(
            id: NodeID(high: 7, low: 7), name: "n1", host: "127.0.0.1", port: 1, state: .up, holdings: holdings)
        return .cluster(
            ClusterDescription(
                name: "toys", configuration: RingConfiguration(partitions: 4) ?? .standard,
                membership: Membership([member]), reporter: member.id, generation: .first, time: 1))
    }

    private static let emptySnapshot = BackupResponse.snapshot(
        StoreSnapshot(generation: .first, isSound: true, segments: []))

    /// The key `cart` with the siblings `a`, `b` and `c`.
    private static var cart: TransferEntry {
        var object = Object()
        for value in ["a", "b", "c"] {
            object.write(
                .value(ByteBuffer(string: value), contentType: ""), timestamp: HybridTimestamp(milliseconds: 1),
                seeing: .seen(CausalContext()), as: ActorID(node: NodeID(high: 5, low: 5), epoch: 1))
        }
        return TransferEntry(key: ByteBuffer(string: "cart"), object: object)
    }

    private func withClient(_ body: (StoringNode, ToystoreClient) async throws -> Void) async throws {
        try await StoringNode.run { node in
            let client = try ToystoreClient(addresses: [node.address])
            try await body(node, client)
            await client.close()
        }
    }

    private func values(of client: ToystoreClient) async throws -> [String] {
        try await client.perform(GetRequest(key: Self.cart.key)).values.map { String(buffer: $0.bytes) }.sorted()
    }

    @Test(arguments: [(4, 4), (3, 4), (4, 3)] as [(UInt32, UInt32)])
    func `a backup leaves out a member that has handed over a partition before its snapshot`(
        before: UInt32, after: UInt32
    ) async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "toystore-test-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        try await StoringNode.run { node in
            node.answerBackups { asked in
                switch asked.last {
                case .describe: Self.cluster(holding: asked.count == 1 ? before : after)
                case .snapshot(_, .take): .snapshot(StoreSnapshot(generation: .first, isSound: true, segments: []))
                default: .done
                }
            }
            let output = await node.toystore("backup", folder.path(), "--member", "n1")
            #expect(output.status == (after < before ? .cannotServe : .success), "\(output.complaint)")
            #expect(output.complaint.contains("n1: it has handed over partitions") == (after < before))
            let releases = node.backupOperations.count { if case .snapshot(_, .release) = $0 { true } else { false } }
            #expect(releases == 1)
        }
    }

    @Test func `tokens stay in a directory only if a manifest says whose they are`() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "toystore-test-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(at: folder) }
        try await StoringNode.run { node in
            node.answerBackups { $0.last == .describe ? Self.cluster() : Self.emptySnapshot }
            // A file of this name alone does not make a data directory.
            try Data("a key".utf8).write(to: folder.appending(path: "identity"))
            for hasManifest in [false, true] {
                try AccessFile(in: folder.path(), on: PosixFileSystem()).replace(with: StoredAccess(AccessLedger()))
                #expect(await node.toystore("backup", folder.path(), "--member", "n1").status == .success)
                #expect(FileManager.default.fileExists(atPath: folder.path() + "/access") == hasManifest)
            }
        }
    }

    @Test(arguments: ["identity", "membership", nil])
    func `a first backup refuses a directory whose file access is not its own`(fileOfNode: String?) async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "toystore-test-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(at: folder) }
        try Data("a log".utf8).write(to: folder.appending(path: "access"))
        if let fileOfNode {
            try CheckedFile(
                path: folder.path() + "/" + fileOfNode, directory: folder.path(), fileSystem: PosixFileSystem()
            )
            .replace(with: ByteBuffer(string: "of a node"))
            try AccessFile(in: folder.path(), on: PosixFileSystem()).replace(with: StoredAccess(AccessLedger()))
        }
        let before = try Data(contentsOf: folder.appending(path: "access"))
        try await StoringNode.run { node in
            node.answerBackups { $0.last == .describe ? Self.cluster() : Self.emptySnapshot }
            let output = await node.toystore("backup", folder.path(), "--member", "n1")
            #expect(output.status == .usage && output.complaint.contains("Choose another directory"))
        }
        #expect((try? Data(contentsOf: folder.appending(path: "access"))) == before)
    }

    @Test func `a restore that cannot read on says that it has written`() async {
        let failure = await #expect(throws: CommandFailure.self) {
            try await Restoration.writing(on: Self.silentConsole) { throw BackupFailure.storage(.damaged) }
        }
        #expect(failure?.message.hasSuffix(" What was restored stays.") == true)
    }

    @Test func `tokens that cannot be read at the moment do not count as damaged`() throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "toystore-test-\(UUID().uuidString)")
        // No read of a folder succeeds.
        try FileManager.default.createDirectory(at: folder.appending(path: "access"), withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: folder) }
        let tokens = BackedUpTokens(in: folder.path())
        #expect(throws: CommandFailure.self) { try tokens.earlierLedger() }
        let failure = #expect(throws: CommandFailure.self) { try tokens.read() }
        #expect(failure?.message.hasPrefix("cannot read") == true)
        try FileManager.default.removeItem(at: folder.appending(path: "access"))
        try Data("damaged".utf8).write(to: folder.appending(path: "access"))
        #expect(try tokens.earlierLedger() == nil)
    }

    @Test func `a snapshot is renewed while another member still takes its own`() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "toystore-test-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        @Sendable func isRenewal(_ operation: BackupRequest.Operation) -> Bool {
            if case .snapshot(_, .renew) = operation { true } else { false }
        }
        try await StoringNode.run { slow in
            try await withClient { fast, client in
                let port = try #require(slow.listener.withLock { $0?.endpoint.port })
                let members = [1, 2].map { number in
                    Member(
                        id: NodeID(high: 7, low: number), name: "n\(number)", host: "127.0.0.1", port: UInt16(port),
                        state: .up, holdings: .all(of: 4))
                }
                @Sendable func cluster(at index: Int) -> BackupResponse {
                    .cluster(
                        ClusterDescription(
                            name: "toys", configuration: RingConfiguration(partitions: 4) ?? .standard,
                            membership: Membership(members), reporter: members[index].id, generation: .first, time: 1))
                }
                fast.answerBackups { $0.last == .describe ? cluster(at: 0) : Self.emptySnapshot }
                slow.answerBackups { asked in
                    guard fast.backupOperations.contains(where: isRenewal) else { return .busy }
                    return asked.last == .describe ? cluster(at: 1) : Self.emptySnapshot
                }
                let links = try await MemberLinks(through: client, timeout: .seconds(30))
                var run = BackupRun(
                    links: links,
                    directory: try BackupDirectory(at: folder.path(), on: PosixFileSystem(), creating: true),
                    scope: nil, isPartial: true, rate: nil)
                run.renewalInterval = .milliseconds(10)
                let report = try await run.run(on: Self.silentConsole)
                await links.close()
                #expect(report.members.map(\.included) == [true, true])
            }
        }
    }

    @Test func `requests for the member that has described the cluster go to it, and not to another given node`()
        async throws
    {
        try await StoringNode.run { reporter in
            try await StoringNode.run { other in
                let client = try ToystoreClient(nodes: other.endpoints + reporter.endpoints)
                reporter.answerBackups { $0.last == .describe ? Self.cluster() : .done }
                // The first description stands for one from the reporter, after which the client has changed its node.
                other.answerBackups { $0.count == 1 ? Self.cluster() : StoringNode.cluster() }
                let links = try await MemberLinks(
                    through: client, timeout: .seconds(30))
                let response = await links.ask(
                    BackupRequest(.snapshot(1, .renew), to: links.cluster.reporter), in: links.cluster)
                await links.close()
                await client.close()
                #expect(response == .done)
            }
        }
    }

    @Test(arguments: [false, true])
    func `a restore is refused if another cluster has reaped while the backup was checked`(reaps: Bool) async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "toystore-test-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        let status = ClusterStatus(
            cluster: "toys", epoch: 1, partitions: 4, replicas: 3, self: "a", members: [], transfers: [])
        try await StoringNode.run(json: status.json) { node in
            node.answerBackups { $0.last == .describe ? Self.cluster() : Self.emptySnapshot }
            #expect(await node.toystore("backup", folder.path(), "--member", "n1").status == .success)
            let first = node.backupOperations.count + 1
            node.answerBackups { asked in
                guard case .cluster(var cluster) = StoringNode.cluster(id: 2) else { return .busy }
                if reaps, asked.count > first { cluster.generation = ReapGeneration(4) }
                return .cluster(cluster)
            }
            let output = await node.toystore("restore", folder.path())
            #expect(output.complaint.contains("it has reaped tombstones") == reaps, "\(output.complaint)")
        }
    }

    @Test func `only a member itself confirms its holdings`() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "toystore-test-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        try await StoringNode.run { node in
            node.answerBackups { asked in
                guard asked.last == .describe, case .cluster(var cluster) = Self.cluster() else {
                    return Self.emptySnapshot
                }
                if asked.count > 1 { cluster.reporter = NodeID(high: 8, low: 8) }
                return .cluster(cluster)
            }
            let output = await node.toystore("backup", folder.path(), "--member", "n1")
            #expect(output.status == .cannotServe && output.complaint.contains("n1: another node answers"))
        }
    }

    @Test func `a cancelled backup releases its snapshot, and commits nothing`() async throws {
        let folder = FileManager.default.temporaryDirectory.appending(path: "toystore-test-\(UUID().uuidString)")
        defer { try? FileManager.default.removeItem(at: folder) }
        try await StoringNode.run { node in
            let (takes, report) = AsyncStream.makeStream(of: Void.self)
            // A number, a nonce, a fingerprint and the length.
            var fields = ByteBuffer(repeating: 1, count: 20)
            fields.writeVarint(1 << 20)
            let segment = try SealedSegment(decoding: &fields)
            node.answerBackups { asked in
                switch asked.last {
                case .describe: return Self.cluster()
                case .snapshot(_, .take):
                    return .snapshot(StoreSnapshot(generation: .first, isSound: true, segments: [segment]))
                case .snapshot(_, .read):
                    report.finish()
                    return .bytes(ByteBuffer(repeating: 0, count: BackupRequest.chunkByteCount))
                default: return .done
                }
            }
            let backup = Task { await node.toystore("backup", folder.path(), "--partial", "--rate", "64KiB") }
            for await _ in takes {}
            backup.cancel()
            #expect(await backup.value.status != .success)
            #expect(node.backupOperations.contains { if case .snapshot(_, .release) = $0 { true } else { false } })
            #expect(!FileManager.default.fileExists(atPath: folder.path() + "/manifest"))
        }
    }

    @Test(arguments: [true, false])
    func `a restore stops if another cluster than the backup's reaps meanwhile`(isSameCluster: Bool) async throws {
        try await withClient { node, client in
            node.answerBackups { asked in
                switch asked.last {
                case .describe: Self.cluster()
                case .merge: .tooOld
                case .contexts: .contexts([CausalContext()])
                default: .done
                }
            }
            let links = try await MemberLinks(through: client, timeout: .seconds(30))
            var origin = links.cluster
            if !isSameCluster {
                let clusterID = origin.configuration.clusterID + 1
                origin.configuration = try #require(RingConfiguration(partitions: 4, clusterID: clusterID))
            }
            let manifest = BackupManifest(cluster: origin, scope: nil, members: [])
            let plan = try RestorePlan(for: manifest, into: links.cluster, with: .keys, choice: .open)
            var run = RestoreRun(plan, into: links.cluster, through: links)
            var failure: CommandFailure?
            do throws(CommandFailure) {
                try await Restoration.writing(on: Self.silentConsole) { try await run.restore([Self.cart]) }
            } catch {
                failure = error
            }
            #expect(failure?.message.contains("What was restored stays") == (isSameCluster ? nil : true))
            #expect(failure?.status == (isSameCluster ? nil : .usage))
            #expect(node.backupOperations.contains(.quarantine([Self.cart])) == isSameCluster)
        }
    }

    @Test(
        arguments: [
            (1, .preconditionFailed, false), (1, .timeout(required: 2, available: 1, outcome: .unknown), true),
            (2, .timeout(required: 2, available: 1, outcome: .unknown), false),
            (2, .timeout(required: 2, available: 1, outcome: .unknown), true),
        ] as [(Int, RequestFailure, Bool)])
    func `a restore as writes brings back each sibling once, although a write fails`(
        number: Int, failure: RequestFailure, isApplied: Bool
    ) async throws {
        try await withClient { node, client in
            node.fail(write: number, with: (failure, isApplied))
            var rewrite = Rewrite(prefix: ByteBuffer(), client: client, time: 1, console: .system)
            try await rewrite.write([Self.cart])
            let restored = try await values(of: client)
            #expect(restored == ["a", "b", "c"] && rewrite.written == 1)
        }
    }

    @Test func `a restore as writes that is cancelled finishes the keys that it has begun`() async throws {
        try await withClient { node, client in
            // The pause after this failure is where a cancellation would end the key.
            node.fail(write: 2, with: (.timeout(required: 2, available: 1, outcome: .unknown), false))
            let task = Task {
                var rewrite = Rewrite(prefix: ByteBuffer(), client: client, time: 1, console: .system)
                try await rewrite.write([Self.cart])
            }
            while try await values(of: client).isEmpty {}
            task.cancel()
            _ = await task.result
            let restored = try await values(of: client)
            #expect(restored == ["a", "b", "c"])
        }
    }

    @Test func `a restore as writes says if a key has got only some of its values`() async throws {
        try await withClient { node, client in
            node.fail(write: 2, with: (.tooManySiblings(limit: 1), false))
            var rewrite = Rewrite(prefix: ByteBuffer(), client: client, time: 1, console: .system)
            let failure = await #expect(throws: CommandFailure.self) { try await rewrite.write([Self.cart]) }
            #expect(failure?.message.contains("has only its older values") == true)
        }
    }

    @Test(arguments: [(1, RequestFailure.tooLarge(limit: 1)), (2, .tooManySiblings(limit: 1))])
    func `a restore as writes merges the values that a put cannot add, as later writes`(
        number: Int, failure: RequestFailure
    ) async throws {
        try await withClient { node, client in
            node.fail(write: number, with: (failure, false))
            node.answerBackups { $0.last == .describe ? Self.cluster() : .done }
            var rewrite = Rewrite(prefix: ByteBuffer(), client: client, time: 1, console: .system)
            rewrite.links = try await MemberLinks(through: client, timeout: .seconds(30))
            try await rewrite.write([Self.cart])
            await rewrite.links?.close()
            guard case .merge(let entries, nil) = node.backupOperations.last else { throw CancellationError() }
            let put: [StoredValue] = try await client.get("cart").values
            let merged: [Sibling] = entries[0].object.siblings
            #expect(merged.map(\.content) == Self.cart.object.siblings.dropFirst(number - 1).map(\.content))
            let times: [HybridTimestamp] = put.map(\.written) + merged.map(\.timestamp)
            #expect(times.count == 3 && times == Set(times).sorted() && rewrite.written == 1)
            #expect(!merged.contains { Self.cart.object.context.contains($0.dot) })
        }
    }

    /// Returns what a read finds after a restore as writes of concurrent writes, the oldest first.
    private func rewritten(_ contents: Sibling.Content...) async throws -> ReadResult? {
        var entry = TransferEntry(key: ByteBuffer(string: "k"), object: Object())
        for (index, content) in contents.enumerated() {
            entry.object.write(
                content, timestamp: HybridTimestamp(milliseconds: UInt64(index)), seeing: .seen(CausalContext()),
                as: ActorID(node: NodeID(high: 5, low: 5), epoch: 1))
        }
        var read: ReadResult?
        try await withClient { _, client in
            var console = Console.system
            console.complain = { _ in }
            var rewrite = Rewrite(prefix: ByteBuffer(), client: client, time: 1, console: console)
            try await rewrite.write([entry])
            read = try await client.get("k")
        }
        return read
    }

    @Test func `a restore as writes keeps a delete as the last write`() async throws {
        let read = try await rewritten(.value(ByteBuffer(string: "a"), contentType: ""), .tombstone)
        #expect(read?.values.map(\.text) == ["a"] && read?.latest == nil)
    }

    @Test func `a restore as writes brings back a malformed collection as a string`() async throws {
        let type = "application/vnd.toystore.redis-list.v1+json"
        let read = try await rewritten(
            .value(ByteBuffer(string: "[]"), contentType: type), .value(ByteBuffer(string: "[,]"), contentType: type))
        #expect(read?.values.map(\.text) == ["[,]", "[]"] && read?.values.map(\.contentType) == ["", type])
    }

    @Test func `a restore as writes leaves a key alone that has one of the backup's values`() async throws {
        try await withClient { node, client in
            node.write("a", at: "cart", seconds: 1)
            var rewrite = Rewrite(prefix: ByteBuffer(), client: client, time: 1, console: .system)
            try await rewrite.write([Self.cart])
            let kept = try await values(of: client)
            #expect(kept == ["a"] && rewrite.present == 1)
        }
    }
}
