import ArgumentParser
import ClusterLoadGenerator
import Logging
import Ring
import Testing

@testable import toystore_bench

@Suite struct TimeLimitTests {
    @Test(arguments: [(nil, 12), (12, 12), (6, 6), (2, 2), (0, 1)] as [(Int?, Int)])
    func `a time limit leaves out passes, and does not change the time of one`(seconds: Int?, expected: Int) {
        let start = ContinuousClock.now
        var passes = 0
        let best = BestRound(
            of: 3, passes: 4, within: seconds.map { .seconds($0) }, now: { start + .seconds(passes) },
            pass: { passes += 1 })
        #expect(passes == expected)
        #expect(best.secondsPerPass == 1)
        #expect(best.isCutShort == (expected < 12))
    }

    @Test func `the rounds share the time limit, and the fastest counts`() {
        var time = ContinuousClock.now
        var seconds = [4, 2, 2, 4]
        let best = BestRound(
            of: 3, passes: 100, within: .seconds(12), now: { time }, pass: { time += .seconds(seconds.removeFirst()) })
        #expect(best.secondsPerPass == 2)
    }

    @Test func `there is a time limit unless the amount of work is given`() throws {
        #expect(try RingCommand.parse([]).timeLimit != nil)
        #expect(try RingCommand.parse(["--millions", "20"]).timeLimit == nil)
        #expect(try LoadCommand.parse([]).plan(targets: []).writingLimit != nil)
        #expect(try LoadCommand.parse(["--keys", "100000"]).plan(targets: []).writingLimit == nil)
    }

    @Test func `a ring shows each figure at once, and its report names what was cut short`() {
        var lines: [String] = []
        let row = RingReport.Row(members: 3, .standard, lookups: 1_000_000, within: .zero) { lines.append($0) }
        #expect(lines.map { String($0.prefix { $0 != ":" }) } == ["build", "token → owners", "key → owners"])
        let report = RingReport(partitions: 16, machine: .current, rows: [row])
        #expect(report.text.contains("\ncut short: the time limit has ended measurements with 3 members;"))
    }

    @Test(.timeLimit(.minutes(2)))
    func `a load uses only the keys that were written in time, and says so`() async throws {
        let command = try LoadCommand.parse([
            "--nodes", "1", "--engine", "memory", "--mix", "get", "--duration", "3s", "--warmup", "0", "--keys",
            "100000000", "--connections", "2", "--threads", "2", "--in-flight", "2",
        ])
        let logger = Logger(label: "test") { _ in SwiftLogNoOpLogHandler() }
        let cluster = try await OwnCluster.start(command.nodes, valueByteCount: 100, logger: logger)
        var plan = command.plan(targets: cluster.endpoints)
        plan.writingLimit = .seconds(3)
        let (report, _) = try await command.measure(plan, on: cluster, logger: logger)
        await cluster.stop()

        #expect(report.flaw == nil && report.absent == 0)
        #expect(report.omittedKeys != nil && !report.load.contains("100,000,000 keys"))
        #expect(report.text.contains("\nleft out: "))
    }
}
