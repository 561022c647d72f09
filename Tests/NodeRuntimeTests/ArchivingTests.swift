import ArchivePlaces
import ClusterMessages
import Coordinator
import Foundation
import GroupSnapshots
import IdealComponents
import NIOCore
import NodeGate
import RedisCommands
import RowGroups
import Standby
import StateMachines
import TableItems
import Testing

@testable import ClusterArchive
@testable import NodeRuntime

extension NodeServer {
    /// Writes a plain key, an item, and a key of database 0.
    fileprivate func writeEachKind(_ key: String) async throws {
        _ = await put(key, "v")
        try await LoopClient.all(of: self)[0].put([key])
        var program = ByteBuffer()
        DatabaseStep(.call(.command(["SET", key, "v"].map { ByteBuffer(string: $0) })), in: 0).encode(into: &program)
        let outcome: GroupOutcome = await withCheckedContinuation { done in
            _ = server.groups.perform(GroupRequest(program: program), on: DatabaseStep.groups[0]) {
                done.resume(returning: $0)
            }
        }
        #expect(outcome.failure == nil)
    }

    fileprivate func ask(_ request: LogbookRequest) async throws -> ApplyAnswer {
        let sent = try ApplyRequest(packed: ApplyRequest.logbook(request).packed)
        let loop = server.control.eventLoop
        return await withCheckedContinuation { done in
            loop.execute {
                self.server.desk(on: loop, pendingMerges: PendingMerges()).serve(sent) { done.resume(returning: $0) }
            }
        }
    }

    /// Waits for a condition. At the test's time limit, it records the last status.
    fileprivate func wait(
        sourceLocation: SourceLocation = #_sourceLocation, until holds: (ClusterStatus) async throws -> Bool
    ) async throws {
        while true {
            let status = await clusterStatus()
            do {
                if try await holds(status) { return }
                try await Task.sleep(for: .milliseconds(300))
            } catch {
                Issue.record("\(status)", sourceLocation: sourceLocation)
                throw error
            }
        }
    }
}

extension ClusterStatus {
    fileprivate var archiveProblems: String {
        (problems ?? []).filter { $0.kind == "archive" }.map(\.message).joined()
    }
}

