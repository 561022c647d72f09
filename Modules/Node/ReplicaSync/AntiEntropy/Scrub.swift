import Ring
import StateMachines

/// Reads every object of the store within a period, so that damage is found while other owners still have good copies.
///
/// ```
///   waiting ── due ──► reading ── waits in proportion to the tokens that were covered ──► waiting
/// ```
/// Comparisons cannot find damage, because they use only the index. The scrub repairs nothing itself: the store reports
/// what a read has found, and `InboundTransfer` restores it.
///
/// The position is not stored. Each start of a node draws a partition to begin with, so that frequent restarts do not
/// read the same objects each time.
package struct Scrub: TransferMachine, Sendable {
    private let period: Duration?
    private let space: TokenSpace
    private let first: UInt64
    private var position: UInt64
    private var due: Instant?
    private var tickets = TicketSource()
    private var reading: TransferTicket?
    private var isYielding = false
    private var recordCount = 0
    /// The number of complete passes.
    private(set) var passes = 0

    /// Creates a scrub that begins after the store's inventory, or never if `period` is `nil`.
    package init(period: Duration?, space: TokenSpace, seed: UInt64) {
        self.period = period
        self.space = space
        var generator = SeededGenerator(seed: seed)
        first = space.tokens(of: space.partition(of: generator.next())).lowerBound
        position = first
    }

    /// The part of the current pass that is done, from 0 to 99.
    var percent: Int { Int((position &- first).multipliedFullWidth(by: 100).high) }

    /// The time of the next read.
    package var nextDeadline: Instant? { reading == nil && !isYielding ? due : nil }

    /// Handles an event in O(1).
    package mutating func receive(
        _ event: consuming TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        guard let period else { return }
        switch event {
        case .inventory:
            due = now.advanced(by: period / 1000)
        case .paused(let isPaused):
            isYielding = isPaused
        case .stored(reading, .scrubbed(let last, let records, _, let isDigestWrong)):
            reading = nil
            if isDigestWrong { effects.emit(.observe(.wrongDigest(space.partition(of: last)))) }
            // A pass is planned for nine tenths of the period. The rest is slack, and limits the haste after a delay.
            let wait = (last &- position).multipliedFullWidth(by: UInt64(clamping: period.nanoseconds / 10 * 9)).high
            due = max(due ?? now, now.advanced(by: period / -10)).advanced(byNanoseconds: Int64(wait))
            position = last &+ 1
            recordCount += records
            if position == first {
                effects.emit(.observe(.scrubbed(records: recordCount)))
                (passes, recordCount) = (passes + 1, 0)
            }
        case .stored(reading, _):
            reading = nil
            due = now.advanced(by: .seconds(1))
        default:
            return
        }
        expire(at: now, into: &effects)
    }

    /// Starts the next read if it is due.
    package mutating func expire(at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard let deadline = nextDeadline, deadline <= now else { return }
        let ticket = tickets.next()
        reading = ticket
        effects.emit(.store(.scrub(from: position), ticket))
    }
}
