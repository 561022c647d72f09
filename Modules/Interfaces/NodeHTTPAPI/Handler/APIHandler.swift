import Causality
import ConnectionAdmission
import Coordinator
import HTTPServing
import KeyQueries
import NIOCore
import NIOHTTP1
import NodeControl
import NodeGate
import StateMachines

/// Toystore's own API on one connection: checks and parses its requests, and passes them through the gate.
///
/// A request for a key needs no task or actor.
final class APIHandler {
    private let session: HTTPSession

    // The following belong to the current request.

    /// `nil` once it is served.
    private var request: ParsedRequest?
    /// The ID of the last event that the client has got, if it resumes a stream.
    private var lastEventID: String?
    /// The task of a batch, a listing or a cluster document.
    private var task: Task<Void, Never>?
    private var queries: QueryRunner?
    private var events: EventStream?

    init(in session: HTTPSession) {
        self.session = session
    }

    func accept(_ head: RequestHead) -> Acceptance {
        do throws(Problem) {
            let isOpen: Bool = head.target.path == "/healthz" || head.target.path == "/readyz"
            session.origin = try session.api.access.check(head, isOpen: isOpen)
            session.isForAllowedPage = session.api.access.allows(page: head.referrer)
            guard head.method != .OPTIONS else { return .respond(try Reply(optionsFor: head)) }
            if let visitor = session.visitor, !isOpen { try HTTPLogin.check(head, of: visitor) }
            let request: ParsedRequest = try ParsedRequest(head, limits: session.api.configuration)
            if let tracer = session.api.tracer { session.trace.begin(request, head, in: tracer) }
            if request.isEventStream { lastEventID = head.lastEventID }
            guard isOpen || !session.isRestricted, !request.mayAnswerMuch || session.api.answers.haveRoom else {
                throw session.api.noRoom
            }
            self.request = request
            guard request.hasBody else { return .serve }
            let limit = request.isBatch ? session.api.configuration.batchByteLimit : session.api.gate.valueByteLimit
            return .receive(byteLimit: limit)
        } catch {
            return .respond(Reply(error.notApplied(!head.method.isSafe)).resumable(after: lastEventID))
        }
    }

    func room(forBodyOf length: Int, with responder: Responder) -> BodyRoom {
        let timeout: Int64? = if case .put(let write, _) = request { write.put.options.timeout } else { nil }
        return session.room(forBodyOf: length, isForKeys: true, timeout: timeout, with: responder) {
            Reply(Problem($0, isWrite: false).notApplied())
        }
    }

    func serve(_ body: ByteBuffer, with responder: Responder) {
        guard let request = request.take() else { preconditionFailure("a request is served that was not accepted") }
        do throws(GateRefusal) {
            try dispatch(request, body: body, in: session.context, with: responder)
        } catch {
            responder.respond(with: Reply(Problem(error, isWrite: request.isWrite)).resumable(after: lastEventID))
        }
    }

    private func dispatch(
        _ parsed: ParsedRequest, body: ByteBuffer, in client: RequestContext, with responder: Responder
    ) throws(GateRefusal) {
        let api: HTTPAPI = session.api
        let gate = api.gate
        let eventLoop = session.eventLoop
        /// Responds on the connection's event loop, because the node answers on any thread.
        @Sendable func respondFromAnyThread(_ reply: @escaping @Sendable (HTTPAPI) -> Reply) {
            if eventLoop.inEventLoop {
                responder.respond(with: reply(api))
            } else {
                eventLoop.execute { responder.respond(with: reply(api)) }
            }
        }
        func runQueries() -> QueryRunner {
            let runner: QueryRunner = QueryRunner(for: client, of: api, with: responder)
            queries = runner
            return runner
        }
        /// Responds from a task, for work that has several steps, or takes too long for an event loop.
        func respondFromTask(_ work: @escaping @Sendable (HTTPAPI) async throws -> Reply) {
            task = Task { [isWrite = parsed.isWrite] in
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
            let time = session.api.timeBeforeStrictRead(get)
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
            let stream: EventStream = EventStream(of: api, with: responder)
            events = stream
            stream.begin(withStatus: withStatus, from: source, after: lastEventID)
        case .status(.dashboard(let file)):
            responder.respond(with: Reply(file))
        case .status(.health):
            responder.respond(with: .alive)
        case .readiness(let needsQuorum, let mayBeLocal):
            // A load balancer has to avoid a standby, but a supervisor must be able to restart its nodes in turn.
            if needsQuorum, gate.isStandby() { throw GateRefusal.standby }
            try gate.perform(mayBeLocal ? .localReadiness() : .readiness(), in: client) { state in
                respondFromAnyThread { _ in Reply(state, needsQuorum: needsQuorum && !mayBeLocal) }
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
            respondFromTask { await $0.metrics(in: format, for: client.caller) }
        case .listAll(let request, let note):
            respondFromTask { try await $0.listAll(request, note: note, in: client, send: responder.send) }
        case .rangeAll(let request, let style):
            respondFromTask { try await $0.listAll(request, as: style, in: client, send: responder.send) }
        case .databases(let request):
            respondFromTask {
                try await DatabaseBrowser(api: $0, client: client, eventLoop: eventLoop).reply(to: request)
            }
        case .batch:
            respondFromTask { try await $0.batch(body, in: client, send: responder.send) }
        case .plan, .commit, .cancel:
            respondFromTask { try await $0.changeMembership(parsed, body, in: client) }
        case .status(let route):
            respondFromTask { try await $0.document(route, in: client) }
        }
    }

    func reply(to fault: HTTPFault, method: HTTPMethod?) -> Reply {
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
            case .noRoom: session.api.noRoom
            case .stopping: .stopping
            }
        return Reply(problem.notApplied(method?.isSafe == false))
    }

    func handle(_ event: ConnectionEvent) {
        switch event {
        case .refused, .opened, .inputDiscarded:
            break
        case .answered:
            (request, lastEventID) = (nil, nil)
            // After HEAD, a task may still have parts to send.
            task.take()?.cancel()
        case .writable:
            queries?.clientHasRead()
        case .heartbeat:
            events?.keepAlive()
            queries?.keepAlive()
        case .closing:
            queries.take()?.cancel()
        case .closed:
            task.take()?.cancel()
            queries.take()?.cancel()
            events.take()?.cancel()
        }
    }
}

extension Responder {
    /// The ``PartSender`` of the current request.
    @Sendable fileprivate func send(_ part: Reply) async throws {
        try await withCallback { (done: @escaping @Sendable (()) -> Void) in
            eventLoop.execute { send(part) { done(()) } }
        }
    }
}
