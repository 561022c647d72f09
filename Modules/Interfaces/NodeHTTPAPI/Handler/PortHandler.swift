import HTTPServing
import NIOCore
import NIOHTTP1
import NodeGate

typealias APIResponder = Responder<PortHandler>

/// One connection of the HTTP port. It chooses a handler for each request, because a proxy or the dashboard sends the
/// requests of both APIs over the same connection.
final class PortHandler: HTTPHandler {
    enum Request {
        case own(ParsedRequest)
        case dynamo(DynamoHandler)
    }

    private let session: HTTPSession
    private let own: APIHandler
    /// `nil` unless the current request is a call of DynamoDB's interface.
    private var dynamo: DynamoHandler?

    init(of api: HTTPAPI, for channel: any Channel) throws {
        session = try HTTPSession(at: api, for: channel)
        own = APIHandler(in: session)
    }

    var api: HTTPAPI { session.api }

    var skippedByteLimit: Int { session.api.gate.valueByteLimit }

    func accept(_ head: HTTPHead) -> Acceptance<Request> {
        let known = RequestHead(head)
        guard DynamoHandler.serves(known) else { return own.accept(known) }
        let handler = DynamoHandler(known, fields: head.fields, in: session)
        dynamo = handler
        return handler.accept(known, fields: head.fields)
    }

    func room(forBodyOf length: Int, of request: Request, with responder: APIResponder) -> BodyRoom {
        guard length >= WaitingLine.largeBodyBytes else { return .available }
        return switch request {
        case .own(let parsed): own.room(forBodyOf: length, of: parsed, with: responder)
        case .dynamo(let handler): handler.room(forBodyOf: length, with: responder)
        }
    }

    func serve(_ request: Request, body: ByteBuffer, with responder: APIResponder) {
        // A copy, because a response may end the span before this returns.
        let trace = session.trace
        trace.withinSpan {
            switch request {
            case .own(let parsed): own.serve(parsed, body: body, with: responder)
            case .dynamo(let handler): handler.serve(body, with: responder)
            }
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
