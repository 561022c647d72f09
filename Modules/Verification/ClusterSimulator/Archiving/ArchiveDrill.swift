import ClusterArchive
import GroupSnapshots
import Histories
import IdealComponents
import RowGroups
import StateMachines
import TableEngine

/// Two archivers on an ``IdealSite``. While clients write, one mishap occurs that random faults rarely bring about.
final class ArchiveDrill {
    enum Mishap: CaseIterable {
        case outage, failedReads, slowNotes, takeoverDuringUpload, takeoverDuringSwap, earlierLogbook, unreadableGroup
        case clockJump, randomFaults, slowTransactions, slowFeed
    }

    private let mishap: Mishap
    private let site: IdealSite
    private let upkeep: UpkeepNodes
    private let databases: DatabaseClients
    private let users: ArchiveUsers

    /// Creates a drill. By default, the seed chooses its mishap.
    init(_ mishap: Mishap? = nil, seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        self.mishap = mishap ?? Mishap.allCases[Int(seed % UInt64(Mishap.allCases.count))]
        site = IdealSite(seed: generator.next())
        upkeep = UpkeepNodes(of: site.tables.nodes, and: ArchiveUsers.groups, using: &generator)
        databases = DatabaseClients(of: site.tables.nodes, beside: upkeep, seed: generator.next())
        users = ArchiveUsers(at: site, beside: site.tables, databases, seed: generator.next())
    }

