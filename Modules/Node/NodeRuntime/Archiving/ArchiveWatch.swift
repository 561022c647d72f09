import ClusterArchive
import ClusterMessages
import Logging
import NIOCore
import NodeControl
import NodeRequests
import Ring
import Standby
import StateMachines
import Storage

/// Keeps the `ArchiveHealth` current, so that neither the status nor a scrape depends on a group. A node that knows of
/// no archive and is not in a standby reads only when it is asked for the status.
// Unchecked, because it is only used on the event loop of the control plane.
final class ArchiveWatch: @unchecked Sendable {
    private static let pause: Duration = .seconds(2)

    private(set) var verdict: ArchiveHealth.Verdict = ArchiveHealth.Verdict()
    private var health: ArchiveHealth
    private var nextRead: Instant = .zero

    init(place: String?) { health = ArchiveHealth(place: place) }

    private var isNeeded: Bool { verdict.archive != nil || verdict.standby != nil }

    func tick(at node: LocalNodeService) {
        judge(at: node)
        if isNeeded { refresh(at: node) {} }
    }

    /// Begins a read if one is due, and calls `completion` when that ends or takes too long; otherwise at once.
    func refresh(at node: LocalNodeService, completion: @escaping @Sendable () -> Void) {
        judge(at: node)
        let control = node.control
        guard nextRead <= Clock.now(), control.groups != nil, isNeeded || control.storage.reader.hasGroups else {
            return completion()
        }
        nextRead = .distantFuture
        let timer: Scheduled<Void> = control.eventLoop.scheduleTask(in: SizeCache.patience) {}
        timer.futureResult.whenComplete { _ in completion() }
        let question = ArchiveHealth.question(for: control.machine.view.ring.role)
        node.desk(on: control.eventLoop, pendingMerges: PendingMerges()).serve(question) { [self] answer in
            nextRead = Clock.now().advanced(by: Self.pause)
            health.receive(answer)
            judge(at: node)
            timer.cancel()
        }
    }

    private func judge(at node: LocalNodeService) {
        let control = node.control
        control.eventLoop.assertInEventLoop()
        let ring = control.machine.view.ring
        let earlier = verdict
        verdict = health.judge(as: ring.role, with: ring.members, at: control.storage.time.milliseconds())
        control.archiveProblems = [node.archive?.observer.problem].compactMap(\.self) + verdict.problems
        guard let logger = control.observers.log?.logger else { return }
        for (old, new) in [(earlier.standstill, verdict.standstill), (earlier.disagreement, verdict.disagreement)] {
            if let new, new != old { logger.warning("\(new.message)") }
        }
        if let old = earlier.standstill, verdict.standstill == nil {
            logger.notice("the \(old.kind) is no longer at a standstill")
        }
    }
}
