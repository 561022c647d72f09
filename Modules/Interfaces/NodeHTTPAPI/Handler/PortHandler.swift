import HTTPServing
import NIOCore
import NIOHTTP1
import NodeGate

/// One connection of the HTTP port. It chooses a handler for each request, because a proxy or the dashboard sends the
/// requests of both APIs over the same connection.
final class PortHandler: HTTPHandler {
    private let session: HTTPSession
    private let own: APIHandler
    /// `nil` unless the current request is a call of DynamoDB's interface.
    private var dynamo: DynamoHandler?

    init(of api: HTTPAPI, for channel: any Channel) throws {
        session = try HTTPSession(at: api, for: channel)
        own = APIHandler(in: session)
    }

    var skippedByteLimit: Int { session.api.gate.valueByteLimit }

    func accept(_ head: HTTPHead) -> Acceptance {
        let known = RequestHead(head)
        guard DynamoHandler.serves(known) else { return own.accept(known) }
        let handler = DynamoHandler(known, fields: head.fields, in: session)
        dynamo = handler
        return handler.accept(known, fields: head.fields)
    }

    func room(forBodyOf length: Int, with responder: Responder) -> BodyRoom {
        guard length >= WaitingLine.largeBodyBytes else { return .available }
        return dynamo?.room(forBodyOf: length, with: responder) ?? own.room(forBodyOf: length, with: responder)
    }

    func serve(_ body: ByteBuffer, with responder: Responder) {
        // A copy, because a response may end the span before this returns.
        let trace = session.trace
        trace.withinSpan {
            if let dynamo { dynamo.serve(body, with: responder) } else { own.serve(body, with: responder) }
        }
    }

    func reply(to fault: HTTPFault, method: HTTPMethod?) -> Reply {
        dynamo?.reply(to: fault) ?? own.reply(to: fault, method: method)
    }

    func addFields(to reply: inout Reply) {
        reply.setEmbedding(isAllowed: session.origin != nil || session.isForAllowedPage)
        if let origin = session.origin { reply.allow(origin) }
        if let id = session.trace.id { reply.fields[.traceID] = id }
    }

    func handle(_ event: ConnectionEvent) {
        if case .answered = event { dynamo = nil }
        own.handle(event)
        session.handle(event)
    }
}
