import Causality
import ClusterMessages
import Coordinator
import NodeControl
import NodeRequests
import StateMachines
import Testing

@testable import NodeMetrics

extension MetricsRecorder {
    func record(
        _ operation: AnsweredRequest.Operation, _ outcome: AnsweredRequest.Outcome = .ok, microseconds: Int64,
        shard: Int = 0
    ) {
        record(
            AnsweredRequest(
                operation: operation, interface: .http, outcome: outcome, nanoseconds: microseconds * 1000, shard: shard
            ))
    }

    func lines(of node: NodeReadings? = nil, in format: MetricsSnapshot.Format = .prometheus) -> [String] {
        snapshot(node: node, process: nil).text(in: format).split(separator: "\n").map { String($0) }
    }
}

@Suite struct RecorderTests {
    let recorder = MetricsRecorder(shards: 4, factory: nil)

    @Test func `buckets are cumulative, and include their bound`() {
        for microseconds: Int64 in [1000, 1001, 20_000_000] {
            recorder.record(.delete, .timeout, microseconds: microseconds)
        }
        let (lines, name) = (recorder.lines(), "toystore_request_duration_seconds")
        let labels = #"operation="delete",interface="http",outcome="timeout""#
        for (bound, count) in [("0.0005", 0), ("0.001", 1), ("0.0025", 2), ("10.0", 2), ("+Inf", 3)] {
            #expect(lines.contains("\(name)_bucket{\(labels),le=\"\(bound)\"} \(count)"))
        }
        #expect(lines.contains("\(name)_sum{\(labels)} 20.002001"))
        #expect(lines.contains("toystore_requests_total{\(labels)} 3"))
        #expect(lines.count { $0.hasPrefix("\(name)_count") } == 1)
    }

    @Test func `a duration is in the first bucket whose bound it does not exceed`() {
        let bounds = LatencyDistribution.bounds
        let sixteenths = (0...58).flatMap { shift in (Int64(16)..<32).map { $0 << shift } }
        for duration in (bounds + sixteenths).flatMap({ [$0 - 1, $0, $0 + 1] }) + [.min, -1, 0, 1, 7, 8, .max] {
            let expected = bounds.firstIndex { duration <= $0 } ?? bounds.count
            #expect(LatencyDistribution.bucket(of: duration) == expected, "\(duration) ns")
        }
    }

    @Test func `OpenMetrics has units, names a counter without its suffix, and marks its end`() {
        let lines = recorder.lines(in: .openMetrics)
        #expect(lines.contains("# TYPE toystore_storage_written_bytes counter"))
        #expect(lines.contains("# UNIT toystore_storage_written_bytes bytes"))
        #expect(lines.contains("toystore_storage_written_bytes_total 0"))
        #expect(lines.last == "# EOF")
    }

    @Test func `every event is exported exactly once`() {
        for event in CountedEvent.allCases {
            recorder.count(event, times: 1000 + event.rawValue)
        }
        let values = recorder.lines().filter { !$0.hasPrefix("#") }.compactMap { line in
            line.split(separator: " ").last.flatMap { Int($0) }
        }
        #expect(values.filter { $0 > 0 }.sorted() == CountedEvent.allCases.map { 1000 + $0.rawValue })
    }

    @Test func `threads that record at the same time lose nothing`() async {
        await withTaskGroup { group in
            for shard in 0..<8 {
                group.addTask { for _ in 0..<2000 { recorder.record(.get, microseconds: 5, shard: shard) } }
            }
        }
        #expect(recorder.load.gets == 16_000)
    }

    @Test func `the load counts since the start, and has the latencies of the last ten ticks`() {
        for microseconds: Int64 in 1...1000 {
            recorder.record(.get, microseconds: microseconds)
        }
        #expect((recorder.load.p50Microseconds, recorder.load.p99Microseconds) == (500, 990))
        for _ in 0..<9 { recorder.tick() }
        #expect(recorder.load.p50Microseconds == 500)
        recorder.tick()
        #expect(MemberLoad(recorder.load).p50Microseconds == nil)
        recorder.record(.put, .conflict, microseconds: 4500)
        recorder.record(.delete, .unavailable, microseconds: 4500)
        let load = recorder.load
        #expect([load.gets, load.puts, load.failures, load.p50Microseconds] == [1000, 2, 1, 4500])
    }

    @Test func `an answered request has its kind, its interface, its outcome and its duration`() {
        let delete = KeyRequest.put(PutRequest(key: ByteBuffer(string: "key"), content: .tombstone))
        let pending = PendingRequest(delete, via: .rpc, at: Instant(nanoseconds: 2))
        #expect(
            pending.answered(with: .failed(.preconditionFailed), by: 3, at: Instant(nanoseconds: 7))
                == AnsweredRequest(operation: .delete, interface: .rpc, outcome: .conflict, nanoseconds: 5, shard: 3))
    }

    @Test func `atomic operations are counted by their outcomes, and conditional plain writes are not`() {
        let (recorder, key) = (MetricsRecorder(shards: 1, factory: nil), ByteBuffer(string: "key"))
        func count(_ request: KeyRequest, _ response: KeyResponse) -> [CountedEvent] {
            let before = CountedEvent.allCases.map(recorder.count(of:))
            recorder.record(PendingRequest(request, via: .http, at: .zero).answered(with: response, by: 0, at: .zero))
            return CountedEvent.allCases.filter { recorder.count(of: $0) != before[$0.rawValue] }
        }
        let strict = KeyRequest.atomic(AtomicCommand(AtomicOperation(.delete), on: key))
        let yielding = CountedDelete(of: key).first
        let written = KeyResponse.written(dot: Dot(actor: ActorID(node: .zero, epoch: 1), counter: 1), object: nil)
        #expect(count(strict, written) == [.atomicDone])
        #expect(count(strict, .returned(key, dot: written.dot)) == [.atomicDone])
        #expect(count(strict, .returned(key, dot: nil)) == [.atomicConditionFailed])
        #expect(count(yielding, .failed(.preconditionFailed)) == [.atomicConditionFailed])
        #expect(count(strict, .absent) == [.atomicConditionFailed])
        #expect(count(yielding, .absent) == [])
        #expect(count(strict, .failed(.invalid("not a number"))) == [.atomicNotApplied])
        #expect(count(strict, .failed(.storage("full", outcome: .unknown))) == [.atomicUnknown])
        #expect(count(.put(PutRequest(key: key, content: .tombstone, precondition: .absent)), written) == [])
    }
}
