import StateMachines

/// A reading of a node's monotonic clock. Only the node itself can compare it with other readings.
@usableFromInline package struct NodeTime: Hashable, Sendable {
    /// The start of the node's process, a random number: its clock means nothing to the next process.
    @usableFromInline package var bootID: UInt64
    /// The reading.
    @usableFromInline package var instant: Instant

    /// Creates the reading of a clock.
    @inlinable
    package init(bootID: UInt64, instant: Instant) {
        self.bootID = bootID
        self.instant = instant
    }
}

/// The time within which a coordinator may apply a write that another node has forwarded to it.
///
/// It starts at a time that the coordinator itself has reported, so the coordinator can tell how old the write is at
/// most, without synchronized clocks. The sender received that time later than it was read, so it knows when the
/// coordinator can no longer apply the write. Until then it does not report an unknown outcome to the client. Therefore
/// a coordinator that stops for a while, and then processes old writes, cannot replace newer values with them.
@usableFromInline package struct WriteLease: Hashable, Sendable {
    /// A time that the coordinator has reported.
    @usableFromInline package var start: NodeTime
    /// Nanoseconds since ``start``.
    @usableFromInline package var duration: Int64

    /// Creates a lease.
    @inlinable
    package init(start: NodeTime, duration: Int64) {
        self.start = start
        self.duration = duration
    }

    /// Returns the end of the lease on the clock of the coordinator, whose boot ID this is. Returns `nil` if the lease
    /// was given by an earlier process.
    @inlinable
    package func end(bootID: UInt64) -> Instant? {
        start.bootID == bootID ? start.instant.advanced(byNanoseconds: max(duration, 0)) : nil
    }
}
