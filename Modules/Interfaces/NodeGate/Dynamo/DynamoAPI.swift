import DynamoProtocol
import NIOCore
import NodeMetrics
import TableEngine

/// Answers the calls of DynamoDB's interface, whether they have come over HTTP or RPC, and counts each once.
package struct DynamoAPI: Sendable {
    private let gate: Gate

    package init(behind gate: Gate) {
        self.gate = gate
    }

    /// Parses a call, passes it through the gate, and renders its reply, all on the event loop of its connection.
    package func call(
        _ operation: String, body: ByteBuffer, from origin: DynamoCall.Origin, in context: RequestContext,
        on eventLoop: any EventLoop, completion: @escaping @Sendable (DynamoReply) -> Void
    ) {
        let began = NIODeadline.now()
        var origin = origin
        origin.disks = gate.disks
        if let caller = context.caller {
            origin.hasSecret = caller.principal == .administrator
            origin.mayWrite = { caller.may(ClientOperation(accessing: [DynamoCall.Access(table: $0, writes: true)])) }
        }
        let call: DynamoCall
        do { call = try DynamoCall(operation: operation, body: body, from: origin) } catch {
            count(error, to: operation, after: NIODeadline.now() - began)
            return completion(error)
        }
        @Sendable func finish(with reply: DynamoReply, tablesExist: Bool = false) {
            count(reply, to: operation, on: call.accesses, tablesExist: tablesExist, after: NIODeadline.now() - began)
            completion(reply)
        }
        @Sendable func mayList(_ table: String) -> Bool { context.caller?.mayUse(table: table) ?? true }
        do throws(GateRefusal) {
            if let backup = call.backupCall, call.request == nil || gate.offersTableBackups {
                return try perform(backup, with: call.accesses, of: body, in: context, on: eventLoop) {
                    finish(with: $0)
                }
            }
            guard let request = call.request else {
                try gate.admit(ClientOperation(accessing: call.accesses), in: context)
                return finish(with: call.reply(to: nil, mayList: mayList))
            }
            if case .recover = request { try gate.admit(ClientOperation(.repairAction), in: context) }
            try gate.perform(
                request, with: call.accesses, byteCount: body.readableBytes, itemCount: call.itemCount, in: context,
                on: eventLoop
            ) { verdict in
                switch verdict {
                case .served(let outcome, let pass):
                    let reply = call.reply(to: outcome, mayList: mayList)
                    pass?.finish(reading: reply.body.readableBytes)
                    let tablesExist: Bool =
                        switch outcome {
                        case .success(.performed(let tables, _)): tables.count == call.accesses.count
                        case .success(.stream(.page(let stream, _))): stream.phase == .enabled
                        default: false
                        }
                    finish(with: reply, tablesExist: tablesExist)
                case .refused(let failure):
                    finish(with: DynamoReply(refusedByLine: failure))
                }
            }
        } catch {
            finish(with: DynamoReply(error))
        }
    }

    private func perform(
        _ call: TableBackupCall, with accesses: [DynamoCall.Access], of body: ByteBuffer, in context: RequestContext,
        on eventLoop: any EventLoop, completion: @escaping @Sendable (DynamoReply) -> Void
    ) throws(GateRefusal) {
        @Sendable func mayRead(_ table: String) -> Bool {
            context.caller?.may(ClientOperation(accessing: [DynamoCall.Access(table: table, reads: true)])) ?? true
        }
        try gate.perform(call.request, with: accesses, byteCount: body.readableBytes, in: context, on: eventLoop) {
            switch $0 {
            case .served(let outcome, let pass):
                let reply = call.reply(to: outcome, mayRead: mayRead)
                pass?.finish(reading: reply.body.readableBytes)
                completion(reply)
            case .refused(let failure):
                completion(DynamoReply(refusedByLine: failure))
            }
        }
    }

    /// Counts a call. A port uses this for the calls that it refuses itself.
    package func count(
        _ reply: DynamoReply, to operation: String, on accesses: [DynamoCall.Access] = [], tablesExist: Bool = false,
        after time: TimeAmount = .zero
    ) {
        guard let metrics = gate.metrics else { return }
        let outcome = metrics.record(
            tableCall: operation, isWrite: accesses.contains(where: \.writes), errorType: reply.errorType,
            status: reply.status, nanoseconds: time.nanoseconds)
        for access in accesses {
            metrics.tables.record(outcome, nanoseconds: time.nanoseconds, for: access.table, exists: tablesExist)
        }
    }
}
