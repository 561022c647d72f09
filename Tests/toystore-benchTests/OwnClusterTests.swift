import ArgumentParser
import ClusterLoadGenerator
import Foundation
import Logging
import Testing

@testable import toystore_bench

@Suite("A cluster in this process")
struct OwnClusterTests {
    @Test(
        "A short load on three nodes gives figures and histograms, and leaves nothing else behind",
        .timeLimit(.minutes(2)))
    func endToEnd() async throws {
        let place = FileManager.default.temporaryDirectory.appendingPathComponent(
            "toystore-bench-test-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: place, withIntermediateDirectories: true)
        defer { try? FileManager.default.removeItem(at: place) }
        let histogram = place.appendingPathComponent("latency.hgrm")
        // With routes, no write is forwarded. A forwarded one can end as unknown if a thread stands still for 100 ms.
        let command = try LoadCommand.parse([
            "--duration", "3s", "--warmup", "100ms", "--keys", "300", "--durability", "none", "--data-dir", place.path,
            "--connections", "6", "--in-flight", "4", "--histogram", histogram.path, "--route",
        ])
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let cluster = try await OwnCluster.start(command.nodes, valueByteCount: 100, logger: logger)
        let plan = command.plan(targets: cluster.endpoints)
        let (report, tally) = try await command.measure(plan, on: cluster, logger: logger)
        await cluster.stop()
        try HistogramFile(path: histogram.path).write(tally, of: command.load.mix)

        #expect(report.operations.map(\.name) == ["put", "get"])
        for operation in report.operations {
            #expect(operation.operations > 0 && operation.perSecond > 0, "\(operation.name)")
            #expect(operation.failures.isEmpty, "\(operation.failures)")
        }
        #expect(report.absent == 0 && report.unwrittenKeys == 0 && report.unsent == 0)
        #expect(report.cpuSeconds > 0 && report.nodesInProcess && report.flaw == nil)
        #expect(report.text.contains("3 in this process"))
        let again = try JSONDecoder().decode(LoadReport.self, from: Data(report.json.utf8))
        #expect(again.operations.map(\.operations) == report.operations.map(\.operations))
        #expect(
            try FileManager.default.contentsOfDirectory(atPath: place.path).sorted() == [
                "latency.get.hgrm", "latency.put.hgrm",
            ])
        let text = try String(contentsOf: place.appendingPathComponent("latency.put.hgrm"), encoding: .utf8)
        #expect(text.contains("1/(1-Percentile)") && text.contains("#[Mean"))
    }

    @Test("The command fails if no request was answered", .timeLimit(.minutes(1)))
    func nothingAnswered() async throws {
        // A key has only one replica on a single node, so each of these writes is rejected.
        let command = try LoadCommand.parse([
            "--nodes", "1", "--engine", "memory", "--w", "2", "--mix", "put", "--duration", "100ms", "--warmup", "0",
        ])
        await #expect(throws: LoadReport.Flaw(description: "no request was answered")) { try await command.run() }
    }
}
