import Coordinator
import DynamoProtocol
import NIOCore
import TableEngine

/// The way to the tables of a cluster.
package protocol TableService: Sendable {
    /// Calls `completion` once, on the event loop. The outcome counts as an unread reply until then.
    func perform(
        _ request: TableRequest, on eventLoop: any EventLoop, completion: @escaping @Sendable (TableOutcome) -> Void)
}

extension Gate {
    /// Is told of each reply to a call of DynamoDB's interface.
    package typealias TableObserver = @Sendable (_ operation: String, DynamoReply, _ nanoseconds: Int64) -> Void

    /// Parses, admits and performs a call of DynamoDB's interface. It must be called on the event loop of the call's
    /// connection, where it also renders the reply, and passes it to `completion`.
    package func call(
        _ operation: String, body: ByteBuffer, from origin: DynamoCall.Origin, in context: RequestContext,
        on eventLoop: any EventLoop, completion: @escaping @Sendable (DynamoReply) -> Void
    ) {
        let began: NIODeadline = .now()
        @Sendable func finish(with reply: DynamoReply) {
            tableObserver?(operation, reply, (NIODeadline.now() - began).nanoseconds)
            completion(reply)
        }
        @Sendable func mayList(_ table: String) -> Bool { context.caller?.mayUse(table: table) ?? true }
        let call: DynamoCall
        do { call = try DynamoCall(operation: operation, body: body, from: origin) } catch {
            return finish(with: error)
        }
        let accesses: [DynamoCall.Access] = call.accesses
        let isRead: Bool = !accesses.contains { $0.writes }
        do {
            try admit(ClientOperation(isRead ? .get : .put, of: .tables(accesses)), in: context)
        } catch {
            return finish(with: DynamoReply(error))
        }
        guard let request = call.request else { return finish(with: call.reply(to: nil, mayList: mayList)) }
        guard let tables else {
            return finish(with: DynamoReply(.unsupported("the service behind this port does not have tables")))
        }
        @Sendable func perform(with pass: WaitingLine.Pass?) {
            tables.perform(request, on: eventLoop) { outcome in
                let reply: DynamoReply = call.reply(to: outcome, mayList: mayList)
                pass?.finish(reading: reply.body.readableBytes)
                finish(with: reply)
            }
        }
        guard let line = context.line else { return perform(with: nil) }
        line.enter(programOf: body.readableBytes, itemCount: call.itemCount, isRead: isRead, in: context) { passage in
            switch passage {
            case .open(let pass): perform(with: pass)
            case .refused(let failure): finish(with: DynamoReply(refusedByLine: failure))
            }
        }
    }
}

extension DynamoReply {
    package static let overloaded: DynamoReply = DynamoReply(
        error: "ThrottlingException", "The node is overloaded, and has not begun the request: repeat it later")

    package init(_ refusal: GateRefusal) {
        switch refusal {
        case .stopping:
            self.init(
                error: "ServiceUnavailable", "this node is stopping: repeat the request at another one", status: 503)
        case .denied(let reason): self.init(error: "AccessDeniedException", reason)
        case .unsupported(let reason): self.init(error: "UnknownOperationException", reason)
        }
    }

    /// Creates the reply to a call that a ``WaitingLine`` has refused.
    package init(refusedByLine failure: KeyFailure) {
        self = if case .busy = failure { .overloaded } else { DynamoReply(.stopping) }
    }
}
