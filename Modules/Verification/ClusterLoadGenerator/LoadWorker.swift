import Coordinator
import Logging
import NIOCore
import RPC
import StateMachines
import WireFormat

/// The generator's part on one event loop: its connections, its share of the schedule and its tally.
///
/// A request needs no task, lock or promise: its response is counted where it is read, and in a closed loop the next
/// request is sent right there.
final class LoadWorker {
    /// What the worker is doing.
    private enum Activity {
        case idle
        /// Keeps this number of requests in flight on each connection.
        case closed(inFlight: Int)
        case open(OpenSchedule)
        /// Sends no new requests, and waits for the last responses.
        case draining
    }

    /// A phase of the test, from its first request to its last response.
    struct Phase: Sendable {
        /// Which keys are used, and in which order.
        var keys: RequestMaker.Keys
        var mix: OperationMix
        var pace: LoadPlan.Pace
        var warmup: Duration
        /// The measured time; `nil` to run until all keys have been used.
        var duration: Duration?
    }

    /// The measurements of the worker.
    struct Outcome: Sendable {
        var tally = LoadTally()
        /// The measured time, in nanoseconds.
        var window: Int64 = 0
        /// The CPU time of the worker's thread during that time, in nanoseconds.
        var threadTime: Int64 = 0
        /// The CPU time of the whole process during that time, in nanoseconds.
        var processTime: Int64 = 0
        /// The nodes that no longer responded when the phase ended.
        var lostTargets: Set<Endpoint> = []
        var firstUnsentKey: Int?
    }

    let eventLoop: any EventLoop
    var requests: RequestMaker

    private let plan: LoadPlan
    private let index: Int
    private var connections: [LoadConnection] = []
    /// The index at which the search for a connection with room begins.
    private var turn = 0

    private var activity = Activity.idle
    private var outcome = Outcome()
    /// The measured time: requests that begin in it count.
    private var counted = Instant.zero..<Instant.zero
    private var isCounting = false
    private var countingSince = Instant.zero
    private var lastSuccess = Instant.zero
    private var startTimes: (process: Int64, thread: Int64) = (0, 0)
    private var generator: SeededGenerator
    private var finished: EventLoopPromise<Outcome>?
    private var pumpTimer: Scheduled<Void>?
    private var phaseTimers: [Scheduled<Void>] = []

    /// How long an open loop without room waits before it tries again, unless a response comes first.
    private static let retryPause = TimeAmount.milliseconds(1)

    init(_ plan: LoadPlan, index: Int, eventLoop: any EventLoop) {
        self.plan = plan
        self.index = index
        self.eventLoop = eventLoop
        generator = SeededGenerator(seed: plan.seed &+ UInt64(index))
        requests = RequestMaker(plan, keys: .random(count: 1), mix: plan.mix, generator: generator)
    }

    private var now: Instant {
        Instant(nanoseconds: Int64(truncatingIfNeeded: NIODeadline.now().uptimeNanoseconds))
    }

    /// Opens this worker's share of the connections: every `threads`-th.
    func connect(with dialer: PeerDialer, logger: Logger) -> EventLoopFuture<Void> {
        var openings: [EventLoopFuture<Void>] = []
        for number in stride(from: index, to: plan.connections, by: plan.threads) {
            let connection = LoadConnection(
                to: plan.targets[number % plan.targets.count], with: dialer, inFlightLimit: plan.pace.inFlightLimit,
                worker: self, logger: logger)
            connections.append(connection)
            let opening = eventLoop.makePromise(of: Void.self)
            openings.append(opening.futureResult)
            connection.open(opening)
        }
        return EventLoopFuture.andAllSucceed(openings, on: eventLoop)
    }

    func close() {
        finish()
        for connection in connections {
            connection.close()
        }
    }

    // MARK: - A phase

    /// Begins a phase at `start`; `finished` succeeds after its last response.
    func run(_ phase: Phase, from start: Instant, _ finished: EventLoopPromise<Outcome>) {
        self.finished = finished
        outcome = Outcome()
        requests = RequestMaker(plan, keys: phase.keys, mix: phase.mix, generator: generator.split())
        let begin = start.advanced(by: phase.warmup)
        counted = begin..<(phase.duration.map { begin.advanced(by: $0) } ?? .distantFuture)
        at(start) {
            switch phase.pace {
            case .closed(let inFlight):
                self.activity = .closed(inFlight: inFlight)
                for connection in self.connections {
                    self.fill(connection)
                    connection.flush()
                }
                // With more loops than keys, this loop may have nothing to send, and so no response
                // that would end the phase.
                self.finishIfDone()
            case .open(let rate, _):
                self.activity = .open(
                    OpenSchedule(from: start, rate: rate, offset: self.index, stride: self.plan.threads))
                self.pump()
            }
        }
        at(counted.lowerBound) { self.beginCounting() }
        if phase.duration != nil {
            at(counted.upperBound) { self.stop() }
        }
    }

    /// Stops sending new requests.
    func stop() {
        let end = min(counted.upperBound, now)
        // Requests that have become due since the last timer are not late.
        pump()
        switch activity {
        case .open(let schedule):
            outcome.tally.unsent = max(
                0, schedule.remaining(before: end) - schedule.remaining(before: counted.lowerBound))
        case .closed: break
        case .idle where finished != nil: break
        case .idle, .draining: return
        }
        endCounting()
        activity = .draining
        cancelTimers()
        guard !finishIfDone() else { return }
        at(now.advanced(by: plan.drain)) { self.finish() }
    }

    private func beginCounting() {
        isCounting = true
        countingSince = now
        lastSuccess = countingSince
        startTimes = (ProcessorTime.ofProcess(), ProcessorTime.ofThread())
    }

