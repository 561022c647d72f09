import NIOCore
import NIOHTTP1

/// What a connection is doing. The module's page has the transitions.
enum Phase: Equatable {
    case between
    case receiving
    case serving
    case streaming
    /// The output is closed as soon as the last response is written.
    case lingering(bytesLeft: Int, outputIsClosed: Bool)
    case closed
}

/// What the connection knows of the request that is being answered.
struct CurrentRequest {
    /// `nil` for bytes that are not a request.
    var method: HTTPMethod?
    /// Whether the request was received completely.
    var isWhole: Bool = true
    /// Whether the response is sent without its body.
    var isHead: Bool = false
    /// Whether the client speaks HTTP/1.0, and must be told if the connection stays open.
    var isOld: Bool = false
    /// Whether the connection ends after the response.
    var closes: Bool = false
    /// Whether its body is not read until the handler has room for it.
    var awaitsRoom: Bool = false
    /// Whether the client waits for `100 Continue` before it sends the body.
    var expectsContinue: Bool = false
    /// Whether the handler may hold it until something changes.
    var isWaiting: Bool = false
    /// Whether a stream follows the beginning of the response.
    var hasStream: Bool = false
    /// Whether the head and a part of the response have been sent.
    var hasSentPart: Bool = false
    /// Lets such a response continue, once the client has read enough.
    var onWritable: (@Sendable () -> Void)?
}

extension CurrentRequest {
    init(_ head: HTTPHead) {
        self.init(
            method: head.method, isWhole: false, isHead: head.method == .HEAD, isOld: head.isOld,
            closes: !head.isKeptAlive || head.offer == .unclear)
    }
}

/// The one timer for all phases of a connection. It checks the time periodically, so that a request needs no timer.
struct PhaseTimer {
    private static let longDelay: Duration = .seconds(20)

    /// When the current phase began.
    var since: NIODeadline = .uptimeNanoseconds(0)
    private var scheduled: Scheduled<Void>?

    var isArmed: Bool { scheduled != nil }

    /// Returns how much of its `timeout` the current phase has left.
    func rest(of timeout: Duration, at now: NIODeadline) -> Duration {
        .nanoseconds((TimeAmount(timeout) - (now - since)).nanoseconds)
    }

    /// Calls `fire` after a delay. A long one ends at the whole second before, so that an event loop wakes once for
    /// many quiet connections.
    mutating func arm(after delay: Duration, on eventLoop: any EventLoop, fire: @escaping () -> Void) {
        cancel()
        var deadline: UInt64 = (eventLoop.now + TimeAmount(delay)).uptimeNanoseconds
        if delay >= Self.longDelay { deadline -= deadline % 1_000_000_000 }
        scheduled = eventLoop.assumeIsolated().scheduleTask(deadline: .uptimeNanoseconds(deadline), fire)
    }

    /// Forgets the task that has fired. To cancel it would search all timers of the event loop.
    mutating func didFire() {
        scheduled = nil
    }

    mutating func cancel() {
        scheduled.take()?.cancel()
    }
}
