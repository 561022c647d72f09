import ClusterArchive
import Histories
import StateMachines

/// A cluster that is written only while it has no archiver. Its notes are as rare as those of real nodes.
final class GapScript {
    private let site: IdealSite
    private let users: ArchiveUsers

    init(seed: UInt64) {
        var generator = SeededGenerator(seed: seed)
        site = IdealSite(seed: generator.next())
        let upkeep = UpkeepNodes(of: site.tables.nodes, and: ArchiveUsers.groups, using: &generator)
        let databases = DatabaseClients(of: site.tables.nodes, beside: upkeep, seed: generator.next())
        users = ArchiveUsers(at: site, beside: site.tables, databases, seed: generator.next())
        users.nodes.settings.retention = .seconds(3600)
        users.nodes.settings.limits.noteInterval = ArchiverLimits().noteInterval
        users.nodes.settings.limits.surveyInterval = ArchiverLimits().surveyInterval
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        defer { site.close() }
        users.nodes.followRoles()
        users.inspector.keepLooking()
        pass(60)
        changeArchiver(after: 5, writing: [.set(key: 0)], expectingGaps: 0)
        changeArchiver(after: 45, writing: [.set(key: 1)], expectingGaps: 1)
        changeArchiver(after: 45, writing: [.set(key: 2), .delete(key: 2)], expectingGaps: 2)
        do throws(Violation) { try users.judge(before: .max) } catch { return error }
        return nil
    }

    /// Lets some seconds pass without an archiver after each write.
    private func changeArchiver(after seconds: Int64, writing steps: [DatabaseRelay.Step], expectingGaps count: Int) {
        let successor = 1 - site.runner
        site.runner = site.tableNodes.count
        pass(1)
        for step in steps {
            users.relay.perform(step, in: 2) {}
            pass(seconds)
        }
        site.runner = successor
        pass(3)
        let gaps: [WindowGap] = users.inspector.note?.gaps ?? []
        users.inspector.expect(gaps.count == count, .gapsAreTrue, "the note has the gaps \(gaps), and not \(count)")
    }

    private func pass(_ seconds: Int64) { site.run(for: seconds * FaultInjector.second) { false } }
}
