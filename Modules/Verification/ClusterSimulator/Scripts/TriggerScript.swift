import Causality
import GroupSnapshots
import Histories
import IdealComponents
import StateMachines
import TableEngine
import TableTriggers

/// Three copies of a trigger are killed, paused, stopped and cut off. Their calls are lost or late, their function
/// fails, and the stream is purged and replaced.
final class TriggerScript {
    private let streams: IdealStreams
    private var generator: SeededGenerator
    private var settings: TriggerSettings = TriggerSettings()
    private var copies: [TriggerProcess] = []
    private var isCalm: Bool = false
    /// The records that the function has processed, or that a copy has reported as skipped.
    private var settled: Set<Int> = []
    /// The number of records before the checkpoint.
    private var saved: Int = 0
    private var story: [String] = []
    private var violation: Violation?

    init(seed: UInt64) {
        (streams, generator) = (IdealStreams(seed: seed), SeededGenerator(seed: ~seed))
        (settings.lease, settings.timeout, settings.batchSize) = (.seconds(2), .seconds(4), 2 + Int(generator.below(6)))
        settings.attemptLimit = generator.chance(1, in: 2) ? 2 : nil
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        streams.observe = check
        streams.setStream(isEnabled: true)
        copies = (0..<3).map(start)
        for _ in 0..<80 where violation == nil {
            streams.write(Int(generator.below(4)))
            if streams.checkpoint != nil { disturb(Int(generator.below(3))) }
            streams.clock.run(for: time(below: 2000))
        }
        isCalm = true
        for _ in 0..<60 where saved < streams.written.count && violation == nil { streams.clock.run(for: .seconds(1)) }
        require(saved == streams.written.count, "the checkpoint stays at \(saved) of \(streams.written.count) records")
        return violation
    }

    private func disturb(_ index: Int) {
        let (copy, end): (TriggerProcess, Instant) = (copies[index], streams.clock.now.advanced(by: time(below: 6000)))
        switch generator.below(24) {
        case 0..<3:
            copy.kill()
            copies[index] = start(index)
        case 3..<8: copy.pauseEnd = end
        case 8..<12: copy.cutEnd = end
        case 12..<14: copy.job?.stop()
        case 14: streams.purge()
        case 15: for isEnabled in [false, true] { streams.setStream(isEnabled: isEnabled) }
        default: break
        }
    }

    private func start(_ index: Int) -> TriggerProcess {
        let copy: TriggerProcess = TriggerProcess(on: streams.clock)
        let port: IdealStreamPort = IdealStreamPort(to: streams, for: copy)
        port.disturb = { [self] fate in
            let isCut: Bool = streams.clock.now < copy.cutEnd
            fate.delay = time(below: happens(oneIn: 50) ? 3000 : 20)
            guard isCut || happens(oneIn: 8) else { return }
            fate.failure = .unavailable("lost")
            if happens(oneIn: 2) { fate.delay = nil }
        }
        copy.function.begin = { [self] batch in
            check(batch)
            return time(below: happens(oneIn: 6) ? 5000 : 300)
        }
        copy.function.finish = process
        copy.job = TriggerJob(settings, process: "\(index)", streams: port, function: copy.function, scheduler: copy) {
            self.observe($0, at: index)
        }
        copy.job?.run { [self] end in
            require(end == .stopped, "copy \(index) ends with \(end)")
            copy.kill()
            copies[index] = start(index)
        }
        return copy
    }

    private func process(_ batch: [TriggerPosition]) -> DeliveryOutcome {
        let done: Int = happens(oneIn: 3) ? Int(generator.below(UInt64(batch.count))) : batch.count
        settled.formUnion(batch.prefix(done).map { count(through: $0) - 1 })
        if happens(oneIn: 8) { return .failed("crashed") }
        return .returned(failures: batch.dropFirst(done).prefix(2).reversed().map(\.record))
    }

    private func observe(_ event: TriggerEvent, at index: Int) {
        story.append("\(streams.clock.now): copy \(index): \(event)")
        switch event {
        case .skipped(let record) where settings.attemptLimit != nil:
            settled.insert(count(through: record.position) - 1)
        case .trimmed(let after, let last): settled.formUnion(count(through: after)..<count(through: last))
        default: break
        }
    }

    private func check(_ batch: [TriggerPosition]) {
        let first: Int = count(through: batch[0]) - 1
        require(!copies.contains(where: \.function.isRunning), "two copies run the function at once")
        require(first >= saved, "record \(first) is delivered after the checkpoint has passed it")
        require((0..<first).allSatisfy(settled.contains), "record \(first) overtakes an earlier one")
        require(streams.written.dropFirst(first).starts(with: batch), "the batch from record \(first) on has a gap")
    }

    private func check(_ checkpoint: TriggerCheckpoint) {
        let passed: Int = count(through: checkpoint.position)
        require(passed >= saved, "the checkpoint goes back from \(saved) to \(passed) records")
        require(
            (0..<passed).allSatisfy(settled.contains), "one of the \(passed) records before the checkpoint is missed")
        saved = passed
    }

    private func count(through last: TriggerPosition) -> Int {
        streams.written.count { ($0.stream, $0.record) <= (last.stream, last.record) }
    }

    private func require(_ holds: Bool, _ what: @autoclosure () -> String) {
        guard !holds, violation == nil else { return }
        violation = Violation(.triggersMissNothing, what())
        violation?.story = story.suffix(30)
    }

    private func happens(oneIn count: UInt64) -> Bool { !isCalm && generator.below(count) == 0 }

    private func time(below milliseconds: UInt64) -> Duration { .milliseconds(generator.below(milliseconds)) }
}

/// The process of one copy. Its timers and replies wait during a pause, and are dropped once it is killed.
private final class TriggerProcess: Scheduler {
    var job: TriggerJob?
    var pauseEnd: Instant = .zero
    var cutEnd: Instant = .zero
    private(set) lazy var function: IdealFunction = IdealFunction(on: clock, for: self)
    private let clock: IdealScheduler

    init(on clock: IdealScheduler) { self.clock = clock }

    var now: Instant { clock.now }
    var time: CommonTime { clock.time }

    func draw() -> UInt64 { clock.draw() }

    func after(_ delay: Duration, then next: @escaping () -> Void) {
        clock.after(delay) { [self] in
            guard job != nil else { return }
            if now < pauseEnd { after(now.duration(to: pauseEnd), then: next) } else { next() }
        }
    }

    func kill() {
        job = nil
        function.move(deadline: now)
    }
}
