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

    package init(
        of archiver: Archiver, choice: @escaping () -> ArchiverChoice,
        changed: @escaping (Archiver.Role) -> Void = { _ in }
    ) {
        self.archiver = archiver
        self.choice = choice
        self.changed = changed
    }

    private var context: ArchiverContext { archiver.context }

    /// Runs until the scheduler stops.
    package func run() {
        guard let own = choice().own else { return decide() }
        context.logbook.rows([.candidate]) { [self] result in
            // The archiver reports a logbook that cannot be read.
            guard let read = try? result.get().records(.candidate, as: ArchiverCandidate.self) else { return decide() }
            candidates = read
            let isQueued = read.contains { $0.node == own.id && $0.bootID == own.bootID }
            let givesWay = archiver.isStuck && (deadline ?? .distantFuture) <= context.now
            if !isQueued || givesWay { enqueue(own) } else { decide() }
        }
    }

    /// Also removes former candidates. One that an outdated view removes joins again.
    private func enqueue(_ own: ArchiverChoice.Node) {
        let current = choice()
        var write = LogbookWrite()
        for former in candidates where current.member(for: former) == nil { write.set(former.key, to: nil) }
        let turn = (candidates.map(\.turn).max() ?? 0) &+ 1
        let last = ArchiverCandidate(node: own.id, bootID: own.bootID, turn: turn, place: context.settings.place)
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
