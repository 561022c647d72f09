import IdealComponents
import TableEngine
import TableTriggers
import Testing

@Suite struct DeliveryTests {
    private let streams: IdealStreams = IdealStreams(records: 4)

    @Test func `batches arrive in order, and the lag is reported`() {
        let copy = TriggerCopy(on: streams) { $0.batchSize = 3 }
        streams.run(12)
        #expect(copy.batches == [[0, 1, 2], [3]] && streams.stored?.position == streams.written[3])
        #expect(copy.events.contains { if case .progressed(0, 4, _) = $0 { true } else { false } })
        #expect(copy.events.dropFirst(2) == [.progressed(delivered: 4, behind: 0, age: .zero)])
    }

    @Test func `a batch is repeated from the lowest of its failures`() {
        let copy = TriggerCopy(on: streams)
        copy.answer(.returned(failures: [3, 1].map { streams.written[$0].record }))
        streams.run(1)
        #expect(copy.batches == [[0, 1, 2, 3], [1, 2, 3]])
    }

    @Test func `an unknown identifier fails the whole batch`() {
        let copy = TriggerCopy(on: streams)
        copy.answer(.returned(failures: [streams.written[3].record, 1]))
        streams.run(1)
        #expect(copy.batches == [[0, 1, 2, 3], [0, 1], [2, 3]])
    }

    @Test func `without a limit, a record is repeated with growing pauses, and holds up the rest`() {
        let copy = TriggerCopy(on: streams) { $0.batchSize = 1 }
        copy.function.finish = { _ in .failed("") }
        streams.run(300)
        #expect((17...22).contains(copy.batches.count) && Set(copy.batches) == [[0]] && copy.skipped.isEmpty)
    }

    @Test func `with a limit, only the failing record is skipped`() {
        let copy = TriggerCopy(on: streams) { $0.attemptLimit = 2 }
        copy.function.finish = { $0.contains(streams.written[2]) ? .failed("") : .returned(failures: []) }
        streams.run(3)
        #expect(copy.batches == [[0, 1, 2, 3], [0, 1], [2, 3], [2], [2], [3]])
        #expect(copy.skipped == [streams.written[2]] && streams.stored?.gaps == 1)
    }

    @Test func `a timeout counts as an attempt, and an unavailable function does not`() {
        let copy = TriggerCopy(on: streams) { ($0.attemptLimit, $0.batchSize, $0.timeout) = (1, 1, .seconds(1)) }
        copy.function.finish = { _ in .unavailable("") }
        streams.run(1)
        #expect(copy.skipped.isEmpty)
        copy.runTime = .seconds(2)
        streams.run(8)
        #expect(copy.skipped == streams.written)
    }

    @Test func `an interruption halves the batch, but skips nothing`() {
        let copy = TriggerCopy(on: streams) { $0.attemptLimit = 1 }
        copy.function.finish = { _ in .interrupted("") }
        streams.run(20)
        #expect(copy.batches.prefix(4) == [[0, 1, 2, 3], [0, 1], [0], [0]] && copy.batches.count < 14)
        #expect(copy.skipped.isEmpty)
    }

    @Test func `skips in a row slow down`() {
        let copy = TriggerCopy(on: streams) { ($0.attemptLimit, $0.batchSize) = (1, 1) }
        copy.function.finish = { _ in .failed("") }
        streams.run(1)
        #expect((2...3).contains(copy.skipped.count))
    }

    @Test func `each record has its own attempts`() {
        let copy = TriggerCopy(on: streams) { ($0.attemptLimit, $0.batchSize) = (2, 1) }
        copy.answer(.failed(""), .returned(failures: []), .failed(""))
        streams.run(3)
        #expect(copy.batches == [[0], [0], [1], [1], [2], [3]] && copy.skipped.isEmpty)
    }

    @Test func `the next batch is read while the function runs`() {
        let copy = TriggerCopy(on: streams) { $0.batchSize = 2 }
        copy.runTime = .seconds(1)
        streams.run(0.5)
        // A read takes longer than the rest of this test from now on, and so does any swap but the first.
        var calls = 0
        copy.port.disturb = { fate in
            calls += 1
            if calls > 1 { fate.delay = .seconds(5) }
        }
        streams.run(1)
        #expect(copy.batches == [[0, 1], [2, 3]])
    }

    @Test func `a new name can begin after the newest record, and an old one goes on`() {
        let first = TriggerCopy(on: streams) { $0.beginsAtEnd = true }
        streams.run(1)
        first.job?.stop()
        streams.run(1)
        streams.write(2)
        let second = TriggerCopy(on: streams) { $0.beginsAtEnd = true }
        streams.run(1)
        #expect(first.batches.isEmpty && second.batches == [[4, 5]])
    }

    @Test func `the good part of a failed batch is saved before the pause`() {
        let copy = TriggerCopy(on: streams)
        copy.function.finish = { _ in .returned(failures: [streams.written[2].record]) }
        streams.run(1)
        #expect(streams.stored?.position == streams.written[1])
    }

    @Test func `while a failing record is searched, a batch only doubles`() {
        streams.write(12)
        let copy = TriggerCopy(on: streams) { $0.batchSize = 8 }
        copy.answer(.failed(""), .failed(""))
        streams.run(3)
        #expect(copy.batches.map(\.count) == [8, 4, 2, 4, 8, 2])
    }
}
