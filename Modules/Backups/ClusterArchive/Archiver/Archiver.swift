import GroupSnapshots
import PlantedBugs
import StateMachines

/// A node's part in the archive (<doc:Archiving>). While it is active, it makes the points. Otherwise it only checks
/// now and then that it sees them. It takes one step at a time, until its scheduler stops.
package final class Archiver {
    package enum Role: Sendable {
        /// It does nothing, as in a standby.
        case off
        case passive
        case active
    }

    /// A step in progress is finished in the earlier role.
    package var role: Role = .off {
        didSet { if role != oldValue, !isBusy { schedule(after: .zero) } }
    }

    /// What keeps failing at this node.
    package private(set) var problem: ArchiveFailure? {
        didSet { if problem != oldValue { context.node.observe(.problemChanged(to: problem)) } }
    }

    /// Whether it is active, and fails. A hanging bucket shows here long before its retries have run out.
    var isStuck: Bool { role == .active && (backoff.failures > 1 || context.bucket.isFailing) }

    let context: ArchiverContext
    private var active: ActiveArchiver?
    private var backoff: Backoff = Backoff()
    private var isBusy: Bool = false
    /// The number of the only timer that counts.
    private var timer: Int = 0

    package init(_ settings: ArchiverSettings, node: any ArchiverPort, bucket: any Bucket, scheduler: any Scheduler) {
        context = ArchiverContext(settings, node: node, place: bucket, scheduler: scheduler)
    }

    private func schedule(after pause: Duration) {
        timer += 1
        context.scheduler.after(pause) { [self, own = timer] in if timer == own { step() } }
    }

    private func step() {
        if role != .active { active.take()?.stop() }
        guard role != .off else { return problem = nil }
        // The election learns of that only at its next poll.
        guard context.node.condition.isWhole || PlantedBug.pointHasStandbysCopy.isPlanted else {
            return schedule(after: context.limits.pollInterval)
        }
        isBusy = true
        let done: (Duration) -> Void = { [self, earlier = role] pause in
            isBusy = false
            schedule(after: role == earlier ? pause : .zero)
        }
        let stepped: ArchiveCompletion<Duration> = { [self] result in
            switch result {
            case .success(let pause):
                if active?.isFailing != true {
                    backoff.reset()
                    problem = active?.trouble
                }
                done(pause)
            case .failure(let failure):
                handle(failure, then: done)
            }
        }
        guard role == .active else { return check(then: stepped) }
        active = active ?? ActiveArchiver(context)
        active?.step(then: stepped)
    }

    private func handle(_ failure: ArchiveFailure, then done: @escaping (Duration) -> Void) {
        if PlantedBug.failedPointIsTheLast.isPlanted { return }
        let pause = context.pause(&backoff, within: context.limits.pauses)
        // A single failure can come from a race with another archiver.
        guard backoff.failures > 1, !PlantedBug.archiverFailsSilently.isPlanted else { return done(pause) }
        problem = failure
        if let active { active.report(failure) { done(pause) } } else { done(pause) }
    }

    /// Checks that this node could take over, and gives the time until the next check.
    private func check(then next: @escaping ArchiveCompletion<Duration>) {
        let limits = context.limits
        let read: ArchiveCompletion<LogbookRows> = unlessFailed(next) { [context] (rows) throws(ArchiveFailure) in
            guard let chain = try ArchiveChain(rows, cipher: context.settings.cipher), chain.manifest != nil else {
                let pause = limits.pauses.upperBound
                return context.bucket.list(ArchiveNames.labels, after: nil) { next($0.map { _ in pause }) }
            }
            // The active archiver may have added files since the logbook was read, so later ones are no problem.
            PlaceSurvey.take(for: chain, in: context) { next($0.map { _ in limits.surveyInterval }) }
        }
        context.logbook.rows([.checkpoint, .manifest], then: read)
    }
}
