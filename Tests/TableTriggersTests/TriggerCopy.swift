import GroupSnapshots
import IdealComponents
import TableEngine
import TableTriggers

/// A running copy of a trigger, and what it has done. Records are given by the numbers of their writes.
final class TriggerCopy {
    let port: IdealStreamPort
    let function: IdealFunction
    var runTime: Duration = .milliseconds(10)
    private(set) var job: TriggerJob?
    private(set) var batches: [[Int]] = []
    private(set) var events: [TriggerEvent] = []
    private(set) var end: TriggerEnd?

    init(on streams: IdealStreams, configure: (inout TriggerSettings) -> Void = { _ in }) {
        var settings: TriggerSettings = TriggerSettings()
        configure(&settings)
        port = IdealStreamPort(to: streams, for: streams.clock)
        function = IdealFunction(on: streams.clock, for: streams.clock)
        function.begin = { [self] batch in
            batches.append(batch.map { streams.written.firstIndex(of: $0) ?? -1 })
            return runTime
        }
        job = TriggerJob(settings, process: "host", streams: port, function: function, scheduler: streams.clock) {
            self.events.append($0)
        }
        job?.run { self.end = $0 }
    }

    var skipped: [TriggerPosition] {
        events.compactMap { if case .skipped(let record) = $0 { record.position } else { nil } }
    }

    /// Makes the next runs of the function have these outcomes.
    func answer(_ outcomes: DeliveryOutcome...) {
        var rest: ArraySlice<DeliveryOutcome> = outcomes[...]
        function.finish = { _ in rest.popFirst() ?? .returned(failures: []) }
    }

    func cutOff() { port.disturb = { ($0.delay, $0.failure) = (nil, .unavailable("cut")) } }
}

extension IdealStreams {
    convenience init(records: Int) {
        self.init()
        setStream(isEnabled: true)
        write(records)
    }

    var stored: TriggerCheckpoint? { checkpoint.flatMap { TriggerCheckpoint($0) } }

    func run(_ seconds: Double) { clock.run(for: .seconds(seconds)) }
}
