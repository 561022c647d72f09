/// Identifies an effect of a transfer machine, so that its result can be matched to it. Late results match no ticket.
package struct TransferTicket: Hashable, Sendable {
    /// The number, which a machine uses only once.
    package let rawValue: UInt64

    /// The ticket of an effect whose result no machine waits for.
    package static let ignored = TransferTicket(rawValue: 0)

    /// Creates the ticket with a number.
    package init(rawValue: UInt64) {
        self.rawValue = rawValue
    }
}

/// Issues the tickets of one machine.
package struct TicketSource: Sendable {
    private var last: UInt64

    /// Creates a source whose tickets are above a number.
    package init(after last: UInt64 = 0) {
        self.last = last
    }

    package mutating func next() -> TransferTicket {
        last += 1
        return TransferTicket(rawValue: last)
    }
}
