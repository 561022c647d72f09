import ClusterArchive
import DynamoProtocol
import GroupSnapshots
import StateMachines
import TableEngine

/// A call at a ``TableBackupDesk``. If one of its steps fails, it ends with that error, and the next step does not run.
final class DeskCall {
    let name: RequestName?
    let context: TableBackupContext
    private let completion: (TableBackupOutcome) -> Void
    private var deadline: Instant = .zero

    init(named name: RequestName?, in context: TableBackupContext, then next: @escaping (TableBackupOutcome) -> Void) {
        self.name = name
        self.context = context
        completion = next
        renewPatience()
    }

    var logbook: Logbook { context.logbook }
    var backups: NamedBackups { NamedBackups(in: logbook) }

    func finish(_ answer: TableBackupAnswer) { completion(.success(answer)) }
    func fail(_ error: DynamoReply) { completion(.failure(error)) }
    func fail(_ type: String, _ message: String) { fail(DynamoReply(error: type, message)) }

    func fail(_ failure: ArchiveFailure) {
        context.note(failure)
        let isPassing = failure.kind == .unavailable
        let type = isPassing ? "ServiceUnavailable" : "InternalServerError"
        fail(DynamoReply(error: type, "The archive cannot be used: \(failure)", status: isPassing ? 503 : 500))
    }

    func step<Value>(_ next: @escaping (Value) -> Void) -> ArchiveCompletion<Value> {
        { [self] result in
            switch result {
            case .success(let value): next(value)
            case .failure(let failure): fail(failure)
            }
        }
    }

    // MARK: - Tables

    func lookUp(_ table: String, withSizes: Bool = false, then next: @escaping (Table?, [TableSize]?) -> Void) {
        context.node.perform(.describe(table, withSizes: withSizes)) { outcome in
            if case .failure(.notFound) = outcome { return next(nil, nil) }
            self.take(outcome) { next($0, $1) }
        }
    }

    /// Makes the one change of a table that all attempts of the call share.
    func edit(_ table: String, by edit: @escaping TableRequest.Edit, then next: @escaping (TableOutcome) -> Void) {
        context.node.perform(.edit(table, request: name, edit), then: next)
    }

    func take(_ outcome: TableOutcome, then next: (Table, [TableSize]?) -> Void) {
        switch outcome {
        case .success(.table(let table, let sizes)): next(table, sizes)
        case .success(let answer): preconditionFailure("a request for a table was answered by \(answer)")
        case .failure(let failure): fail(DynamoReply(failure))
        }
    }

    // MARK: - Waiting

    var isPatient: Bool { context.scheduler.now < deadline }

    func renewPatience() { deadline = context.scheduler.now.advanced(by: context.limits.patience) }

    func pause(then next: @escaping () -> Void) { context.scheduler.after(context.limits.callPollInterval, then: next) }

    /// Waits for a point with all writes that preceded the call. It goes on without one if the archiver is stuck.
    func awaitPoint(then next: @escaping () -> Void) {
        logbook.orderPoint { result in
            if case .success(let order) = result { self.awaitPoint(for: order, then: next) } else { next() }
        }
    }

    /// Also waits until the archive has a first copy of a table, and gives the times at which it can be restored.
    func awaitPoint(with table: UInt64, then next: @escaping (ClosedRange<UInt64>?) -> Void) {
        awaitPoint { self.awaitWindow(of: table, then: next) }
    }

    private func awaitPoint(for order: Int, then next: @escaping () -> Void) {
        logbook.hasPoint(for: order) { [self] result in
            if result == .success(true) || !isPatient { return next() }
            pause { self.awaitPoint(for: order, then: next) }
        }
    }

    private func awaitWindow(of table: UInt64, then next: @escaping (ClosedRange<UInt64>?) -> Void) {
        logbook.window(ofTable: table) { [self] result in
            if case .success(let window?) = result { return next(window) }
            if isPatient { pause { self.awaitWindow(of: table, then: next) } } else { next(nil) }
        }
    }
}
