import Causality
import Coordinator
import Histories
import NodeControl
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage

/// The checks and the phases of a run that test reaping.
extension Simulation {
    /// Judges each copy that a store has given up during the last event. The history then forgets its writes, so that
    /// later rules do not demand them.
    func judgeAndExcuseRemovals() throws(Violation) {
        defer { world.evidence.removals.removeAll(keepingCapacity: true) }
        for (host, name, object, reason) in world.evidence.removals {
            if reason == .reaped { try endRun(if: atomic?.checkReaping(of: object, name, at: host)) }
            guard let index = workload.history.keys.firstIndex(where: { $0.key == name }) else { continue }
            let key = workload.history.keys[index]
            if reason == .reaped {
                try endRun(if: reaping.checkReaping(of: object, index, key, at: host, in: world))
            } else {
                world.marks.count(.copyReplaced)
                quarantine.note(object, index, key, at: host, in: world)
                // Its copies do not count for any rule.
                if isLossy(host) { continue }
                try endRun(if: checkCauseOfQuarantine(of: key, at: host))
                if key.forgotten.descends(from: object.context) { continue }
                // An operator may have to restore this from the quarantine.
                world.marks.count(.soundCopyReplaced)
                losses.noteLapse(at: world.now)
            }
            workload.history.keys[index].forget(object)
        }
    }

    private func checkCauseOfQuarantine(of key: KeyHistory, at host: SimulatedHost) -> Violation? {
        // A new member may have been known only to a node whose disk has gone back in time.
        let mayBeUnknown = host.index >= options.nodes && injector.disksLost > 0
        if mayBeUnknown || host.hasLackedRecords || formerMembers.contains(host.id) { return nil }
        return Violation(.quarantineHasACause, "host \(host.index) gives up its copy", key: key.name)
    }

    private func isLossy(_ host: SimulatedHost) -> Bool {
        host.isClone || injector.hasLostDisk && host.index == injector.lossyHost
    }

    /// Notes the members that some node no longer counts, so that its rounds go on without them.
    func noteFormerMembers() {
        for node in world.hosts.lazy.compactMap(\.node) {
            for host in world.hosts where node.exchange.membership[host.id]?.effectiveState.isInRing == false {
                formerMembers.insert(host.id)
            }
        }
    }

    /// Checks that a read shows no value whose tombstone was reaped. A node that has missed the reaping cannot know
    /// that before it hears from a member that has not.
    func checkReaped(_ response: KeyResponse, to operation: Operation) -> Violation? {
        guard case .found(let object) = response else { return nil }
        let host = world.hosts[operation.node]
        let mayBeAlone = operation.options.read == .one && (isLossy(host) || host.hasLackedRecords)
        guard !mayBeAlone, !formerMembers.contains(host.id) else { return nil }
        return reaping.check(object, readBy: operation, workload.history.keys[operation.key])
    }

    /// Ends all rounds, so that the copies stay the same while they are compared.
    func pauseReaping() throws(Violation) {
        guard options.isReaping else { return }
        tellAll(.pauseReaping)
        let isOver = try run(for: Self.restLimit) {
            RepairChecker(world: $0.world).status.members.allSatisfy { !$0.reaping.pending && !$0.reaping.revalidating }
        }
        guard isOver else { throw Violation(.comesToRest, "a round of reaping or a revalidation does not end") }
    }

    /// Waits until all tombstones are reaped, and checks all copies once more.
    func reapAll() throws(Violation) {
        // These delay reaping by design. A damaged disk may keep strays.
        let isBlocked = world.hosts.contains { host in
            host.node.map { !$0.reader.isComplete || $0.reader.damagedRecords > 0 } ?? false
        }
        isReapingBlocked = options.isReaping && isBlocked
        if options.isReaping, !isBlocked {
            furtherChecks.append("reaping")
            tellAll(.resumeReaping)
            // If the common time has followed a clock that was behind, its return counts only after an hour. Until
            // then, the node does not agree that values have expired.
            let patience = injector.options[.clock] > 0 ? 3600 * FaultInjector.second : 0
            let isOver = try run(for: Self.restLimit + patience) {
                $0.world.hosts.allSatisfy { $0.node?.reader.usage(of: 0...UInt64.max).deleted ?? 0 == 0 }
            }
            guard isOver else {
                let status = RepairChecker(world: world).status
                throw Violation(
                    .tombstonesAreReaped, "\(status.tombstones) tombstones wait for \(status.reapBlockedBy)")
            }
            try checkAtomicKeysAreGone()
        }
        for (index, key) in workload.history.keys.enumerated() {
            try endRun(if: reaping.checkCopies(of: index, key, in: world))
        }
    }

    private func tellAll(_ command: RepairCommand) {
        for host in world.hosts where host.node != nil {
            world.deliver(.node(.repair(command)), to: host, life: host.life)
        }
    }
}
