import Causality
import StateMachines
import Synchronization

/// The common wall-clock time of the members, for use on any thread. Writes are stamped with it, and values expire by
/// it.
final class ClusterTime: Sendable {
    /// The difference of the common time from the monotonic clock, in milliseconds.
    private let distance = Atomic(Int64(Clock.wallMilliseconds()) - Clock.now().nanoseconds / 1_000_000)

    /// By how many milliseconds the right time may be later, or -1 if only the own clock was read.
    private let dispute: Atomic<Int64> = Atomic(-1)

    /// The same as ``distance`` for ``certainSeconds()``, or `Int64.min` while no certain time is known.
    private let certainDistance = Atomic(Int64.min)

    /// Adopts the time that the control plane has determined.
    func update(from clock: ClusterClock) {
        distance.store(clock.distance, ordering: .relaxed)
        switch clock.agreement {
        case .vouched: dispute.store(0, ordering: .releasing)
        case .disputed(let milliseconds): dispute.store(Int64(milliseconds), ordering: .releasing)
        case .unchecked: dispute.store(-1, ordering: .releasing)
        }
        certainDistance.store(clock.certainDistance ?? .min, ordering: .relaxed)
    }

    /// Returns the common time in milliseconds since 1970.
    func milliseconds(at now: Instant = Clock.now()) -> UInt64 {
        UInt64(max(now.nanoseconds / 1_000_000 + distance.load(ordering: .relaxed), 0))
    }

    /// Returns the common time, and how far the node can vouch for it.
    func read(at now: Instant = Clock.now()) -> CommonTime {
        // First, so that the time is at least as recent.
        let dispute: Int64 = dispute.load(ordering: .acquiring)
        return CommonTime(
            milliseconds(at: now), dispute == 0 ? .vouched : dispute < 0 ? .unchecked : .disputed(by: UInt64(dispute)))
    }

    /// Returns a time that has certainly passed (``ClusterClock/certainTime(at:)``), in seconds since 1970, or 0 if
    /// none is known. Compaction drops values that expired before it.
    func certainSeconds() -> UInt32 {
        let distance = certainDistance.load(ordering: .relaxed)
        guard distance != .min else { return 0 }
        return UInt32(clamping: (Clock.now().nanoseconds / 1_000_000 + distance) / 1000)
    }
}
