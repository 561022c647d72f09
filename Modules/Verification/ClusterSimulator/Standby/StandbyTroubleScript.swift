import ClusterArchive
import Histories
import IdealComponents
import StateMachines

/// What happens to the archive of a standby whose follower keeps running.
struct StandbyTroubleScript {
    private enum Trouble: CaseIterable {
        case largeValue, lostFile, refusal, earlierPlace, none
    }

    let site: StandbySite

    /// The place goes back twice. The first time, the follower sees the next point only when the numbers have passed
    /// its own; the second time, they never do.
    func setPlaceBack() throws {
        try addPoints(2)
        let copy = site.archive.copy
        _ = site.startFollower()
        try addPoints(4)
        try site.awaitLatestPoint()
        try site.setPlaceBack(to: copy)
        try addPoints(5)
        try site.awaitLatestPoint()
        try site.auditStandby()
        try site.setPlaceBack(to: copy)
        try site.promoteAndAudit()
    }

    /// Causes a lasting trouble. If the health check passes all the same, a promotion has to give the latest point.
    func stall(seed: UInt64) throws {
        let trouble = Trouble.allCases[Int(seed % UInt64(Trouble.allCases.count))]
        try addPoints(1)
        let copy = site.archive.copy
        try addPoints(1)
        _ = site.startFollower()
        try site.awaitLatestPoint()
        site.cluster.world.report("the trouble \(trouble) begins")
        site.primary.write(SiteData.keyNames[1], padding: trouble == .largeValue ? StandbyCluster.valueByteLimit : 0)
        let store = site.archive.store
        let earlier = store.files
        try site.addPoint()
        switch trouble {
        case .lostFile:
            store.files = store.files.filter { earlier[$0.key] != nil || !$0.key.hasPrefix(ArchiveNames.data) }
        case .refusal: store.refusesAll = true
        case .earlierPlace: site.archive.goBack(to: copy)
        case .largeValue, .none: break
        }
        let problem = try site.checkHealth(for: 20)
        guard (problem == nil) == (trouble == .none) else {
            throw Violation(
                .healthIsTrue, "with the trouble \(trouble), the standby's check finds \(problem ?? "no problem")")
        }
        // No trouble has left the standby inside a point.
        try site.promoteAndAudit(isFirst: problem == nil, readsArchive: problem == nil)
    }

    private func addPoints(_ count: Int) throws {
        for _ in 0..<count {
            site.primary.work()
            try site.addPoint()
        }
    }
}