    private var nodes: ArchiverNodes { users.nodes }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        defer { site.close() }
        do throws(Violation) {
            try writeBetweenPins()
            users.start()
            if mishap == .slowTransactions { try stepThroughTransactions() }
            site.tables.start()
            upkeep.followPlacements()
            databases.repeatedly { [unowned site] in site.writeKeys() }
            pass(4)
            site.report("the mishap \(mishap) begins")
            play()
            heal()
            pass(4)
            site.tables.isStopped = true
            site.tables.administrator.isStopped = true
            site.tables.nodes.clockError.own = 0
            databases.isStopped = true
            try databases.judge(before: .max)
            try site.tables.judge(before: .max)
            try users.judge(before: .max)
            try ArchiveAudit(users: users, run: site.run).check()
            return nil
        } catch {
            var violation = error
            violation.story = site.story + error.story
            return violation
        }
    }

    private func play() {
        switch mishap {
        case .outage: refuseManifests()
        case .failedReads:
            site.intercept = { $0.readsPin ? $0.refuse() : $0.pass() }
            pass(3)
        case .slowNotes: slowDownNotes()
        case .takeoverDuringUpload: takeOver(duringUploadOf: .seconds(3))
        case .takeoverDuringSwap:
            delay { $0.group == Logbook.group && !$0.request.isRead ? FaultInjector.second : 0 }
            takeOver(duringUploadOf: .zero)
        case .earlierLogbook: setLogbookBack()
        case .unreadableGroup:
            site.intercept = { $0.group == ArchiverNodes.databases[2] ? $0.refuse() : $0.pass() }
            pass(18)
        case .clockJump: site.clockError = 86_400_000
        case .randomFaults: causeRandomFaults()
        case .slowTransactions: slowDownTransactions()
        case .slowFeed: slowDownFeed()
        }
    }

    /// Writes two empty databases between their pins, and clears them again before the first is confirmed. The second
    /// never has a key without the first.
    private func writeBetweenPins() throws(Violation) {
        let relay = users.relay
        func once(
            _ isHit: @escaping (IdealSite.Step) -> Bool, write: DatabaseRelay.Step, in order: [Int],
            then next: @escaping () -> Void
        ) {
            site.intercept = { [unowned self] step in
                guard isHit(step) else { return step.pass() }
                heal()
                let written = {
                    next()
                    step.pass()
                }
                site.after(20 * FaultInjector.millisecond) {
                    relay.perform(write, in: order[0]) { relay.perform(write, in: order[1], then: written) }
                }
            }
        }
        once({ $0.takesPin && $0.group == ArchiverNodes.databases[3] }, write: .set(key: 0), in: [2, 3]) {
            once({ $0.group == ArchiverNodes.databases[2] }, write: .flush, in: [3, 2]) {}
        }
        users.takeSnapshot()
        pass(1)
        heal()
        try users.judge(before: .max)
    }

    /// Makes a point after each of the first steps of a transaction. Before the next one, the transaction ends, and its
    /// new items are deleted.
    private func stepThroughTransactions() throws(Violation) {
        for name in ItemName.tables { site.tables.nodes.send(TableAdministrator.edit(name) { _ in }) { _ in } }
        let shards = site.tables.nodes.limits.groups.filter { $0 != .catalogue }.map(\.name)
        for count in 2...4 {
            pass(1)
            var held: [IdealSite.Step] = []
            site.intercept = { shards.contains($0.group) && !$0.isOfSnapshot ? held.append($0) : $0.pass() }
            site.tables.writeAll(.update(colour: nil))
            site.run(for: 50 * FaultInjector.millisecond) { false }
            for _ in 0..<count {
                for step in exchange(&held, with: []) { step.pass() }
                pass(1)
            }
            heal()
            for step in held { step.pass() }
            site.after(20 * FaultInjector.millisecond) { [unowned site] in site.tables.writeAll(.delete) }
        }
        try users.judge(before: .max)
    }

    /// Reads are slow too, so that a search for old points does not end just in time for the next note.
    private func slowDownNotes() {
        nodes.fate = { call, _ in
            switch call {
            case .put(let name) where name.hasPrefix(ArchiveNames.notes): .succeeds(after: .seconds(1))
            case .get: .succeeds(after: .milliseconds(400))
            default: nil
            }
        }
        pass(24)
    }

    /// Leaves a backlog that takes longer than the mishap, and changes the archiver in the middle of it.
    private func slowDownFeed() {
        site.queryDelay = 400 * FaultInjector.millisecond
        for _ in 0..<120 { site.writeKeys() }
        pass(4)
        let count = users.inspector.points.count
        site.runner = 1
        pass(6)
        users.inspector.expect(users.inspector.points.count > count, .archivesCatchUp, "a slow feed stops all points")
        site.queryDelay = 0
    }

    /// The outage outlasts the pins and the feed's history.
    private func refuseManifests() {
        onPuts(in: ArchiveNames.points) { .fails(after: .zero, effectAfter: nil) }
        site.writeKeys()
        pass(7)
        users.inspector.expect(users.attendant.problem != nil, .archiveStatusIsTrue, "an outage is not reported")
        site.keys.reap()
        site.dropPins()
    }

    private func takeOver(duringUploadOf duration: Duration) {
        var isDue = true
        onPuts(in: ArchiveNames.data) { [unowned site] in
            guard exchange(&isDue, with: false) else { return nil }
            site.after(FaultInjector.second / 4) { site.runner = 1 }
            return .succeeds(after: duration)
        }
        pass(5)
    }

    private func setLogbookBack() {
        let earlier = site.groups[Logbook.group]
        site.writeKeys()
        pass(2)
        site.groups[Logbook.group] = earlier
        pass(3)
        nodes.drawProcess()?.logbook.orderAdoption(of: nodes.settings.place) { _ in }
    }

    /// Besides the faults of the archive, nodes die, and steps fail and may take effect much later.
    private func causeRandomFaults() {
        users.faults.begin()
        site.intercept = { [unowned site] step in
            guard step.isOfSnapshot || step.group == Logbook.group, site.generator.chance(1, in: 32) else {
                return step.pass()
            }
            step.answer(.unknown(GroupFailure(.unavailable, "a fault")))
            site.after(site.generator.logUniform(10_000...4_000_000_000)) { _ = step.run() }
        }
        for _ in 0..<10 {
            pass(3)
            site.runner = Int(site.generator.below(2))
            if site.generator.chance(1, in: 3) { site.lives[Int(site.generator.below(2))] += 1 }
        }
        users.faults.end()
        heal()
        pass(4)
        // Those of dead readers would keep their slots.
        site.dropPins()
    }

    /// Lets points fall between the steps of transactions, and transactions end while a point is read.
    private func slowDownTransactions() {
        delay { [unowned site] step in
            if step.isOfSnapshot { return step.readsPin ? site.generator.logUniform(100_000...200_000_000) : 0 }
            let isSlow = !step.request.isRead && step.group != Logbook.group && site.generator.chance(1, in: 3)
            return isSlow ? site.generator.logUniform(100_000_000...2_000_000_000) : 0
        }
        pass(12)
    }

    private func delay(by time: @escaping (IdealSite.Step) -> Int64) {
        site.intercept = { [unowned site] in site.after(time($0), $0.pass) }
    }

    private func onPuts(in folder: String, _ fate: @escaping () -> MemoryBucket.Fate?) {
        nodes.fate = { call, _ in if case .put(let name) = call, name.hasPrefix(folder) { fate() } else { nil } }
    }

    private func heal() {
        site.intercept = { $0.pass() }
        nodes.fate = { _, _ in nil }
    }

    private func pass(_ seconds: Int64) {
        site.run(for: seconds * FaultInjector.second) { users.inspector.violation != nil }
    }
}
