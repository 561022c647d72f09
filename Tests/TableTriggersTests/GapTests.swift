import IdealComponents
import TableEngine
import TableTriggers
import Testing

@Suite struct GapTests {
    private let streams: IdealStreams = IdealStreams(records: 2)

    @Test func `a new name needs a stream`() {
        let empty: IdealStreams = IdealStreams()
        let copy = TriggerCopy(on: empty)
        empty.run(1)
        #expect(copy.end == .lacksStream && empty.checkpoint == nil)
    }

    @Test func `a new name begins with the oldest record of the latest stream`() {
        renew()
        streams.purge()
        streams.write(1)
        let copy = TriggerCopy(on: streams)
        streams.run(1)
        #expect(copy.batches == [[3]] && streams.stored?.gaps == 0)
    }

    @Test func `an expired iterator is replaced`() {
        let copy: TriggerCopy = interrupt {
            streams.write(1)
            streams.tables.wait(.seconds(1000))
        }
        #expect(copy.batches == [[0, 1], [2]] && streams.stored?.gaps == 0)
    }

    @Test func `trimmed records are reported, even before the first success`() {
        let copy = TriggerCopy(on: streams)
        copy.answer(.unavailable(""))
        streams.run(0.05)
        streams.purge()
        streams.write(1)
        streams.run(1)
        let start: TriggerPosition = TriggerPosition(stream: streams.labels[0], record: 0)
        #expect(
            copy.batches == [[0, 1], [2]] && copy.events.contains(.trimmed(after: start, through: streams.written[1])))
    }

    @Test func `each later stream is read to its end, and announced`() {
        let copy: TriggerCopy = interrupt {
            streams.write(1)
            renew()
            renew()
        }
        let expected: [TriggerEvent] = zip(streams.labels, streams.labels.dropFirst()).flatMap {
            [.streamEnded($0), .streamChanged(from: $0, to: $1)]
        }
        #expect(copy.batches == [[0, 1], [2], [3], [4]] && Array(copy.events.dropFirst(2)) == expected)
    }

    @Test func `a forgotten stream is reported, and a later one is awaited`() {
        let copy: TriggerCopy = interrupt {
            streams.write(1)
            streams.setStream(isEnabled: false)
            streams.tables.wait(.seconds(90_000))
        }
        #expect(copy.events.last == .streamForgotten(after: streams.written[1]))
        renew()
        streams.run(2)
        #expect(copy.batches == [[0, 1], [3]])
    }

    private func renew() {
        streams.setStream(isEnabled: false)
        streams.setStream(isEnabled: true)
        streams.write(1)
    }

    /// Changes something between two reads of a trigger.
    private func interrupt(_ change: () -> Void) -> TriggerCopy {
        let copy = TriggerCopy(on: streams)
        streams.run(1)
        change()
        streams.run(1)
        return copy
    }
}
