import Causality
import Coordinator
import NIOCore
import NIOHTTP1
import NodeCore
import StateMachines

extension HTTPConnection {
    /// Passes a request to the node, and responds when the node has answered.
    func serve(_ parsed: ParsedRequest, body: ByteBuffer) {
        guard let eventLoop = context?.eventLoop else { return }
        enter(.serving)
        let connection = NIOLoopBound(self, eventLoop: eventLoop)
        /// Calls ``respond(with:)`` on the connection's event loop, because the node answers on any thread.
        @Sendable func respondFromAnyThread(_ reply: @escaping @Sendable (HTTPAPI) -> Reply) {
            if eventLoop.inEventLoop {
                connection.value.respond(with: reply(connection.value.api))
            } else {
                eventLoop.execute { connection.value.respond(with: reply(connection.value.api)) }
            }
        }
        switch parsed {
        case .get(let get, let presentation):
            let request = Request.get(get)
            api.service.serve(request, via: .http) { response in
                respondFromAnyThread { $0.reply(to: request, response, as: presentation) }
            }
        case .put(var put, let presentation, let hasBody):
            if hasBody, case .value(_, let type) = put.content {
                put.content = .value(body, contentType: type)
            }
            let request = Request.put(put)
            api.service.serve(request, via: .http) { response in
                respondFromAnyThread { $0.reply(to: request, response, as: presentation) }
            }
        case .list(let request, let note):
            api.service.list(request) { response in respondFromAnyThread { _ in Reply(listing: response, note: note) } }
        case .events(let withStatus):
            respond(with: beginStream(withStatus: withStatus, on: eventLoop))
        case .status(.dashboard(let file)):
            respond(with: Reply(file))
        case .status(.health):
            respond(with: .alive)
        case .readiness(let needsQuorum):
            api.service.readiness { state in respondFromAnyThread { _ in Reply(state, needsQuorum: needsQuorum) } }
        case .repair(let request):
            api.service.repair(request) { status in
                respondFromAnyThread { _ in Reply(request.action == nil ? .ok : .accepted, json: status) }
            }
        case .quarantine(let request):
            api.service.quarantine(request) { page in
                respondFromAnyThread { _ in Reply(page.failure == nil ? .ok : .serviceUnavailable, json: page) }
            }
        case .metrics(let format):
            task = Task { [api] in
                let reply = await api.metrics(in: format)
                respondFromAnyThread { _ in reply }
            }
        case .listAll(let request, let note):
            task = Task { [api, send = partSender(on: eventLoop)] in
                guard let reply = try? await api.listAll(request, note: note, send: send) else { return }
                respondFromAnyThread { _ in reply }
            }
        case .batch:
            task = Task { [api, send = partSender(on: eventLoop)] in
                guard let reply = try? await api.batch(body, send: send) else { return }
                respondFromAnyThread { _ in reply }
            }
        case .plan, .commit, .cancel:
            task = Task { [api] in
                guard let reply = try? await api.changeMembership(parsed, body) else { return }
                respondFromAnyThread { _ in reply }
            }
        case .status(let route):
            // In a large cluster these documents take too long for an event loop.
            task = Task { [api] in
                // Cancelled if the connection has ended.
                guard let reply = try? await api.document(route) else { return }
                respondFromAnyThread { _ in reply }
            }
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
