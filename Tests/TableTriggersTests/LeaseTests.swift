import IdealComponents
import TableEngine
import TableTriggers
import Testing

@Suite struct LeaseTests {
    private let streams: IdealStreams = IdealStreams(records: 2)

    @Test func `a delivery may outlast the lease, whose length is that of the holder`() {
        let first = TriggerCopy(on: streams)
        first.runTime = .seconds(40)
        streams.run(1)
        let second = TriggerCopy(on: streams) { $0.lease = .seconds(2) }
        streams.run(45)
        #expect(first.batches == [[0, 1]] && streams.stored?.position == streams.written[1])
        #expect(second.events == [.waiting(holder: streams.stored?.holder ?? "")])
    }

    @Test func `a holder that is cut off ends its function before another copy takes over`() {
        let first = TriggerCopy(on: streams) { ($0.attemptLimit, $0.batchSize) = (1, 1) }
        first.runTime = .seconds(40)
        streams.run(0.1)
        first.cutOff()
        let second = TriggerCopy(on: streams)
        streams.run(13)
        #expect(!first.function.isRunning && second.batches.isEmpty && first.events.contains(.clusterFailed("cut")))
        streams.run(3)
        first.port.disturb = { _ in }
        streams.run(3)
        #expect(first.batches == [[0]] && first.skipped.isEmpty && second.batches == [[0, 1]])
        #expect(first.events.last == .waiting(holder: streams.stored?.holder ?? ""))
    }

    @Test func `lost replies cost neither the lease nor a repetition`() {
        let copy = TriggerCopy(on: streams) { $0.batchSize = 1 }
        var calls: Int = 0
        copy.port.disturb = { fate in
            calls += 1
            if calls % 3 != 0 { fate.failure = .unavailable("") }
        }
        streams.run(3)
        #expect(copy.batches == [[0], [1]] && streams.stored?.position == streams.written[1])
    }

    @Test(arguments: [(3, [2]), (9, [0, 1, 2])])
    func `a stop lets a short delivery finish, and hands over at once`(seconds: Int, rest: [Int]) {
        let first = TriggerCopy(on: streams)
        first.runTime = .seconds(seconds)
        streams.run(1)
        let second = TriggerCopy(on: streams)
        first.job?.stop()
        streams.write(1)
        streams.run(3.5)
        #expect(first.end == .stopped && second.batches == [rest])
    }

    @Test func `all copies of a removed name end`() {
        let copies: [TriggerCopy] = [TriggerCopy(on: streams), TriggerCopy(on: streams)]
        streams.run(1)
        streams.swap(streams.checkpoint, for: nil)
        streams.run(3)
        #expect(copies.map(\.end) == [.removed, .removed] && streams.checkpoint == nil)
    }

    @Test func `a denial ends the trigger and its function`() {
        let copy = TriggerCopy(on: streams)
        copy.runTime = .seconds(40)
        streams.run(1)
        copy.port.disturb = { ($0.delay, $0.failure) = (nil, .denied("revoked")) }
        streams.run(2)
        #expect(copy.end == .failed(.denied("revoked")) && !copy.function.isRunning)
    }

    @Test(arguments: ["x", "2 1 2 3 4 5 ", "1 1 2 3 4 5", "1 01 2 3 4 5 ", "1 1 2 3 4 18446744073709551615 a"])
    func `a checkpoint of another format is left alone`(_ text: String) {
        streams.swap(nil, for: text)
        let copy = TriggerCopy(on: streams)
        streams.run(1)
        #expect(copy.end == .unreadableCheckpoint && streams.checkpoint == text)
    }

    @Test func `the stored format stays readable`() throws {
        let found: TriggerCheckpoint = try #require(TriggerCheckpoint("1 10 20 3 4 2001 host pid 7 ab"))
        #expect(
            (found.position, found.gaps, found.holder) == (TriggerPosition(stream: 10, record: 20), 3, "host pid 7 ab"))
    }

    @Test func `a slow renewal counts from when it was sent`() {
        let copy = TriggerCopy(on: streams)
        copy.runTime = .seconds(40)
        streams.run(1)
        copy.port.disturb = { $0.delay = .seconds(4) }
        streams.run(2)
        copy.cutOff()
        streams.run(10)
        #expect(copy.function.isRunning)
        streams.run(1)
        #expect(!copy.function.isRunning)
    }
}
