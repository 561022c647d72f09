import AsyncNodeService
import Causality
import ConnectionAdmission
import Coordinator
import DynamoProtocol
import HTTPServing
import KeyQueries
import NIOCore
import NIOHTTP1
import NodeCore
import NodeGate
import StateMachines

typealias APIResponder = Responder<APIHandler>

/// This API on one connection: checks and parses its requests, and passes them through the gate.
///
/// A request for a key needs no task or actor.
final class APIHandler: HTTPHandler {
    let api: HTTPAPI
    private let eventLoop: any EventLoop
    /// `nil` if the node has no secret.
    private let visitor: (any Visitor)?
    /// Its way into the node; `nil` if requests never wait at the gate.
    private var line: WaitingLine?
    /// Whether only health checks are served, because all other connections are busy.
    private var isRestricted: Bool = false

    // The following belong to the current request.

    /// The foreign origin whose page may read the response.
    private var origin: String?
    /// The ID of the last event that the client has got, if it resumes a stream.
    private var lastEventID: String?
    private var trace: RequestTrace = RequestTrace()
    /// The task of a batch, a listing or a cluster document.
    private var task: Task<Void, Never>?
    private var queries: QueryRunner?
    private var events: EventStream?
    private var tableCall: TableCall?

    /// Creates the handler of a new channel. At a node with a secret, this puts TLS in front of HTTP.
    init(of api: HTTPAPI, for channel: any Channel) throws {
        self.api = api
        eventLoop = channel.eventLoop
        visitor = try api.gate.reception?.receive(channel, via: .http)
    }

    var skippedByteLimit: Int { api.gate.valueByteLimit }

    func accept(_ head: HTTPHead) -> Acceptance<ParsedRequest> {
        let (head, fields): (RequestHead, HTTPHeaders) = (RequestHead(head), head.fields)
        if head.amazonTarget != nil {
            tableCall = TableCall(
                head, fields: fields, at: api.gate, by: visitor, trustsIDs: api.configuration.trustsInvocationIDs)
        }
        do throws(Problem) {
            let isOpen: Bool = head.target.path == "/healthz" || head.target.path == "/readyz"
            // A browser adds Origin to each POST, even for a page of the same origin, and the page cannot remove it.
            let isFromSDK: Bool = tableCall != nil && head.origin == nil && !head.isFromBrowser
            origin = try api.access.check(head, isOpen: isOpen || isFromSDK)
            guard head.method != .OPTIONS else { return .respond(try Reply(optionsFor: head)) }
            if let tableCall {
                let hasRoom: Bool = !isRestricted && api.answers.haveRoom
                let decision: Acceptance<ParsedRequest> = tableCall.accept(
                    head, fields: fields, hasRoom: hasRoom, limits: api.configuration)
                if case .receive = decision, let tracer = api.tracer { trace.begin(call: tableCall, head, in: tracer) }
                return decision
            }
            if let visitor, !isOpen { try HTTPLogin.check(head, of: visitor) }
            let request: ParsedRequest = try ParsedRequest(head, limits: api.configuration)
            if let tracer = api.tracer { trace.begin(request, head, in: tracer) }
            if request.isEventStream { lastEventID = head.lastEventID }
            guard isOpen || !isRestricted, !request.mayAnswerMuch || api.answers.haveRoom else { throw api.noRoom }
            guard request.hasBody else { return .serve(request) }
            let limit: Int = request.isBatch ? api.configuration.batchByteLimit : api.gate.valueByteLimit
            return .receive(request, byteLimit: limit)
        } catch {
            if let tableCall {
                return .respond(
                    tableCall.refusal(DynamoReply(error: "AccessDeniedException", error.detail, status: 403)))
            }
            return .respond(Reply(error.notApplied(!head.method.isSafe)).resumable(after: lastEventID))
        }
    }

