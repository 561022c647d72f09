import ClusterArchive
import DynamoProtocol
import GroupSnapshots
import StateMachines
import TableEngine
import TableItems

/// A call that orders a restore, and waits a while for its end.
struct RestoreWork {
    let call: DeskCall
    let source: TableBackupRequest.Source
    let name: String
    let target: TableBackupRequest.Target

    func run() {
        call.lookUp(name) { old, _ in
            guard let old else { return order() }
            if let attempt = call.name, attempt.isRetry, old.origin?.request == attempt.digest {
                return awaitEnd(of: old)
            }
            guard old.isDeleting || old.origin?.failure == nil else { return remove(failed: old) }
            let type = old.hasItems ? "TableAlreadyExistsException" : "TableInUseException"
            call.fail(type, "Table \(old.occupation): \(name)")
        }
    }

    private func remove(failed placeholder: Table) {
        let deletion = TableRequest.changing(placeholder: placeholder) { $0.isDeleting = true }
        // If it stays, the new placeholder is refused.
        call.context.node.perform(deletion) { _ in order() }
    }

    private func order() { SourceSearch(call: call, completion: order(from:)).find(source) }

    /// Stores the job first, so that no placeholder waits in vain if this node dies.
    private func order(from found: SourceSearch.Found) {
        var placeholder: Table
        do { placeholder = try target(found.table).with(origin: found.origin) } catch {
            return call.fail(DynamoReply(error))
        }
        placeholder.isPlaceholder = true
        let job = RestoreJob(id: call.context.scheduler.draw(), table: name, backup: found.backup?.id)
        let limit = call.context.limits.jobs
        var write = LogbookWrite()
        if let backup = found.backup { write.expect(LogbookTag.backup.key(of: backup.id), toBe: backup.packed) }
        write.quota = LogbookWrite.Quota(LogbookTag.restore.range, limit: limit)
        write.set(job.key, to: job.packed)
        write.set(LogbookTag.restoresVersion.key, to: job.id.packed)
        let written = call.step { [placeholder] (answer: LogbookWrite.Answer) in
            switch answer {
            case .applied: create(placeholder, for: job)
            case .conflict: call.fail("BackupNotFoundException", "The backup was deleted meanwhile")
            case .overQuota: call.fail("LimitExceededException", "\(limit) restores are in progress: try again later")
            }
        }
        call.logbook.write(write, then: written)
    }

    private func create(_ placeholder: Table, for job: RestoreJob) {
        let creation: TableRequest.Edit = { old throws(TableError) in
            guard let old else { return placeholder }
            throw TableError(.inUse, "Table \(old.occupation): \(old.schema.name)")
        }
        call.edit(name, by: creation) { outcome in
            if case .failure(.unknown) = outcome { return goOn(after: outcome) }
            var settled = job
            settled.awaitsPlaceholder = false
            var write = LogbookWrite()
            write.set(job.key, to: settled.packed)
            // If this fails, the job only stays longer.
            call.logbook.write(write) { _ in goOn(after: outcome) }
        }
    }

    private func goOn(after creation: TableOutcome) {
        if case .failure(.refused(let error)) = creation, error.kind == .inUse {
            return call.fail("TableInUseException", error.message)
        }
        call.renewPatience()
        call.take(creation) { table, _ in awaitEnd(of: table) }
    }

    private func awaitEnd(of table: Table) {
        if let failure = table.origin?.failure {
            // SDKs do not retry an error with the status 400 whose type they do not know.
            return call.fail("RestoreFailedException", "The restore of \(name) has failed: \(failure)")
        }
        guard table.pendingOrigin != nil || table.isArriving else {
            return refresh(table, withSizes: true) { call.finish(.table($0, sizes: $1)) }
        }
        guard call.isPatient else { return call.finish(.table(table, sizes: [])) }
        call.pause { refresh(table, withSizes: false) { current, _ in awaitEnd(of: current) } }
    }

    /// The restore was accepted. So if the table cannot be read or is gone, the call ends with its last known state.
    private func refresh(_ table: Table, withSizes: Bool, then next: @escaping (Table, [TableSize]?) -> Void) {
        call.context.node.perform(.describe(name, withSizes: withSizes)) { outcome in
            guard case .success(.table(let current, let sizes)) = outcome, current.origin?.point == table.origin?.point
            else { return call.finish(.table(table, sizes: nil)) }
            next(current, sizes)
        }
    }
}

extension TableRequest {
    /// Returns a request that changes a placeholder, and never a later table with its name.
    static func changing(placeholder: Table, _ change: @escaping @Sendable (inout Table) throws(TableError) -> Void)
        -> Self
    {
        .edit(placeholder.schema.name) { old throws(TableError) in
            guard var table = old, table.schema.id == placeholder.schema.id else {
                throw TableError(.notFound, "The placeholder is gone")
            }
            try change(&table)
            return table
        }
    }
}
