import ConnectionAdmission
import NIOCore
import StateMachines

/// A client's place in the ``ConnectionBudget``: busy while a request is unanswered, and for a moment after.
///
/// The place becomes idle on a tick of the connection, so that a frame only updates a counter and
/// does not read the clock.
struct ClientPlace {
    private let budget: ConnectionBudget
    private let place: ConnectionPlace
    private var unanswered = 0
    private var isIdle = true
    private var wasAsked = false
    /// The unread bytes that the budget knows of: those in the channel when it became full, and those queued behind it.
    private var unreadByteCount = 0
    private var channelByteCount = 0

    init(_ place: ConnectionPlace, in budget: ConnectionBudget) {
        self.place = place
        self.budget = budget
    }

    /// Counts a request. Returns `false` if the client has just lost its place.
    mutating func asked() -> Bool {
        unanswered += 1
        wasAsked = true
        guard isIdle else { return true }
        isIdle = false
        return place.becomeBusy()
    }

    /// Counts a response.
    mutating func answered() {
        unanswered -= 1
    }

    /// Marks the client as idle if it sent nothing since the last tick and has all its responses.
    mutating func tick(at now: Instant) {
        if !isIdle, !wasAsked, unanswered <= 0 {
            isIdle = true
            place.becomeIdle(at: now)
        }
        wasAsked = false
    }

    /// Records how many bytes a full channel holds; 0 once it takes bytes again.
    mutating func channelHolds(_ byteCount: Int) {
        channelByteCount = byteCount
        waits(0)
    }

    /// Records how many bytes are queued behind a full channel.
    mutating func waits(_ byteCount: Int) {
        budget.unreadAnswers.change(by: channelByteCount + byteCount - unreadByteCount)
        unreadByteCount = channelByteCount + byteCount
    }

    /// Whether further responses may be queued for clients that do not read.
    var hasRoom: Bool { budget.unreadAnswers.haveRoom }

    mutating func leave() {
        channelHolds(0)
        budget.leave(place)
    }
}

extension RPCConnection {
    /// Takes a place for a client. Returns `false` if all others are busy.
    func takePlace(in budget: ConnectionBudget?) -> Bool {
        guard let budget else { return true }
        let connection = NIOLoopBound(self, eventLoop: eventLoop)
        let now = Instant(eventLoop.now)
        let admission = budget.admit(at: now) { [eventLoop] in
            eventLoop.execute { connection.value.close() }
        }
        switch admission {
        case .admitted(let place):
            self.place = ClientPlace(place, in: budget)
            return true
        case .restricted(let place):
            // The only short response of this protocol is the rejection itself.
            budget.leave(place)
            return false
        case .refused:
            return false
        }
    }
}
