import DynamoProtocol
import NIOCore

/// The way to the archive, for DynamoDB's operations on it.
package protocol TableBackupService: Sendable {
    /// Why the cluster cannot use its archive now, or `nil` if it can.
    var refusal: String? { get }

    /// Calls `completion` once, on the event loop.
    func perform(
        _ request: TableBackupRequest, on eventLoop: any EventLoop,
        completion: @escaping @Sendable (TableBackupOutcome) -> Void)
}

extension Gate {
    package var offersTableBackups: Bool { tableBackups != nil && tableBackups?.refusal == nil }

    /// Admits and performs a request for the archive, like one for tables.
    package func perform(
        _ request: TableBackupRequest, with accesses: [DynamoCall.Access], byteCount: Int, in context: RequestContext,
        on eventLoop: any EventLoop, completion: @escaping @Sendable (TableVerdict<TableBackupOutcome>) -> Void
    ) throws(GateRefusal) {
        let operation = ClientOperation(accessing: accesses)
        try admit(operation, in: context)
        guard let service = tableBackups else {
            if case .listBackups = request.work { return completion(.served(.success(.backups([])), nil)) }
            throw .unsupported("The operation needs an archive: start all nodes with --archive, or use toystore backup")
        }
        if let reason = service.refusal { throw .unsupported(reason) }
        guard let line = context.line else {
            return service.perform(request, on: eventLoop) { completion(.served($0, nil)) }
        }
        line.enter(programOf: byteCount, itemCount: 1, isRead: operation.kind == .get, in: context) { passage in
            switch passage {
            case .open(let granted):
                // The call may wait for seconds, and needs no room meanwhile.
                let pass = granted.leased()
                service.perform(request, on: eventLoop) { completion(.served($0, pass)) }
            case .refused(let failure):
                completion(.refused(failure))
            }
        }
    }
}
