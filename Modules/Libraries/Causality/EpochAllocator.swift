import StateMachines

/// An allocator for a node's epochs, which issues none of them twice for the same data directory.
///
/// Epochs come from a block whose end is durable before its first epoch is used. After a restart the allocator
/// continues from that end, so it skips all epochs that the previous run may have used, whether that stopped
/// cleanly or not. The allocator does no I/O: the caller persists the bound that ``reservation()`` returns, and
/// reports the outcome.
///
/// Epochs start at 1, so that 0 can stand for none. They have 64 bits, so it does not matter that parts of
/// blocks are skipped.
package struct EpochAllocator: Sendable {
    /// The number of epochs in a block. The next bound has to be durable by the time that the second half of a
    /// block is used up.
    package let blockSize: UInt64
    /// The first epoch of this run: earlier runs have used only lower ones. After an unclean stop it is the `floor`
    /// of ``KeyEpoch``.
    package let firstOfThisRun: UInt64
    /// The durable end of the current block. Only epochs below it are issued.
    package private(set) var bound: UInt64

    private var next: UInt64
    private var isReserving = false

    /// Creates an allocator that continues from the last durable bound, which is 1 in a new data directory. It issues
    /// nothing before its first reservation is durable.
    package init(resumingAt bound: UInt64 = 1, blockSize: UInt64 = 1 << 20) {
        precondition(blockSize > 0, "the block size must not be 0")
        self.blockSize = blockSize
        firstOfThisRun = max(1, bound)
        self.bound = firstOfThisRun
        next = firstOfThisRun
    }

    /// The number of epochs that can be issued now.
    package var available: UInt64 { bound - next }

    /// Returns an unused epoch, or `nil` if none is reserved. In that case the store answers `busy`.
    package mutating func allocate() -> UInt64? {
        guard next < bound else { return nil }
        defer { next += 1 }
        return next
    }

    /// Returns an unused epoch that does not occur in `incoming`, since a forged context may contain epochs that have
    /// not been issued yet. O(m log m) at worst in the size of `incoming`.
    package mutating func allocate(of node: NodeID, unknownTo incoming: CausalContext) -> UInt64? {
        while let epoch = allocate() {
            if incoming.highestCounter(of: ActorID(node: node, epoch: epoch)) == 0 {
                return epoch
            }
        }
        return nil
    }

    /// Returns the bound to persist now, or `nil` if less than half of the block is used or a reservation
    /// is in progress.
    package mutating func reservation() -> UInt64? {
        guard !isReserving, available <= blockSize / 2 else { return nil }
        let (end, overflow) = bound.addingReportingOverflow(blockSize)
        guard !overflow else { return nil }
        isReserving = true
        return end
    }

    /// Reports that the bound of a ``reservation()`` is durable. Epochs below it may now be issued.
    package mutating func reserved(upTo bound: UInt64) {
        self.bound = max(self.bound, bound)
        isReserving = false
    }

    /// Reports that the bound of a ``reservation()`` may not be durable. The next reservation returns the same bound,
    /// which is harmless if it is.
    package mutating func reservationFailed() {
        isReserving = false
    }
}
