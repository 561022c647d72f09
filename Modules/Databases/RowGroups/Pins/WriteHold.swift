import PlantedBugs
import StateMachines

/// The time for which a runner holds back writes, so that snapshots find their pins current. It is only in the runner's
/// memory, and no result depends on it.
struct WriteHold {
    /// What a program asks for, on behalf of an attempt at a snapshot.
    struct Request: Sendable {
        let attempt: UInt64
        /// `nil` if the attempt ends its hold.
        let duration: Duration?
    }

    /// It is well below the timeout of a request.
    private static let longest: Duration = .seconds(2)

    /// The latest end. An attempt that joins a hold does not move it.
    private(set) var end: Instant?
    /// Never iterated.
    private var attempts: Set<UInt64> = []

    var isActive: Bool { end != nil }

    mutating func apply(_ request: Request, at now: Instant) {
        if let duration = request.duration {
            attempts.insert(request.attempt)
            if end == nil || PlantedBug.holdsAddUp.isPlanted { end = now.advanced(by: min(duration, Self.longest)) }
        } else {
            attempts.remove(request.attempt)
        }
    }

    /// Ends the hold if it is over. Call it only between two batches.
    mutating func expire(at now: Instant) {
        if let end, attempts.isEmpty || end <= now { self = WriteHold() }
    }
}
