import GroupSnapshots
import StateMachines
import TableItems

/// Keeps a node in the logbook's queue of candidates, and gives its archiver the role that follows from it.
///
/// A node joins at the end, so a start deposes nobody. It goes there again if it keeps failing as the active archiver,
/// because it may be the only one that cannot use the place.
package final class ArchiverElection {
    private let archiver: Archiver
    private let choice: () -> ArchiverChoice
    private let changed: (Archiver.Role) -> Void
    /// The queue as it was last read.
    private var candidates: [ArchiverCandidate] = []
    /// When the archiver gives way, if it is stuck until then.
    private var deadline: Instant?
    /// Until when a retention counts that no candidate has any more.
    private var retentionEnd: Instant = .zero

    package init(
        of archiver: Archiver, choice: @escaping () -> ArchiverChoice,
        changed: @escaping (Archiver.Role) -> Void = { _ in }
    ) {
        self.archiver = archiver
        self.choice = choice
        self.changed = changed
        archiver.context.retention = nil
    }

    private var context: ArchiverContext { archiver.context }

    /// Runs until the scheduler stops.
    package func run() {
        guard let own = choice().own else { return decide() }
        context.logbook.rows([.candidate]) { [self] result in
            // The archiver reports a logbook that cannot be read.
            guard let read = try? result.get().records(.candidate, as: ArchiverCandidate.self) else { return decide() }
            candidates = read
            settleRetention()
            let isQueued = read.contains { $0.node == own.id && $0.bootID == own.bootID }
            let givesWay = archiver.isStuck && (deadline ?? .distantFuture) <= context.now
            if !isQueued || givesWay { enqueue(own) } else { decide() }
        }
    }

    /// The longest retention counts, also that of a member which is down. It counts for a little longer, because a
    /// member that restarts can be missing from the queue for a moment.
    private func settleRetention() {
        let current = choice()
        let others = candidates.filter { current.hasMember($0.node) && $0.node != current.own?.id }
        let longest = others.compactMap(\.times).reduce(context.settings.retention) {
            max($0, .milliseconds($1.retention))
        }
        guard longest >= context.retention ?? .zero || retentionEnd <= context.now else { return }
        context.retention = longest
        retentionEnd = context.now.advanced(by: context.limits.pauses.upperBound)
    }

    /// Also removes former candidates. One that an outdated view removes joins again.
    private func enqueue(_ own: ArchiverChoice.Node) {
        let current = choice()
        var write = LogbookWrite()
        for former in candidates where current.member(for: former) == nil { write.set(former.key, to: nil) }
        let turn = (candidates.map(\.turn).max() ?? 0) &+ 1
        let settings = context.settings
        let times = ArchiverCandidate.Times(
            interval: Int(settings.interval.wholeMilliseconds), retention: Int(settings.retention.wholeMilliseconds))
        let last = ArchiverCandidate(node: own.id, bootID: own.bootID, turn: turn, place: settings.place, times: times)
        write.set(last.key, to: last.packed)
        context.logbook.write(write) { [self] result in
            guard case .success = result else { return decide() }
            deadline = nil
            // It reads again, because nodes that join together get the same turn.
            context.scheduler.after(context.limits.pollInterval / 4, then: run)
        }
    }

    private func decide() {
        let role = choice().role(given: candidates)
        if role != archiver.role {
            archiver.role = role
            changed(role)
        }
        deadline = archiver.isStuck ? deadline ?? context.now.advanced(by: context.limits.pauses.upperBound) : nil
        context.scheduler.after(context.limits.pollInterval, then: run)
    }
}