    func room(forBodyOf length: Int, of request: ParsedRequest, with responder: APIResponder) -> BodyRoom {
        guard length >= WaitingLine.largeBodyBytes, let line else { return .available }
        let refuseCall: (@Sendable (DynamoReply) -> Reply)? = tableCall?.refusal
        @Sendable func refusal(_ passage: WaitingLine.Passage<Void>) -> Reply? {
            guard case .refused(let failure) = passage else { return nil }
            return refuseCall?(DynamoReply(refusedByLine: failure))
                ?? Reply(Problem(failure, isWrite: false).notApplied())
        }
        let timeout: Int64? = if case .put(let write, _) = request { write.put.options.timeout } else { nil }
        let client: RequestContext = RequestContext(via: .http, by: visitor?.caller)
        let passage: WaitingLine.Passage<Void>? = line.announce(bodyOf: length, timeout: timeout, in: client) {
            responder.continueBody(unless: refusal($0))
        }
        guard let passage else { return .awaited }
        return refusal(passage).map(BodyRoom.refused) ?? .available
    }

    func serve(_ request: ParsedRequest, body: ByteBuffer, with responder: APIResponder) {
        // A copy, because a response may end the span before this returns.
        let trace: RequestTrace = trace
        trace.withinSpan {
            do throws(GateRefusal) {
                let client: RequestContext = RequestContext(via: .http, by: visitor?.caller, in: line)
                try dispatch(request, body: body, in: client, with: responder)
            } catch {
                responder.respond(with: Reply(Problem(error, isWrite: request.isWrite)).resumable(after: lastEventID))
            }
        }
    }

    private func dispatch(
        _ parsed: ParsedRequest, body: ByteBuffer, in client: RequestContext, with responder: APIResponder
    ) throws(GateRefusal) {
        let (gate, eventLoop): (Gate, any EventLoop) = (api.gate, eventLoop)
        /// Responds on the connection's event loop, because the node answers on any thread.
        @Sendable func respondFromAnyThread(_ reply: @escaping @Sendable (HTTPAPI) -> Reply) {
            if eventLoop.inEventLoop {
                responder.respond(with: reply(responder.handler.api))
            } else {
                eventLoop.execute { responder.respond(with: reply(responder.handler.api)) }
            }
        }
        func runQueries() -> QueryRunner {
            let runner: QueryRunner = QueryRunner(for: client, with: responder)
            queries = runner
            return runner
        }
        /// Responds from a task, for work that has several steps, or takes too long for an event loop.
        func respondFromTask(_ work: @escaping @Sendable (HTTPAPI) async throws -> Reply) {
            task = Task { [api, isWrite = parsed.isWrite] in
                do {
                    let reply = try await work(api)
                    respondFromAnyThread { _ in reply }
                } catch let refusal as GateRefusal {
                    respondFromAnyThread { _ in Reply(Problem(refusal, isWrite: isWrite)) }
                } catch {
                    // The task was cancelled, because the connection has ended.
                }
            }
        }
        switch parsed {
        case .get(let get, let presentation):
            let time = api.timeBeforeStrictRead(get)
            try gate.admit(.get(get), in: client).serve { [key = get.key] response in
                respondFromAnyThread { $0.reply(to: key, response, at: time, as: presentation) }
            }
        case .put(var write, let presentation):
            if case .value(_, let type) = write.put.content {
                write.put.content = .value(body, contentType: type)
            }
            let put = write.put
            guard write.isPlain else {
                return WriteRunner.run(write, at: gate, in: client) { answer in
                    respondFromAnyThread { $0.reply(to: put, answer, as: presentation) }
                }
            }
            try gate.admit(.put(put), in: client).serve { response in
                respondFromAnyThread {
                    $0.reply(to: put, WriteAnswer(content: .init(response, to: put)), as: presentation)
                }
            }
        case .list(let request, let note):
            try gate.perform(.list(request), in: client) { response in
                respondFromAnyThread { _ in Reply(listing: response, note: note) }
            }
        case .wait(let read):
            try runQueries().respond(to: .key(read.wait), waiting: read.wait.wait) { answer, api in
                guard case .key(let response, let time) = answer else { return Reply(Problem(answer)) }
                return read.reply(to: response, at: time, from: api)
            }
        case .range(let request, let style):
            try runQueries().respond(to: .range(request), waiting: .zero) { answer, _ in
                Reply(range: answer, includesValues: request.includesValues, as: style)
            }
        case .changes(let request, let style):
            try runQueries().respond(to: .changes(request), waiting: request.wait) { answer, _ in
                Reply(changes: answer, as: style)
            }
        case .changeStream(let request, let style):
            try runQueries().respond(with: ChangeStream(request, as: style), after: lastEventID)
        case .events(let withStatus):
            let source = try gate.admitSubscriber(in: client)
            let stream: EventStream = EventStream(with: responder)
            events = stream
            stream.begin(withStatus: withStatus, from: source, after: lastEventID)
        case .status(.dashboard(let file)):
            responder.respond(with: Reply(file))
        case .status(.health):
            responder.respond(with: .alive)
        case .readiness(let needsQuorum):
            try gate.perform(.readiness(), in: client) { state in
                respondFromAnyThread { _ in Reply(state, needsQuorum: needsQuorum) }
            }
        case .repair(let request):
            try gate.perform(.repair(request), in: client) { status in
                respondFromAnyThread { _ in Reply(request.action == nil ? .ok : .accepted, json: status) }
            }
        case .quarantine(let request):
            try gate.perform(.quarantine(request), in: client) { page in
                respondFromAnyThread { _ in Reply(page.failure == nil ? .ok : .serviceUnavailable, json: page) }
            }
        case .metrics(let format):
            try gate.admit(ClientOperation(.metrics), in: client)
            respondFromTask { await $0.metrics(in: format) }
        case .listAll(let request, let note):
            respondFromTask { try await $0.listAll(request, note: note, in: client, send: responder.send) }
        case .rangeAll(let request, let style):
            respondFromTask { try await $0.listAll(request, as: style, in: client, send: responder.send) }
        case .databases(let request):
            respondFromTask {
                try await DatabaseBrowser(api: $0, client: client, eventLoop: eventLoop).reply(to: request)
            }
        case .table:
            tableCall?.serve(body, in: line, with: responder)
        case .batch:
            respondFromTask { try await $0.batch(body, in: client, send: responder.send) }
        case .plan, .commit, .cancel:
            respondFromTask { try await $0.changeMembership(parsed, body, in: client) }
        case .status(let route):
            respondFromTask { try await $0.document(route, in: client) }
        }
    }

