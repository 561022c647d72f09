import Causality
import StateMachines
import Synchronization

/// The common wall-clock time of the members, for use on any thread. Writes are stamped with it, and values expire by
/// it.
final class ClusterTime: Sendable {
    /// The difference of the common time from the monotonic clock, in milliseconds.
    private let distance = Atomic(Int64(Clock.wallMilliseconds()) - Clock.now().nanoseconds / 1_000_000)

    /// The same for ``certainSeconds()``, or `Int64.min` while no certain time is known.
    private let certainDistance = Atomic(Int64.min)

    /// Adopts the time that the control plane has determined.
    func update(from clock: ClusterClock) {
        distance.store(clock.distance, ordering: .relaxed)
        certainDistance.store(clock.certainDistance ?? .min, ordering: .relaxed)
    }

    /// Returns the common time in milliseconds since 1970.
    func milliseconds() -> UInt64 {
        UInt64(max(Clock.now().nanoseconds / 1_000_000 + distance.load(ordering: .relaxed), 0))
    }

    /// Returns a time that has certainly passed (``ClusterClock/certainTime(at:)``), in seconds since 1970, or 0 if
    /// none is known. Compaction drops values that expired before it.
    func certainSeconds() -> UInt32 {
        let distance = certainDistance.load(ordering: .relaxed)
        guard distance != .min else { return 0 }
        return UInt32(clamping: (Clock.now().nanoseconds / 1_000_000 + distance) / 1000)
    }
}
