import StateMachines

/// The incarnations that this member may use. They are persisted some steps ahead, so that none is used twice and few
/// wait for the disk.
struct IncarnationReserve {
    /// The number of incarnations that are reserved at a time.
    static let step: UInt64 = 16

    /// The highest incarnation that is reserved on disk.
    private(set) var ceiling: UInt64
    /// The highest incarnation that is reserved on disk or being written.
    private var requested: UInt64
    /// The next incarnation to use, while it waits for the disk.
    private(set) var pending: UInt64?

    init(restored: UInt64) {
        ceiling = restored
        requested = restored
    }

    /// Requests an incarnation above `floor`, and returns the value to persist first, if there is one.
    ///
    /// If the floor is at the limit, nothing happens: a peer may claim any number.
    mutating func request(above floor: UInt64) -> UInt64? {
        let value = max(floor + 1, pending ?? 0)
        guard value <= GossipMember.incarnationLimit else { return nil }
        pending = value
        guard value > requested else { return nil }
        requested = min(GossipMember.incarnationLimit, value + Self.step - 1)
        return requested
    }

    mutating func persisted(_ value: UInt64) {
        ceiling = max(ceiling, min(value, requested))
    }

    /// Returns the requested incarnation once it is reserved on disk.
    mutating func takeReady() -> UInt64? {
        guard let value = pending, value <= ceiling else { return nil }
        pending = nil
        return value
    }
}
