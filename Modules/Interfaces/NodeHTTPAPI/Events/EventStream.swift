import HTTPServing
import NIOCore
import NodeGate

/// One client's stream of the node's events.
final class EventStream {
    private let api: HTTPAPI
    private let responder: Responder
    private var subscription: EventFeed.Subscription?

    init(of api: HTTPAPI, with responder: Responder) {
        self.api = api
        self.responder = responder
    }

    /// Subscribes to the events, and responds with the beginning of the stream.
    func begin(withStatus: Bool, from source: StatusSource, after lastEventID: String?) {
        var reply: Reply = .eventStream
        if responder.canStream {
            let limit: Int = api.configuration.streamByteLimit
            let subscriber: EventFeed.Subscriber = EventFeed.Subscriber(wantsStatus: withStatus) { [responder] bytes in
                responder.eventLoop.execute { responder.push(bytes, unreadByteLimit: limit) }
            }
            guard let stream = api.events.subscribe(subscriber, to: source, limits: api.configuration) else {
                return responder.respond(with: Reply(api.noRoom).resumable(after: lastEventID))
            }
            (subscription, reply.body) = stream
            responder.scheduleHeartbeat(after: api.configuration.keepAliveInterval)
        }
        responder.beginStream(with: reply)
    }

    func keepAlive() {
        guard subscription != nil else { return }
        responder.scheduleHeartbeat(after: api.configuration.keepAliveInterval)
        responder.push(.keepAliveComment, unreadByteLimit: api.configuration.streamByteLimit)
    }

    func cancel() {
        if let subscription = subscription.take() { api.events.unsubscribe(subscription) }
    }
}
