import StateMachines

/// What a client asks of an ``AdmissionQueue``.
package struct Demand: Hashable, Sendable {
    package enum Kind: Sendable {
        /// A read. It counts with the size of the last value that its connection has read.
        case read
        case write
        /// The bytes of a write that its connection has announced, and has not read yet.
        case body
    }

    /// The size from which a connection asks before it reads a write, in bytes.
    package static let largeBodyBytes: Int = 128 << 10

    package let kind: Kind
    package let byteCount: Int
    /// The party with which it shares the node equally: a token, or all clients without one.
    package let principal: UInt64
    /// How long it may wait, in nanoseconds.
    package let patience: Int64
    /// The number of items of a batch or a transaction, each of which is the work of a request.
    package var itemCount: UInt8 = 1
    /// The number of such requests that have arrived together. The ticket tells how many of them it is for.
    package var count: Int = 1

    package init(_ kind: Kind, byteCount: Int, principal: UInt64, patience: Int64) {
        self.kind = kind
        self.byteCount = byteCount
        self.principal = principal
        self.patience = patience
    }
}

/// A demand that waits or is in service.
package struct Ticket: Hashable, Sendable {
    /// The bytes that take about as long as a request without any.
    private static let bytesOfUnit: Int = 8 << 10

    package let connection: SlotID
    /// Unique in its queue.
    package let number: UInt64
    package let arrival: Instant
    /// The number of its requests, each of which leaves by itself. Only small ones share a ticket.
    package internal(set) var count: Int = 1
    let kind: Demand.Kind
    let byteCount: Int
    /// Whether it is in the reserve for clients that pause.
    var isInReserve: Bool = false
    var itemCount: UInt8 = 1

    /// The work of each request, in units of a small request.
    var cost: Int { Int(itemCount) + byteCount / Self.bytesOfUnit }
    var totalCost: Int { count * cost }
    var isSmall: Bool { cost == 1 }
}
