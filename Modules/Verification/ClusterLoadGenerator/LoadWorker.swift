import Causality
import Coordinator
import Logging
import NIOCore
import RPC
import StateMachines

/// The generator's part on one event loop: its connections, its share of the schedule and its tally.
///
/// A request needs no task or promise: its response is counted where it is read, and in a closed loop the next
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
        /// Whether its puts are deletes.
        var deletes: Bool = false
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
        /// The members of the routes that have never responded.
        var unreachedMembers: Set<Endpoint> = []
        var firstUnsentKey: Int?
        var writtenKeyEnd: Int = 0
        var hasLocalDefaults: Bool = false
    }

    let eventLoop: any EventLoop
    var requests: RequestMaker
    /// Whether any of its nodes has `--read local` or `--write local`.
    var hasLocalDefaults: Bool = false

    private let plan: LoadPlan
    private let index: Int
    private let ledger: WriteLedger
    private var pool: LoadConnections?
    private var connections: [LoadConnection] { pool?.all ?? [] }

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

    init(_ plan: LoadPlan, index: Int, ledger: WriteLedger, eventLoop: any EventLoop) {
        (self.plan, self.ledger) = (plan, ledger)
        self.index = index
        self.eventLoop = eventLoop
        generator = SeededGenerator(seed: plan.seed &+ UInt64(index))
        requests = RequestMaker(plan, keys: .random(count: 1), mix: plan.mix, ledger: ledger, generator: generator)
    }

    private var now: Instant {
        Instant(nanoseconds: Int64(truncatingIfNeeded: NIODeadline.now().uptimeNanoseconds))
    }

    /// Opens this worker's share of the connections. With routes, one is enough, because a member may be down.
    func connect(with dialer: PeerDialer, logger: Logger) -> EventLoopFuture<Void> {
        pool = LoadConnections(plan, index: index) {
            var dialer: PeerDialer = dialer
            if plan.routes == nil { dialer.hostName = plan.hostNames[$0] }
            return LoadConnection(to: $0, with: dialer, inFlightLimit: $1, worker: self, logger: logger)
        }
        let openings: [EventLoopFuture<Void>] = connections.map { connection in
            let opening = eventLoop.makePromise(of: Void.self)
            connection.open(opening)
            return opening.futureResult
        }
        guard plan.routes != nil else { return EventLoopFuture.andAllSucceed(openings, on: eventLoop) }
        return EventLoopFuture.whenAllComplete(openings, on: eventLoop).flatMapThrowing { results in
            if results.allSatisfy({ (try? $0.get()) == nil }) { try results.first?.get() }
        }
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
        requests = RequestMaker(
            plan, keys: phase.keys, mix: phase.mix, deletes: phase.deletes, ledger: ledger, generator: generator.split()
        )
        let begin = start.advanced(by: phase.warmup)
        counted = begin..<(phase.duration.map { begin.advanced(by: $0) } ?? .distantFuture)
        at(start) {
            switch phase.pace {
            case .closed(let inFlight):
                self.activity = .closed(inFlight: inFlight)
                for connection in self.connections { self.fill(connection) }
                self.pool?.flush()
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
            if !connection.hasEverOpened {
                outcome.unreachedMembers.insert(connection.endpoint)
            } else if !connection.isAnswered {
                outcome.lostTargets.insert(connection.endpoint)
            }
            connection.abandon()
            outcome.tally.unknown += connection.unknownCount
            outcome.tally.mostUnknownOfOneConnection = max(
                outcome.tally.mostUnknownOfOneConnection, connection.unknownCount)
            connection.unknownCount = 0
        }
        (outcome.firstUnsentKey, outcome.hasLocalDefaults) = (requests.firstUnsentKey, hasLocalDefaults)
        outcome.writtenKeyEnd = requests.writtenKeyEnd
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

    /// Sends requests until a closed loop has reached its number in flight. With routes, they go to any connection.
    func fill(_ connection: LoadConnection) {
        guard case .closed(let limit) = activity else { return }
        let isRouted: Bool = plan.routes != nil
        var room: Int =
            isRouted ? limit * connections.count - (pool?.inFlightCount ?? 0) : limit - connection.inFlightCount
        var start = now
        // The timer that ends the phase may be late.
        while start < counted.upperBound, room > 0, send(from: start, over: isRouted ? nil : connection) {
            (start, room) = (now, room - 1)
        }
    }

    /// Counts the result of a request. Its latency or failure counts only if it began in the measured time.
    func ended(_ sent: LoadConnection.InFlight, _ answer: LoadAnswer, on connection: LoadConnection) {
        let (request, now, isInWindow): (LoadRequest, Instant, Bool) = (sent.request, now, counted.contains(sent.start))
        outcome.tally.faults.add(answer.settle(request, in: ledger))
        if case .read(let object) = answer {
            outcome.tally.absent += object?.isDeleted(at: 0) != false && isInWindow ? 1 : 0
            if request.operation == .readModifyWrite { return modify(sent, object, on: connection) }
        }
        let (time, latency): (Int64, Int64) = (counted.lowerBound.nanoseconds(to: now), sent.start.nanoseconds(to: now))
        if case .failed(let failure, let effect) = answer {
            if isCounting { outcome.tally.timeline.count(at: time, latency: nil) }
            guard isInWindow else { return }
            if request.isPut, effect == .unknown { connection.unknownCount += 1 }
            return outcome.tally.change(request.operation) { $0.count(failure) }
        }
        if isCounting {
            endGap(at: now)
            outcome.tally.timeline.count(at: time, latency: latency)
        }
        outcome.tally.change(request.operation) { [isCounting] tally in
            if isCounting { tally.answeredInTime += 1 }
            if isInWindow { tally.latencies.record(nanoseconds: latency) }
        }
    }

    /// Sends the put of a read-modify-write, whose latency includes that of the read.
    private func modify(_ read: LoadConnection.InFlight, _ object: Object?, on connection: LoadConnection) {
        let put: LoadRequest = requests.write(after: read.request, seeing: object?.context ?? CausalContext())
        guard !connection.send(put, from: read.start) else { return }
        ended(
            LoadConnection.InFlight(start: read.start, request: put), .failed(.unanswered, .notApplied), on: connection)
    }

    private func endGap(at end: Instant) {
        outcome.tally.longestGap = max(outcome.tally.longestGap, lastSuccess.nanoseconds(to: end))
        lastSuccess = end
    }

    /// Handles the end of a read: all its responses have been counted.
    func readComplete() {
        // With routes, a response is followed by a request on any connection.
        if plan.routes != nil { pool?.flush() }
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
        pool?.flush()
        // A timer that is already set fires no later than the next request is due.
        guard pumpTimer == nil, schedule.next < counted.upperBound else { return }
        let due = NIODeadline.uptimeNanoseconds(UInt64(max(schedule.next.nanoseconds, 0)))
        pumpTimer = eventLoop.assumeIsolated().scheduleTask(deadline: hasRoom ? due : .now() + Self.retryPause) {
            self.pumpTimer = nil
            self.pump()
        }
    }

    /// Sends the next request, over a given connection or else over the one that suits it.
    private func send(from start: Instant, over given: LoadConnection? = nil) -> Bool {
        guard given?.hasRoom != false, requests.draw(),
            let connection = given ?? pool?.choose(for: requests.key(of: requests.current)),
            connection.send(requests.current, from: start)
        else { return false }
        requests.sent()
        return true
    }

    /// The counts so far.
    var progress: LoadProgress {
        LoadProgress(outcome.tally, inFlight: connections.reduce(0) { $0 + $1.inFlightCount })
    }
}
