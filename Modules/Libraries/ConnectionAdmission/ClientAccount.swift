import NIOCore
import StateMachines

/// What one client's connection takes from a ``ConnectionBudget``: a place, which it can lose while it is idle, and the
/// bytes of the responses that it has not read. It belongs to the event loop of the connection.
package struct ClientAccount {
    /// Whether the connection gets only one short response, because all others are busy.
    package let isRestricted: Bool
    /// Whether a new connection may displace this one.
    package private(set) var isIdle = true
    /// The connection's part of the ``UnreadAnswers``.
    package private(set) var unreadByteCount = 0

    private let budget: ConnectionBudget
    private let place: ConnectionPlace

    /// Opens the account of an idle connection, or returns `nil` if there is no room for it. Only a protocol with
    /// health checks `usesReserve`. `close` is called on any thread if the connection is displaced.
    package init?(
        in budget: ConnectionBudget, at now: Instant, usesReserve: Bool = false, close: @escaping @Sendable () -> Void
    ) {
        switch budget.admit(at: now, close: close) {
        case .admitted(let place):
            self.place = place
            isRestricted = false
        case .restricted(let place) where usesReserve:
            self.place = place
            isRestricted = true
        case .restricted(let place):
            budget.leave(place)
            return nil
        case .refused:
            return nil
        }
        self.budget = budget
    }

    /// Opens the account of a new channel, which is closed if it is displaced.
    package init?(of channel: any Channel, in budget: ConnectionBudget, usesReserve: Bool = false) {
        self.init(in: budget, at: Instant(channel.eventLoop.now), usesReserve: usesReserve) {
            channel.close(promise: nil)
        }
        // For a channel that ends before it has the handler that would close the account.
        channel.closeFuture.whenComplete { [place] _ in budget.leave(place) }
    }

    /// Whether the place was given to another connection.
    package var isDisplaced: Bool { place.isDisplaced }

    /// The unread responses of all clients.
    package var unreadAnswers: UnreadAnswers { budget.unreadAnswers }

    /// Protects the connection from being displaced. Returns `false` if it has just lost its place: it is being closed,
    /// and must not begin anything.
    package mutating func becomeBusy() -> Bool {
        guard isIdle else { return true }
        isIdle = !place.becomeBusy()
        return !isIdle
    }

    /// Lets a new connection displace this one, which has been idle since `time`. Does nothing if it is idle already.
    package mutating func becomeIdle(at time: Instant) {
        guard !isIdle else { return }
        isIdle = true
        place.becomeIdle(at: time)
    }

    /// Sets the number of bytes that the connection holds for its client.
    package mutating func setUnread(_ byteCount: Int) {
        guard byteCount != unreadByteCount else { return }
        unreadAnswers.change(by: byteCount - unreadByteCount)
        unreadByteCount = byteCount
    }

    /// Returns the place and the bytes to the budget.
    package mutating func close() {
        setUnread(0)
        budget.leave(place)
    }
}
