import Causality
import Coordinator
import KeyQueries
import NIOCore
import NIOHTTP1
import NodeCore
import NodeGate
import RequestTracing
import StateMachines
import Tracing

extension HTTPConnection {
    /// Passes a request to the node, in the context of its span if it has one.
    func serveInSpan(_ request: ParsedRequest, body: ByteBuffer) {
        guard let span = currentRequest.span else { return serve(request, body: body) }
        ServiceContext.withValue(span.context) { serve(request, body: body) }
    }

    /// Passes a request through the gate, and responds when the node has answered.
    func serve(_ parsed: ParsedRequest, body: ByteBuffer) {
        guard let eventLoop = context?.eventLoop else { return }
        enter(.serving)
        do {
            let client = RequestContext(via: .http, by: visitor?.caller, in: line)
            try dispatch(parsed, body: body, in: client, on: eventLoop)
        } catch {
            respond(with: Reply(Problem(error, isWrite: parsed.isWrite)))
        }
    }

    private func dispatch(
        _ parsed: ParsedRequest, body: ByteBuffer, in client: RequestContext, on eventLoop: any EventLoop
    ) throws(GateRefusal) {
        let (gate, connection) = (api.gate, NIOLoopBound(self, eventLoop: eventLoop))
        /// Calls ``respond(with:)`` on the connection's event loop, because the node answers on any thread.
        @Sendable func respondFromAnyThread(_ reply: @escaping @Sendable (HTTPAPI) -> Reply) {
            if eventLoop.inEventLoop {
                connection.value.respond(with: reply(connection.value.api))
            } else {
                eventLoop.execute { connection.value.respond(with: reply(connection.value.api)) }
            }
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
            try respond(to: .key(read.wait), waiting: read.wait.wait, in: client) { answer, api in
                guard case .key(let response, let time) = answer else { return Reply(Problem(answer)) }
                return read.reply(to: response, at: time, from: api)
            }
        case .range(let request, let style):
            try respond(to: .range(request), waiting: .zero, in: client) { answer, _ in
                Reply(range: answer, includesValues: request.includesValues, as: style)
            }
        case .changes(let request, let style):
            try respond(to: .changes(request), waiting: request.wait, in: client) { answer, _ in
                Reply(changes: answer, as: style)
            }
        case .changeStream(let request, let style):
            try beginChangeStream(ChangeStream(request, as: style, for: client))
        case .events(let withStatus):
            let source = try gate.admitSubscriber(in: client)
            respond(with: beginStream(withStatus: withStatus, from: source, on: eventLoop))
        case .status(.dashboard(let file)):
            respond(with: Reply(file))
        case .status(.health):
            respond(with: .alive)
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
            let send = partSender(on: eventLoop)
            respondFromTask { try await $0.listAll(request, note: note, in: client, send: send) }
        case .rangeAll(let request, let style):
            let send: PartSender = partSender(on: eventLoop)
            respondFromTask { try await $0.listAll(request, as: style, in: client, send: send) }
        case .batch:
            let send = partSender(on: eventLoop)
            respondFromTask { try await $0.batch(body, in: client, send: send) }
        case .plan, .commit, .cancel:
            respondFromTask { try await $0.changeMembership(parsed, body, in: client) }
        case .status(let route):
            respondFromTask { try await $0.document(route, in: client) }
        }
    }

    /// Sends the response or its last part, and continues with the next request.
    func respond(with reply: Reply) {
        guard case .serving = phase else { return }
        task = nil
        if currentRequest.hasSentPart {
            finishParts(with: reply)
        } else {
            answer(reply)
        }
        goOn()
    }
}
