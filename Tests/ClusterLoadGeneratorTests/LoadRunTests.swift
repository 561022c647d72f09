import ClusterLoadGenerator
import Coordinator
import NIOCore
import PortFixture
import RPC
import Testing

@Suite("A load test", .timeLimit(.minutes(1)))
struct LoadRunTests {
    @Test("Every key is written once before the test, also with several loops", arguments: [1, 3])
    func writingAllKeys(threads: Int) async throws {
        try await withLoad(.proper) {
            $0.threads = threads
            $0.keys = 500
            // While all keys are written, fewer requests may be in flight than this.
            $0.pace = .open(rate: 1000, limit: 4096)
        } _: { run, node in
            let result = await run.writeAllKeys()
            #expect(result.tally.puts.latencies.count == 500 && result.firstUnsentKey == nil)
            #expect(result.writtenKeyEnd == 500)
            #expect(result.tally.timeline.seconds.map(\.operations).reduce(0, +) == result.tally.answeredInTime)
            #expect(result.tally.failures == 0 && node.largestBatch <= 16)
            #expect(node.writes.count == 500 && node.writes.values.allSatisfy { $0 == 1 })
        }
    }

    @Test("A closed loop counts every request that it sends")
    func closedLoop() async throws {
        try await withLoad(.proper) {
            $0.keys = 10
            $0.duration = .seconds(3600)
            $0.pace = .closed(inFlight: 4)
        } _: { run, node in
            let result = try await run.measure(until: node, hasReceived: 500)
            let (puts, gets) = (result.tally.puts.latencies.count, result.tally.gets.latencies.count)
            #expect(puts > 0 && gets > 0 && puts + gets == node.requests)
            #expect(result.tally.absent == gets)
            #expect(result.tally.failures == 0 && result.tally.unsent == 0)
            #expect(result.window > 0)
            #expect(result.processTime >= result.generatorTime && result.generatorTime > 0)
            #expect(result.tally.answeredInTime <= puts + gets)
            #expect(result.tally.answeredInTime >= puts + gets - 12)
        }
    }

    @Test func `the keys that a node has acknowledged and does not find are missing`() async throws {
        try await withLoad(.proper) {
            ($0.keys, $0.mix, $0.duration) = (10, .getOnly, .seconds(3600))
        } _: { run, node in
            _ = await run.writeAllKeys()
            let tally = try await run.measure(until: node, hasReceived: 100).tally
            #expect(tally.faults == ReadFaults(missing: node.requests - 10))
        }
    }

    @Test func `the keys that a scan skips are missing`() async throws {
        try await withLoad(.listing(only: 999_999)) {
            ($0.keys, $0.valueByteCount, $0.mix, $0.duration) = (10, 0, OperationMix(.e), .seconds(3600))
        } _: { run, node in
            _ = await run.writeAllKeys()
            let tally = try await run.measure(until: node, hasReceived: 100).tally
            #expect(tally[.scan].latencies.count > 0 && tally.faults.missing >= tally[.scan].latencies.count)
        }
    }

    @Test func `the put of a read-modify-write has the context of its read`() async throws {
        try await withLoad(.proper) {
            ($0.mix, $0.duration) = (OperationMix(.f), .seconds(3600))
        } _: { run, node in
            let tally = try await run.measure(until: node, hasReceived: 100).tally
            #expect(node.putsWithContext > 0 && node.putsWithContext == tally[.readModifyWrite].latencies.count)
        }
    }

    @Test func `the timeline has the seconds of a stall, also at its end`() {
        var timeline = LoadTimeline()
        for (time, latency) in [(100, 5000), (200, 9000), (2_100_000_000, nil)] as [(Int64, Int64?)] {
            timeline.count(at: time, latency: latency)
        }
        let seconds = timeline.seconds(within: 3_999_000_000)
        #expect(seconds.map(\.operations) == [2, 0, 0, 0] && seconds.map(\.failures) == [0, 0, 1, 0])
        #expect(seconds[0].maxLatency == 9)
    }

    @Test("An open loop sends requests at its rate")
    func openLoop() async throws {
        try await withLoad(.proper) {
            $0.threads = 2
            $0.pace = .open(rate: 1000, limit: 1000)
        } _: { run, node in
            let tally = await run.measure().tally
            #expect(tally.puts.latencies.count + tally.gets.latencies.count + tally.unsent == 200)
            #expect(node.requests == 200 - tally.unsent)
        }
    }

    // If latency were measured from the sending, only four requests would be slow, and the rest would look fast.
    @Test("If a node stalls an open loop, every request that was due during the stall has its waiting time counted")
    func coordinatedOmission() async throws {
        try await withLoad(.stalling(.milliseconds(400))) {
            $0.connections = 1
            $0.duration = .milliseconds(600)
            $0.mix = .putOnly
            $0.pace = .open(rate: 500, limit: 4)
        } _: { run, _ in
            let result = await run.measure()
            let tally = result.tally
            #expect(tally.puts.latencies.count + tally.unsent == 300)
            // Of 300 requests, the 200 that are due during the stall wait for its end: a third
            // of all for 200 ms or more.
            #expect(tally.puts.latencies.percentile(70) >= 190_000)
            #expect(tally.puts.latencies.percentile(99) >= 390_000)
            // If the generator begins late, the stall can fill all that is left of the time.
            #expect(tally.longestGap >= min(300_000_000, result.window))
        }
    }

