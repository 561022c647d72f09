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
    /// What has become of an admitted request for tables.
    package enum TableVerdict<Outcome: Sendable>: Sendable {
        /// The receiver has to finish the pass with the size of its reply.
        case served(Outcome, WaitingLine.Pass?)
        /// Its line has refused it.
        case refused(RequestFailure)
    }

    /// Admits and performs a request for tables. Unless it throws, it calls `completion` once, on the event loop, which
    /// must be that of the caller and its connection.
    package func perform(
        _ request: TableRequest, with accesses: [DynamoCall.Access], byteCount: Int, itemCount: Int,
        in context: RequestContext, on eventLoop: any EventLoop,
        completion: @escaping @Sendable (TableVerdict<TableOutcome>) -> Void
    ) throws(GateRefusal) {
        let operation = ClientOperation(accessing: accesses)
        try admit(operation, in: context)
        guard let tables else { throw .unsupported("the service behind this port does not have tables") }
        guard let line = context.line else {
            return tables.perform(request, on: eventLoop) { completion(.served($0, nil)) }
        }
        line.enter(programOf: byteCount, itemCount: itemCount, isRead: operation.kind == .get, in: context) { passage in
            switch passage {
            case .open(let pass): tables.perform(request, on: eventLoop) { completion(.served($0, pass)) }
            case .refused(let failure): completion(.refused(failure))
            }
        }
    }
}

extension ClientOperation {
    package init(accessing tables: [DynamoCall.Access]) {
        self.init(tables.contains(where: \.writes) ? .put : .get, of: .tables(tables))
    }
}