    private func endCounting() {
        guard isCounting else { return }
        isCounting = false
        let end = now
        counted = counted.lowerBound..<max(min(end, counted.upperBound), counted.lowerBound)
        outcome.window = countingSince.nanoseconds(to: end)
        endGap(at: end)
        outcome.processTime = ProcessorTime.ofProcess() - startTimes.process
        outcome.threadTime = ProcessorTime.ofThread() - startTimes.thread
    }

    @discardableResult
    private func finishIfDone() -> Bool {
        switch activity {
        case .draining: break
        case .closed where !requests.draw(): break
        case .idle, .closed, .open: return false
        }
        guard connections.allSatisfy({ $0.inFlightCount == 0 }) else { return false }
        finish()
        return true
    }

    /// Gives up the requests that are still in flight, and reports the measurements.
    private func finish() {
        guard let finished else { return }
        self.finished = nil
        endCounting()
        for connection in connections {
            if !connection.isAnswered {
                outcome.lostTargets.insert(connection.endpoint)
            }
            connection.abandon()
            outcome.tally.unknown += connection.unknownCount
            outcome.tally.mostUnknownOfOneConnection = max(
                outcome.tally.mostUnknownOfOneConnection, connection.unknownCount)
            connection.unknownCount = 0
        }
        outcome.firstUnsentKey = requests.firstUnsentKey
        activity = .idle
        cancelTimers()
        finished.succeed(outcome)
    }

    private func at(_ instant: Instant, _ body: @escaping () -> Void) {
        phaseTimers.append(
            eventLoop.assumeIsolated().scheduleTask(
                deadline: .uptimeNanoseconds(UInt64(max(instant.nanoseconds, 0))), body))
    }

    private func cancelTimers() {
        for timer in phaseTimers {
            timer.cancel()
        }
        phaseTimers = []
        pumpTimer?.cancel()
        pumpTimer = nil
    }

    /// Ends the phase if no node can be reached for the time of `drain`, because there is nothing left to measure.
    func connectionLost() {
        guard !hasConnection else { return }
        at(now.advanced(by: plan.drain)) {
            if !self.hasConnection {
                self.stop()
            }
        }
    }

    private var hasConnection: Bool { connections.contains { $0.isOpen } }

    // MARK: - Requests and answers

    /// Sends requests until a closed loop has reached its number in flight.
    func fill(_ connection: LoadConnection) {
        guard case .closed(let limit) = activity else { return }
        var start = now
        // The timer that ends the phase may be late.
        while start < counted.upperBound, connection.inFlightCount < limit, connection.send(from: start) {
            start = now
        }
    }

    /// Counts the result of a request. Its latency or failure counts only if it began in the measured time.
    func ended(_ request: LoadConnection.InFlight, _ answer: AnswerKind, on connection: LoadConnection) {
        if case .failed(let failure, let effect) = answer {
            guard counted.contains(request.start) else { return }
            if request.isPut, effect == .unknown { connection.unknownCount += 1 }
            return request.isPut ? outcome.tally.puts.count(failure) : outcome.tally.gets.count(failure)
        }
        let now = now
        if isCounting { endGap(at: now) }
        let isInWindow = counted.contains(request.start)
        let latency = isInWindow ? request.start.nanoseconds(to: now) : 0
        if request.isPut {
            Self.count(latency, isInWindow: isInWindow, isCounting: isCounting, in: &outcome.tally.puts)
        } else {
            Self.count(latency, isInWindow: isInWindow, isCounting: isCounting, in: &outcome.tally.gets)
            outcome.tally.absent += answer == .absent && isInWindow ? 1 : 0
        }
    }

    private func endGap(at end: Instant) {
        outcome.tally.longestGap = max(outcome.tally.longestGap, lastSuccess.nanoseconds(to: end))
        lastSuccess = end
    }

    private static func count(
        _ latency: Int64, isInWindow: Bool, isCounting: Bool, in tally: inout OperationTally
    ) {
        if isCounting {
            tally.answeredInTime += 1
        }
        if isInWindow {
            tally.latencies.record(nanoseconds: latency)
        }
    }

    /// Handles the end of a read: all its responses have been counted.
    func readComplete() {
        switch activity {
        case .open: pump()
        case .closed, .draining: finishIfDone()
        case .idle: break
        }
    }

    /// Sends the requests that are due, as far as there is room, and sets the timer for the next one.
    private func pump() {
        guard case .open(var schedule) = activity else { return }
        let now = now
        var hasRoom = true
        while hasRoom, schedule.next <= now, schedule.next < counted.upperBound {
            hasRoom = send(from: schedule.next)
            if hasRoom {
                schedule.advance()
            }
        }
        activity = .open(schedule)
        for connection in connections {
            connection.flush()
        }
        // A timer that is already set fires no later than the next request is due.
        guard pumpTimer == nil, schedule.next < counted.upperBound else { return }
        let due = NIODeadline.uptimeNanoseconds(UInt64(max(schedule.next.nanoseconds, 0)))
        pumpTimer = eventLoop.assumeIsolated().scheduleTask(deadline: hasRoom ? due : .now() + Self.retryPause) {
            self.pumpTimer = nil
            self.pump()
        }
    }

    /// Sends the next request on the next connection in turn that has room.
    private func send(from start: Instant) -> Bool {
        for _ in connections.indices {
            turn = turn + 1 < connections.count ? turn + 1 : 0
            if connections[turn].send(from: start) { return true }
        }
        return false
    }

    /// The counts so far.
    var progress: LoadProgress {
        LoadProgress(outcome.tally, inFlight: connections.reduce(0) { $0 + $1.inFlightCount })
    }
}
