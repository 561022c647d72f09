import ConnectionAdmission
import NIOCore
import StateMachines

/// A client's place in the ``ConnectionBudget``: busy while a request is unanswered, and for a moment after.
///
/// The place becomes idle on a tick of the connection, so that a frame only updates a counter and
/// does not read the clock.
struct ClientPlace {
    private var account: ClientAccount
    private(set) var unanswered = 0
    private var wasAsked = false
    /// The bytes that were in the channel when it became full.
    private var channelByteCount = 0

    init(_ account: ClientAccount) {
        self.account = account
    }

    /// Counts a request. Returns `false` if the client has just lost its place.
    mutating func asked() -> Bool {
        unanswered += 1
        wasAsked = true
        return account.becomeBusy()
    }

    /// Counts a response.
    mutating func answered() {
        unanswered -= 1
    }

    /// Marks the client as idle if it sent nothing since the last tick and has all its responses.
    mutating func tick(at now: Instant) {
        if !wasAsked, unanswered <= 0 {
            account.becomeIdle(at: now)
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
        account.setUnread(channelByteCount + byteCount)
    }

    /// Whether further responses may be queued for clients that do not read.
    var hasRoom: Bool { account.unreadAnswers.haveRoom }

    mutating func leave() {
        account.close()
    }
}

extension RPCConnection {
    /// Whether the remote end is a client, and each request that was read from it has got its response.
    package var hasAnsweredClient: Bool { place?.unanswered == 0 }

    /// Takes a place for a client. Returns `false` if all others are busy.
    func takePlace(in budget: ConnectionBudget?) -> Bool {
        guard let budget else { return true }
        let connection = NIOLoopBound(self, eventLoop: eventLoop)
        let account = ClientAccount(in: budget, at: Instant(eventLoop.now)) { [eventLoop] in
            eventLoop.execute { connection.value.close() }
        }
        place = account.map(ClientPlace.init)
        return place != nil
    }
}
