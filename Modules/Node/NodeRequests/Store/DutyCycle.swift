import StateMachines

/// Gives background work a quarter of the time while the node has requests: after each step, it pauses three times as
/// long as it has worked. A slow disk or a long queue makes the steps longer, and so the pauses too.
///
/// The time of work counts from the end of the last pause, so steps that overlap count once. A step that notes its
/// beginning leaves out the wait before it, or else a sender and a receiver would each pause for the other's pause.
package struct DutyCycle {
    /// The floor unless another one is given, in bytes per second.
    package static let standardFloor = 2 << 20
    /// The size of a batch while there are requests, in bytes. A request may have to wait for a whole batch.
    package static let batchByteLimit = 128 << 10
    /// The time without a report of requests after which work runs at full speed.
    static let idleTime = Duration.seconds(1)
    private static let floors = 1 << 20...64 << 20
    private static let pauseFactor: Int64 = 3
    /// Shorter pauses are added up, to save timers. In nanoseconds.
    private static let shortestPause: Int64 = 1_000_000

    /// The end of the pause, if there is one.
    package private(set) var pauseEnd: Instant?
    /// The time that a batch takes at the floor, in nanoseconds.
    private let longestPause: Int64
    private var workingSince = Instant.zero
    /// The end of the last step or pause.
    private var restingSince: Instant = .zero
    private var idleAt = Instant.zero

    /// Creates a duty cycle whose pauses never slow full batches to less than `floor` bytes per second.
    package init(floor: Int) {
        let floor = min(max(floor, Self.floors.lowerBound), Self.floors.upperBound)
        longestPause = Int64(Self.batchByteLimit) * 1_000_000_000 / Int64(floor)
    }

    package func hasRequests(at now: Instant) -> Bool { now < idleAt }

    package mutating func noteRequests(at now: Instant) {
        idleAt = now.advanced(by: Self.idleTime)
    }

    package mutating func beginStep(at now: Instant) {
        let worked: Int64 =
            hasRequests(at: now) ? min(workingSince.nanoseconds(to: restingSince), Self.shortestPause) : 0
        (workingSince, restingSince) = (now.advanced(byNanoseconds: -worked), now)
    }

    /// Notes the end of a step, and returns whether a pause begins. A step that ends during one does not extend it.
    package mutating func endStep(at now: Instant) -> Bool {
        restingSince = now
        guard hasRequests(at: now), pauseEnd == nil else { return false }
        let worked = min(workingSince.nanoseconds(to: now), longestPause)
        let pause = min(worked * Self.pauseFactor, longestPause)
        guard pause >= Self.shortestPause else { return false }
        pauseEnd = now.advanced(byNanoseconds: pause)
        return true
    }

    /// Ends the pause if it is time, and returns whether it has.
    package mutating func endPause(at now: Instant) -> Bool {
        guard let end = pauseEnd, end <= now else { return false }
        (pauseEnd, workingSince, restingSince) = (nil, now, now)
        return true
    }
}
