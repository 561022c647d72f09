import ClusterMessages
import MetricsTestKit
import NodeControl
import Testing

@testable import NodeMetrics

@Suite struct UsageTests {
    let recorder = MetricsRecorder(shards: 1, factory: nil)

    private func call(_ table: String, times: Int = 1, exists: Bool = true) {
        for _ in 0..<times {
            recorder.tables.record(exists ? .ok : .failed, nanoseconds: 1, for: table, exists: exists)
        }
    }

    @Test func `rates cover ten ticks, and leave out the commands without a database`() {
        for outcome in CallOutcome.allCases {
            recorder.record(command: outcome, in: 3, isWrite: true, nanoseconds: nil)
        }
        recorder.record(command: .ok, in: nil, isWrite: false, nanoseconds: 5)
        var expected = DataUsage(.database, name: "3")
        expected.requestsPerSecond = 0.4
        expected.errorsPerSecond = 0.1
        expected.failuresPerSecond = 0.2
        for _ in 0..<10 {
            recorder.tick()
            #expect(recorder.usage == [expected])
        }
        recorder.tick()
        #expect(recorder.usage.isEmpty)
        let load = recorder.load
        #expect([load.gets, load.puts, load.failures] == [0, 4, 2])
    }

    @Test func `only a table that is known to exist gets a label, and then its failures count`() {
        call("real")
        for number in 0..<1000 { call("missing\(number)", times: 3, exists: false) }
        call("real", exists: false)
        #expect(recorder.tables.busiestNames == ["real"])
        #expect(recorder.lines().contains(#"toystore_table_calls_total{table="real",outcome="failed"} 1"#))
    }

    @Test func `the busiest tables are reported, however many others there are`() {
        call("early", times: 5)
        for number in 0..<2 * UsageMeters.capacity { call("table\(number)") }
        recorder.tick()
        call("late", times: 9)
        recorder.tick()
        for names in [recorder.tables.busiestNames, recorder.usage.map(\.name)] {
            #expect(names.count == DataUsage.tableLimit && names.starts(with: ["late", "early"]))
        }
    }

    @Test func `a table that was busy long ago gives way`() {
        call("early", times: 5)
        for _ in 0..<300 { recorder.tick() }
        call("late")
        #expect(recorder.tables.busiestNames == ["late", "early"])
    }

    @Test func `a reader gets only its own tables`() {
        call("shop")
        call("salaries")
        var snapshot = recorder.snapshot(node: nil, process: nil)
        snapshot.keepTables { $0 == "shop" }
        let text = snapshot.text(in: .prometheus)
        #expect(text.contains(#"table="shop""#) && !text.contains("salaries"))
    }

    @Test func `a backend does not keep the counters of a deleted table`() {
        let backend = TestMetrics()
        let forwarding = MetricsRecorder(shards: 1, factory: backend)
        func countSeries() -> Int {
            forwarding.forward(nil)
            return backend.counters.count { $0.label == "toystore_table_calls_total" }
        }
        forwarding.tables.record(.ok, nanoseconds: 1, for: "shop", exists: true)
        #expect(countSeries() == CallOutcome.allCases.count)
        forwarding.tables.close("shop")
        #expect(countSeries() == 0)
    }

    @Test func `the reports of members add up`() {
        call("shop", times: 3)
        recorder.record(command: .failed, in: 0, isWrite: false, nanoseconds: 2_000_000)
        recorder.tick()
        var size = DataUsage(.table, name: "shop")
        size.items = 7
        let merged = DataUsage.merging(recorder.usage + [size] + recorder.usage)
        #expect(merged.map(\.requestsPerSecond) == [0.6, 0.2])
        #expect(merged.map(\.failuresPerSecond) == [0, 0.2])
        #expect(merged.map(\.items) == [7, nil])
        #expect(merged.last?.p99Microseconds == 1996)
    }
}