    func reply(to fault: HTTPFault, method: HTTPMethod?) -> Reply {
        if let tableCall { return tableCall.refusal(DynamoReply(fault: fault)) }
        let problem: Problem =
            switch fault {
            case .malformed: Problem(fault.status, "malformed", fault.detail)
            case .unknownCoding: Problem(fault.status, "unknown-coding", fault.detail)
            case .unknownExpectation: Problem(fault.status, "unknown-expectation", fault.detail)
            case .brokenOff: Problem(fault.status, "broken-off", fault.detail)
            case .headersTooLarge: .headersTooLarge
            case .invalidField(let name, let rule): .invalid(name, rule)
            case .tunnel: .methodNotAllowed([.GET, .HEAD, .PUT, .DELETE, .POST, .OPTIONS])
            case .bodyTooLarge(let limit): .tooLarge("the body", limit: limit)
            case .noRoom: api.noRoom
            case .stopping: .stopping
            }
        return Reply(problem.notApplied(method?.isSafe == false))
    }

    func addFields(to reply: inout Reply) {
        if let origin { reply.allow(origin) }
        if let id = trace.id { reply.fields[.traceID] = id }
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
            (origin, lastEventID, tableCall) = (nil, nil, nil)
            // After HEAD, a task may still have parts to send.
            task.take()?.cancel()
            trace.end(with: status)
            api.observer?(.answered(status: status))
        case .writable:
            queries?.clientHasRead()
        case .heartbeat:
            events?.keepAlive()
            queries?.keepAlive()
        case .closing:
            queries.take()?.cancel()
        case .closed(let reason):
            trace.abandon()
            line?.close()
            task.take()?.cancel()
            queries.take()?.cancel()
            events.take()?.cancel()
            api.observer?(.closed(HTTPCloseReason(reason)))
        }
    }
}

extension APIResponder {
    /// The ``PartSender`` of the current request.
    @Sendable fileprivate func send(_ part: Reply) async throws {
        try await withCallback { (done: @escaping @Sendable (()) -> Void) in
            eventLoop.execute { send(part) { done(()) } }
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
