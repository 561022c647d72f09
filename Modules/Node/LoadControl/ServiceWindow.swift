import PlantedBugs
import StateMachines

/// Finds how much work a node should have in service, in units of a small request.
///
/// Long turns mean that work queues for a processor or the disk, so the window shrinks. The latency of requests is not
/// used, because it cannot tell such a queue from a distant replica or a slow sync, which need a larger window.
struct ServiceWindow {
    /// The time after which the limit is adjusted, in nanoseconds.
    private static let roundTime: Int64 = 50_000_000
    /// The time from which a turn is long, in nanoseconds. Shorter ones already share most system calls.
    private static let longTurn: Int64 = 4_000_000
    /// The time from which a turn is long for a client that pauses, whose request takes about ten. A node's own slow
    /// turns leave it twice the least limit, because they may be for the clients of other nodes.
    private static let slowTurn: Int64 = 2_000_000
    /// For how long such a request keeps the turns shorter than that.
    private static let hurryTime: Int64 = 10 * roundTime
    /// A commit is long if it reaches both. A small one only waits for its sync, which more work can share.
    private static let longCommit: (nanoseconds: Int64, byteCount: Int) = (50_000_000, 2 << 20)

    /// The time that one kind of threads has worked, in nanoseconds.
    private struct Times {
        var all: Int64 = 0
        var slow: Int64 = 0
        var long: Int64 = 0

        mutating func add(_ time: Int64) {
            all += time
            if time >= ServiceWindow.slowTurn { slow += time }
            if time >= ServiceWindow.longTurn { long += time }
        }

        var areSlow: Bool { isMost(slow) }
        var areLong: Bool { isMost(long) }

        private func isMost(_ part: Int64) -> Bool { 2 * part > all && part > ServiceWindow.roundTime / 4 }
    }

    private struct Round {
        let end: Instant
        /// The most work in service.
        var peak: Int
        var loops: Times = Times()
        var store: Times = Times()
        var hasLongCommit: Bool = false
        /// Whether a turn has lasted longer than a round.
        var isFarBehind: Bool = false
        var answers: PeerAnswers = PeerAnswers()
    }

    private(set) var limit: Int
    /// Whether the threads of this node have had too much work, in the last round or shortly before.
    private(set) var isCongested: Bool = false
    private(set) var inService: Int = 0
    private let bounds: ClosedRange<Int>
    /// The limit of a node without overload, which lets a burst begin at once.
    private let restingLimit: Int
    private var round: Round = Round(end: .zero, peak: 0)
    /// Until when the limit does not grow, and until when the node counts as congested. A turn can last several rounds,
    /// so a round without a long one proves little.
    private var steadyUntil: Instant = .zero
    private var congestedUntil: Instant = .zero
    /// Until when the latency of clients that pause counts for more than large batches.
    private var hurriesUntil: Instant = .zero

    init(eventLoops: Int) {
        bounds = 16 * eventLoops...4096 * eventLoops
        restingLimit = 128 * eventLoops
        limit = restingLimit
    }

    /// Whether further work may begin. It may exceed the limit, so that no request is too large for it.
    var hasRoom: Bool { inService < limit }

    mutating func add(_ cost: Int) {
        inService += cost
        round.peak = max(round.peak, inService)
    }

    mutating func note(_ turn: Turn, lasting nanoseconds: Int64, at now: Instant) {
        switch turn {
        case .eventLoop(let answers):
            round.loops.add(nanoseconds)
            round.answers.add(answers)
        case .store:
            round.store.add(nanoseconds)
        case .disk(let byteCount):
            guard nanoseconds >= Self.longCommit.nanoseconds, byteCount >= Self.longCommit.byteCount else { return }
            round.hasLongCommit = true
        }
        guard nanoseconds >= Self.roundTime else { return }
        round.isFarBehind = true
        holdSteady(for: min(2 * nanoseconds, 20 * Self.roundTime), at: now)
    }

    /// Notes a small request under overload, from a client that always pauses. If such clients have to wait anyway,
    /// they gain more from large batches. One that asks rarely would find the window grown again.
    mutating func noteSteadyClient(after pause: Int64, passes: Bool, at now: Instant) {
        if pause < Self.hurryTime { hurriesUntil = passes ? now.advanced(byNanoseconds: Self.hurryTime) : now }
    }

    /// Adjusts the limit if a round has ended.
    mutating func adjust(at now: Instant) {
        guard round.end <= now else { return }
        let isOwnWork: Bool = round.loops.areLong || round.store.areLong || round.hasLongCommit
        let isTooSlow: Bool = now < hurriesUntil && (round.loops.areSlow || round.store.areSlow)
        if isOwnWork || isTooSlow { congestedUntil = now.advanced(byNanoseconds: 2 * Self.roundTime) }
        isCongested = now < congestedUntil
        if isOwnWork || round.answers.areCongested && !PlantedBug.congestionOfPeersIsIgnored.isPlanted {
            shrink(toAtLeast: bounds.lowerBound, at: now)
        } else if isTooSlow, limit >= 2 * bounds.lowerBound {
            shrink(toAtLeast: 2 * bounds.lowerBound, at: now)
        } else if steadyUntil <= now {
            grow(isCalm: steadyUntil.nanoseconds(to: now) >= 10 * Self.roundTime)
        }
        round = Round(end: now.advanced(byNanoseconds: Self.roundTime), peak: inService)
    }

    private mutating func shrink(toAtLeast least: Int, at now: Instant) {
        // With less in service, the clients of this node are not the cause.
        guard round.peak > least else { return }
        limit = max(min(limit, round.peak) * (round.isFarBehind ? 2 : 3) / 4, least)
        holdSteady(for: 3 * Self.roundTime, at: now)
    }

    private mutating func grow(isCalm: Bool) {
        if round.peak >= limit, !PlantedBug.windowNeverGrows.isPlanted {
            limit = min(limit + (isCalm ? limit / 2 : limit / 8), bounds.upperBound)
        } else if round.peak < limit / 2, isCalm {
            limit = max(restingLimit, limit * 7 / 8)
        }
    }

    private mutating func holdSteady(for nanoseconds: Int64, at now: Instant) {
        steadyUntil = max(steadyUntil, now.advanced(byNanoseconds: nanoseconds))
    }
}
