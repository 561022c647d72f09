import Coordinator
import HTTPServing
import NIOCore
import NodeControl
import NodeGate

/// What the handlers of one connection share.
final class HTTPSession {
    let api: HTTPAPI
    let eventLoop: any EventLoop
    /// `nil` if the node has no secret.
    let visitor: (any Visitor)?
    /// Its way into the node; `nil` if requests never wait at the gate.
    private var line: WaitingLine?
    /// Whether only health checks are served, because all other connections are busy.
    private(set) var isRestricted: Bool = false
    /// The foreign origin whose page may read the current response.
    var origin: String?
    /// Whether the `Referer` of the current request is a page of an allowed origin.
    var isForAllowedPage: Bool = false
    var trace: RequestTrace = RequestTrace()

    /// Creates the session of a new channel. At a node with a secret, this puts TLS in front of HTTP.
    init(at api: HTTPAPI, for channel: any Channel) throws {
        self.api = api
        eventLoop = channel.eventLoop
        visitor = try api.gate.reception?.receive(channel, via: .http)
    }

    /// The context of the current request, once that has logged in.
    var context: RequestContext { RequestContext(via: .http, by: visitor?.caller, in: line) }

    /// Asks the node for room for a large body. `refuse` makes the response if there is none.
    func room(
        forBodyOf length: Int, isForKeys: Bool, timeout: Int64? = nil, with responder: Responder,
        refuse: @escaping @Sendable (RequestFailure) -> Reply
    ) -> BodyRoom {
        guard let line else { return .available }
        @Sendable func refusal(_ passage: WaitingLine.Passage<Void>) -> Reply? {
            if case .refused(let failure) = passage { refuse(failure) } else { nil }
        }
        let passage = line.announce(bodyOf: length, isForKeys: isForKeys, timeout: timeout, in: context) {
            responder.continueBody(unless: refusal($0))
        }
        guard let passage else { return .awaited }
        return refusal(passage).map(BodyRoom.refused) ?? .available
    }

    func handle(_ event: ConnectionEvent) {
        switch event {
        case .refused:
            api.observer?(.refused)
        case .opened(let isRestricted):
            self.isRestricted = isRestricted
            line = api.gate.openLine(on: eventLoop)
            api.observer?(.opened(isRestricted: isRestricted))
        case .inputDiscarded:
            visitor?.noteDiscardedInput()
        case .answered(let status):
            (origin, isForAllowedPage) = (nil, false)
            trace.end(with: status)
            api.observer?(.answered(status: status))
        case .writable, .heartbeat, .closing:
            break
        case .closed(let reason):
            trace.abandon()
            line?.close()
            api.observer?(.closed(HTTPCloseReason(reason)))
        }
    }
}

extension HTTPCloseReason {
    fileprivate init(_ reason: CloseReason) {
        switch reason {
        case .closedByClient: self = .closedByClient
        case .finished: self = .finished
        case .idle: self = .idle
        case .slowRequest: self = .slowRequest
        case .unreadResponse: self = .unreadResponse
        case .displaced: self = .displaced
        case .stopped: self = .stopped
        case .transport(let message): self = .transport(message)
        }
    }
}