    @Test("An open loop reports requests that had no room, and those that got no response")
    func noRoom() async throws {
        try await withLoad(.silent) {
            $0.mix = .getOnly
            $0.duration = .milliseconds(600)
            $0.pace = .open(rate: 1000, limit: 5)
            $0.drain = .milliseconds(20)
        } _: { run, node in
            let tally = await run.measure().tally
            // The run can end before the node has read all its requests.
            while node.requests < 15 { try await Task.sleep(for: .milliseconds(5)) }
            #expect(node.requests == 15)
            #expect(tally.gets.failures(.unanswered) == 15)
            #expect(tally.unsent == 585)
            #expect(tally.gets.latencies.count == 0)
        }
    }

    @Test(
        "Failures are counted by kind, and do not count as fast responses",
        arguments: [
            (RequestFailure.busy(retryAfterMilliseconds: 5), LoadFailureKind.busy),
            (.timeout(required: 2, available: 1, outcome: .unknown), .timeout),
            (.unavailable(required: 2, available: 1, missing: [], outcome: .notApplied), .unavailable),
            (.storage("full", outcome: .unknown), .storage), (.tooLarge(limit: 1), .refused),
        ])
    func failures(failure: RequestFailure, kind: LoadFailureKind) async throws {
        try await withLoad(.failing(failure)) {
            $0.duration = .seconds(3600)
        } _: { run, node in
            let tally = try await run.measure(until: node, hasReceived: 100).tally
            #expect(tally.failures == node.requests && node.requests > 0)
            #expect(tally.puts.failures(kind) + tally.gets.failures(kind) == tally.failures)
            #expect(tally.puts.latencies.count + tally.gets.latencies.count == 0)
            #expect(tally.unknown == (failure.outcome == .unknown ? tally.puts.failures : 0))
            // There are three connections.
            #expect((tally.unknown / 3...tally.unknown).contains(tally.mostUnknownOfOneConnection))
        }
    }

    @Test("A malformed response counts as a failure")
    func babble() async throws {
        try await withLoad(.babbling) {
            $0.duration = .milliseconds(50)
        } _: { run, node in
            let tally = await run.measure().tally
            #expect(tally.puts.failures(.malformed) + tally.gets.failures(.malformed) == node.requests)
        }
    }

    @Test("When a connection is lost its requests fail, and it is reopened")
    func lostConnection() async throws {
        try await withLoad(.hangingUp(after: 20)) {
            $0.connections = 1
            $0.keys = 200
            $0.pace = .closed(inFlight: 4)
        } _: { run, node in
            let tally = await run.writeAllKeys().tally
            #expect((1...4).contains(tally.puts.failures(.connectionLost)))
            #expect(tally.puts.latencies.count + tally.failures == 200)
        }
    }

    @Test("A node that stops is reported as lost, and if no other is left the test ends")
    func lostNode() async throws {
        for isMeasurement in [true, false] {
            let node = try await FakeNode(.proper)
            var plan = LoadPlan(targets: [node.endpoint])
            plan.keys = LoadPlan.keyLimit
            plan.duration = .seconds(3600)
            plan.drain = .milliseconds(200)
            let run = try await LoadRun.open(plan, logger: FakeNode.logger)
            async let result = isMeasurement ? run.measure() : run.writeAllKeys()
            do {
                while node.requests == 0 { try await Task.sleep(for: .milliseconds(5)) }
            } catch {
                // The time limit has passed. The test must not wait for the plan's hour.
                run.stop()
            }
            await node.stop()
            #expect(await result.lostTargets == [node.endpoint])
            await run.close()
        }
        let healthy = try await withLoad(.proper, { _ in }) { run, _ in await run.measure() }
        #expect(healthy.lostTargets.isEmpty)
        try await withLoad(.silent) {
            $0.duration = .seconds(3600)
            $0.drain = .milliseconds(50)
        } _: { run, node in
            let result = try await run.measure(until: node, hasReceived: 1)
            #expect(result.lostTargets == [node.endpoint])
        }
    }

    @Test("A test that is stopped returns what it has measured until then")
    func stopping() async throws {
        try await withLoad(.proper) {
            $0.duration = .seconds(3600)
        } _: { run, _ in
            async let result = run.measure()
            var progress = LoadProgress()
            while progress.answered == 0 {
                progress = await run.progress()
            }
            run.stop()
            #expect(await result.tally.puts.latencies.count + result.tally.gets.latencies.count >= progress.answered)
        }
    }

    @Test("An unreachable target and an invalid plan are typed failures")
    func refusals() async throws {
        let endpoint = Endpoint(host: "127.0.0.1", port: try reservePort())
        await #expect(throws: LoadFailure.self) {
            try await LoadRun.open(LoadPlan(targets: [endpoint]), logger: FakeNode.logger)
        }
        #expect(LoadPlan(targets: []).failure != nil)
        for change: (inout LoadPlan) -> Void in [
            { $0.connections = 0 }, { $0.threads = 13 }, { $0.keys = 0 }, { $0.keys = LoadPlan.keyLimit + 1 },
            { $0.valueByteCount = -1 }, { $0.pace = .closed(inFlight: 0) }, { $0.pace = .open(rate: 0, limit: 1) },
            { $0.duration = .zero }, { $0.warmup = .seconds(-1) },
        ] {
            var plan = LoadPlan(targets: [endpoint])
            #expect(plan.failure == nil)
            change(&plan)
            #expect(plan.failure != nil)
        }
    }
}