@Suite(.serialized, .timeLimit(.minutes(2))) struct ArchivingTests {
    private let folder: String = NSTemporaryDirectory() + "toystore-archive-\(UUID().uuidString)"

    /// Runs a node for each setting of `--archive`.
    private func withCluster(
        _ places: [String?], every interval: Duration = .seconds(1), _ body: ([NodeServer]) async throws -> Void
    ) async throws {
        var rest = places[...]
        let cluster = try await LocalCluster(places.count) {
            $0.tableShardCount = 2
            $0.archive.place = rest.removeFirst()
            $0.archive.interval = interval
            $0.archive.limits.pauses = Duration.milliseconds(100)...Duration.seconds(2)
        }
        do { try await body(cluster.nodes) } catch { Issue.record(error) }
        await cluster.stop()
        try? FileManager.default.removeItem(atPath: folder)
    }

    /// Returns the number of parts that have a key at the latest whole point.
    private func countParts(with key: String, on loop: JobLoop) async throws -> Int {
        let bucket = try ArchivePlace(folder).bucket(for: .reading, environment: [:], on: loop)
        let archive: JobLoop.Held<ArchiveReader> = try await loop.holdResult {
            ArchiveReader.open(bucket, cipher: nil, scheduler: loop, then: $0)
        }
        let manifest = try await loop.run { (next: @escaping ArchiveCompletion<PointManifest>) in
            archive.value.manifest(of: archive.value.index.latestWhole?.number ?? 1, then: next)
        }
        let parts: JobLoop.Held<[PartReader]> = try await loop.holdResult { next in
            PointReader(manifest, in: archive.value, scratch: MemoryBucket(scheduler: loop))
                .prepare(manifest.parts.map { PartSelection($0.id) }, then: next)
        }
        var count = 0
        for index in manifest.parts.indices {
            while true {
                let rows = try await loop.run { (next: @escaping ArchiveCompletion<[ChangedRow]>) in
                    parts.value[index].read(then: next)
                }
                let hasKey = rows.contains { Array(buffer: $0.key).firstRange(of: Array(key.utf8)) != nil }
                if hasKey { count += 1 }
                if hasKey || rows.isEmpty { break }
            }
        }
        return count
    }

    @Test func `a clean stop leaves all writes in the archive, although no point was due`() async throws {
        try await withCluster([folder], every: .seconds(3600)) { nodes in
            try await LoopClient.all(of: nodes[0])[0].create()
            try await nodes[0].wait { $0.archive?.window != nil }
            try await nodes[0].writeEachKind("last")
            await nodes[0].stop(grace: .seconds(60))
            let loop = JobLoop()
            let count = try? await countParts(with: "last", on: loop)
            await loop.shutDown()
            #expect(count == 3)
        }
    }

    @Test func `points have all kinds of data, also after the archiver has stopped`() async throws {
        try await withCluster([nil, folder, folder]) { nodes in
            let plain = nodes[0]
            let loop = try #require(nodes[1].server.archive).loop
            #expect(plain.server.archive == nil)
            try await LoopClient.all(of: plain)[0].create()
            try await plain.writeEachKind("before")
            try await plain.wait { $0.archive?.window != nil }
            try await plain.wait { _ in try await countParts(with: "before", on: loop) == 3 }

            try await plain.wait { $0.problems == [] }
            let first = await plain.clusterStatus().archive?.archiver == nodes[1].name ? 1 : 2
            let next = try #require(nodes[3 - first].server.archive)
            await nodes[first].stop()
            try await plain.wait { $0.archive?.archiver == next.settings.nodeName }
            try await plain.writeEachKind("later")
            try await plain.wait { _ in try await countParts(with: "later", on: next.loop) == 3 }
            #expect(try await countParts(with: "before", on: next.loop) == 3)
            let gets = await plain.clusterStatus().members.compactMap { $0.load?.gets }
            #expect(gets.allSatisfy { $0 == 0 })
        }
    }

    @Test func `a node serves without its place, reports that, and archives once it is there`() async throws {
        try await withCluster(["\(folder)/archive"]) { nodes in
            try await nodes[0].wait { $0.archiveProblems.contains("node0, archiving to \(folder)/archive: ") }
            try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
            try await nodes[0].wait { $0.archive?.window != nil && $0.archiveProblems.isEmpty }

            let last = await nodes[0].clusterStatus().archive?.lastPoint?.number
            #expect(try await nodes[0].ask(.orderBase) == .done)
            try await nodes[0].wait { $0.archive?.lastPoint?.number != last }
        }
    }

    @Test func `a node with the setting takes an order before the logbook names it`() async throws {
        try await withCluster([folder]) { nodes in
            let (server, loop) = (nodes[0].server, nodes[0].server.control.eventLoop)
            // It adds itself again twice a second, so one round could pass by chance.
            for request in [LogbookRequest.orderBase, .orderAdoption(place: folder), .orderBase] {
                await withCheckedContinuation { (done: CheckedContinuation<Void, Never>) in
                    loop.execute {
                        let ports = SnapshotService.Ports(to: server, on: loop)
                        var loss = LogbookWrite()
                        loss.cleared = [LogbookTag.candidate.range]
                        Logbook(groups: ports, scheduler: ports).write(loss) { _ in done.resume() }
                    }
                }
                let answer = try await nodes[0].ask(request)
                #expect(answer == .done)
            }
        }
    }

    @Test func `a cluster without the setting shows no archive, and takes no order`() async throws {
        try await withCluster([nil]) { nodes in
            let answer = try await nodes[0].ask(.orderAdoption(place: folder))
            #expect(answer == .failed(ApplyFailure(.refused, "no member runs with --archive")))
            #expect(await nodes[0].clusterStatus().archive == nil)
        }
    }

    @Test func `a folder in the data directory, and missing keys, are mistakes of their settings`() async throws {
        try FileManager.default.createDirectory(atPath: folder, withIntermediateDirectories: false)
        defer { try? FileManager.default.removeItem(atPath: folder) }
        try FileManager.default.createSymbolicLink(atPath: "\(folder)/link", withDestinationPath: ".")
        func wrongSetting(_ place: String, keyFile: String? = nil) async -> String? {
            var configuration = ArchiveConfiguration()
            configuration.place = place
            configuration.keyFile = keyFile
            do throws(ArchiveConfiguration.Flaw) {
                try await configuration.open(
                    beside: "\(folder)/data", environment: ["AWS_ENDPOINT_URL_S3": "http://127.0.0.1:1"])
                return nil
            } catch {
                return error.key
            }
        }
        for path in ["", "data", "data/a", "link/data/a", "b/../data/a"] {
            #expect(await wrongSetting("\(folder)/\(path)") == "archive", "\(path)")
        }
        #expect(await wrongSetting("\(folder)/data2") == nil)
        #expect(await wrongSetting("s3://backups") == "archive")
        #expect(await wrongSetting("\(folder)/a", keyFile: "\(folder)/key") == "archive-key-file")
    }
}
