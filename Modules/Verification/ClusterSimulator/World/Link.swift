import SimulatedNode

/// A connection over which one host sends requests to another. Two hosts have one for each direction and lane. Each is
/// opened, is lost and notices its loss independently of the others.
///
/// ```
///   idle ──first request──► open ──broken or silent──► closed ──next attempt──► open
/// ```
///
/// Frames arrive in order, each exactly once. If the connection breaks, everything in flight is lost in both
/// directions.
struct Link {
    enum State {
        /// The requesting process has not sent anything yet. The first request opens the connection.
        case idle
        case open
        /// The connection is lost, but the requesting host has not noticed.
        case dead
        /// The requesting host has noticed, and tries to reconnect.
        case closed
    }

    /// A frame that a fault holds back. The operating system buffers it until the connection breaks.
    struct Held {
        var event: NodeEvent
        var isAnswer: Bool
    }

    var state = State.idle
    /// Identifies the connection: changes each time one is opened or lost.
    var version: UInt32 = 0
    /// The responding node's number for the connection.
    var connection: UInt32 = 0
    var held: [Held] = []
    var attempts = 0
    /// When the last request and the last response arrive.
    private var lastArrival: (question: Int64, answer: Int64) = (0, 0)

    /// When all frames that are in flight will have arrived.
    var drainsAt: Int64 { max(lastArrival.question, lastArrival.answer) }

    /// Returns when a frame arrives: not before `earliest`, after the frames before it, and late by `lateness`.
    mutating func arrive(isAnswer: Bool, earliest: Int64, lateness: Int64) -> Int64 {
        let time = max(earliest, (isAnswer ? lastArrival.answer : lastArrival.question) + 1) + lateness
        if isAnswer {
            lastArrival.answer = time
        } else {
            lastArrival.question = time
        }
        return time
    }

    /// Ends the connection. Everything in flight is lost.
    mutating func end(as state: State) {
        self.state = state
        version &+= 1
        held.removeAll()
        lastArrival = (0, 0)
    }
}

/// Where a node sends the response to a request.
struct Connection {
    var link: Int32
    var version: UInt32
    /// The lane, or `nil` for a push-pull, which has a connection of its own.
    var lane: Int?
    /// The life of the requesting host in which the connection was opened.
    var life: UInt32
}
