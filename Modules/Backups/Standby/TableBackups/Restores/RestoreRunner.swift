import ClusterArchive
import DynamoProtocol
import GroupSnapshots
import StateMachines
import TableEngine
import TableItems

/// Keeps a ``RestoreTask`` for the placeholders that the logbook's jobs name, and removes the rows that have served.
final class RestoreRunner {
    var isActive: Bool = false {
        didSet { if !isPolling { poll() } }
    }

    private let context: TableBackupContext
    private var lease: RestoreLease
    private var isPolling: Bool = false
    private var tasks: [RestoreTask] = []
    /// When each job was first seen. Its order is never used.
    private var sightings: [UInt64: Instant] = [:]
    private var nextSweep: Instant = .zero

    init(_ context: TableBackupContext) {
        self.context = context
        lease = RestoreLease(context)
    }

    private var now: Instant { context.scheduler.now }

    private func poll() {
        isPolling = isActive || !tasks.isEmpty
        guard isPolling else { return }
        if nextSweep <= now {
            nextSweep = now.advanced(by: BackupReceipt.lifetime / 2)
            BackupReceipt.sweep(context.logbook)
        }
        RestoreJobs.read(from: context.logbook) { [self] result in
            guard case .success(let jobs) = result else { return tend([]) }
            lease.note(jobs.lease)
            if !isActive { cancelTasks(failingOrWithout: jobs.all) }
            let seen = jobs.all.map { ($0.id, sightings[$0.id] ?? now) }
            sightings = Dictionary(seen) { first, _ in first }
            tend(jobs.all.sorted { sighting(of: $0) < sighting(of: $1) }[...])
        }
    }

    /// The active node may succeed where this one fails, and removes the jobs of deleted placeholders.
    private func cancelTasks(failingOrWithout jobs: [RestoreJob]) {
        let tables = jobs.map(\.table)
        for task in tasks where task.isPausing || !tables.contains(task.placeholder.schema.name) { task.cancel() }
    }

    private func endPoll() {
        tasks.removeAll(where: \.hasEnded)
        if tasks.isEmpty { lease.release() } else { lease.renew() }
        context.scheduler.after(context.limits.jobPollInterval, then: poll)
    }

    private func sighting(of job: RestoreJob) -> Instant { sightings[job.id] ?? now }

    private func tend(_ jobs: ArraySlice<RestoreJob>) {
        guard let job = jobs.first else { return endPoll() }
        context.node.perform(.describe(job.table, withSizes: false)) { [self] outcome in
            if case .success(.table(let table, _)) = outcome { tend(job, finding: table) }
            if case .failure(.notFound) = outcome { tend(job, finding: nil) }
            tend(jobs.dropFirst())
        }
    }

    private func tend(_ job: RestoreJob, finding table: Table?) {
        let origin = table?.pendingOrigin
        let wanted = origin == nil ? nil : table?.schema.id
        for task in tasks where task.placeholder.schema.name == job.table && task.placeholder.schema.id != wanted {
            task.cancel()
        }
        if let table, let origin { return begin(table, from: origin) }
        if job.awaitsPlaceholder, now < sighting(of: job).advanced(by: context.limits.orderTime) { return }
        var removal = LogbookWrite()
        removal.expect(job.key, toBe: job.packed)
        removal.set(job.key, to: nil)
        context.logbook.write(removal) { _ in }
    }

    private func begin(_ placeholder: Table, from origin: RestoreOrigin) {
        tasks.removeAll(where: \.hasEnded)
        let isRunning = tasks.contains { $0.placeholder.schema.id == placeholder.schema.id }
        guard isActive, !lease.isHeldElsewhere, !isRunning, tasks.count < context.limits.tasks else { return }
        let task = RestoreTask(for: placeholder, from: origin, in: context)
        tasks.append(task)
        task.attempt()
    }
}
