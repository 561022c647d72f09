import ClusterArchive
import DynamoProtocol
import GroupSnapshots

/// Serves DynamoDB's operations for backups at a node. The caller has checked the grants.
package final class TableBackupDesk {
    private static let busy: DynamoReply = DynamoReply(
        error: "ThrottlingException", "Too many calls wait for the archive: try again later")

    private let context: TableBackupContext
    private let runner: RestoreRunner
    private var callCount: Int = 0

    package init(
        _ settings: ArchiverSettings, limits: TableBackupLimits = TableBackupLimits(), node: any TableBackupPort,
        bucket: any Bucket, scratch: any Bucket, scheduler: any Scheduler
    ) {
        context = TableBackupContext(
            settings, limits: limits, node: node, bucket: bucket, scratch: scratch, scheduler: scheduler)
        runner = RestoreRunner(context)
    }

    /// Whether this node begins the cluster's restores. If several do, they only waste work. Those that have begun go
    /// on in any case, until an attempt fails.
    package var runsRestores: Bool {
        get { runner.isActive }
        set { runner.isActive = newValue }
    }

    /// Serves a request. It may call `next` before it returns.
    package func serve(_ request: TableBackupRequest, then next: @escaping (TableBackupOutcome) -> Void) {
        guard callCount < context.limits.calls else { return next(.failure(Self.busy)) }
        callCount += 1
        let call = DeskCall(named: request.name, in: context) { outcome in
            self.callCount -= 1
            next(outcome)
        }
        switch request.work {
        case .describeRecovery(let table): RecoveryWork(call: call, name: table).describe()
        case .updateRecovery(let table, let days, let edit):
            RecoveryWork(call: call, name: table).update(to: days, by: edit)
        case .deleteTable(let table, let edit): RecoveryWork(call: call, name: table).deleteTable(by: edit)
        case .createBackup(let table, let name): BackupWork(call: call).create(name, of: table)
        case .describeBackup(let arn): BackupWork(call: call).describe(arn)
        case .deleteBackup(let arn): BackupWork(call: call).delete(arn)
        case .listBackups: BackupWork(call: call).list()
        case .restore(let source, let name, let target):
            RestoreWork(call: call, source: source, name: name, target: target).run()
        }
    }
}
