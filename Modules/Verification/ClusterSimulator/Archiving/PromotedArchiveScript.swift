import Causality
import ClusterArchive
import Histories
import IdealComponents
import Ring
import StateMachines

/// A cluster with an archive of its own becomes a standby, gets its first copy, and is promoted. Later it loses
/// partitions. No election turns its archiver off, and each change comes while a point is being read.
final class PromotedArchiveScript {
    private let site: IdealSite
    private let nodes: ArchiverNodes
    /// Whether the cluster has had a key before, which it has deleted.
    private let hasHistory: Bool

    private init(seed: UInt64, hasHistory: Bool) {
        var generator = SeededGenerator(seed: seed)
        self.hasHistory = hasHistory
        site = IdealSite(seed: generator.next())
        site.queryDelay = FaultInjector.second
        nodes = ArchiverNodes(in: site, at: site, seed: generator.next())
        nodes.settings.retention = .seconds(3600)
    }

    /// Returns the first rule that is broken, if any.
    static func run(seed: UInt64) -> Violation? {
        do throws(Violation) {
            for hasHistory in [false, true] { try PromotedArchiveScript(seed: seed, hasHistory: hasHistory).play() }
        } catch {
            return error
        }
        return nil
    }

    private func play() throws(Violation) {
        defer { site.close() }
        nodes.followRoles()
        // The tokens change meanwhile, so there are several empty points.
        pass(10)
        if hasHistory { addHistory() }
        let first: PointName? = try readIndex().points.first
        let standby: Range<UInt64> = interrupt(by: ClusterCondition(role: .standby))
        let loss: Range<UInt64> = interrupt(by: ClusterCondition(role: .promoted, lacksPartitions: true))
        let index: PointIndex = try readIndex()
        if let point = index.points.first(where: { standby.contains($0.time) || loss.contains($0.time) }) {
            throw Violation(.pointsAreOfWholeClusters, "point \(point.number) is of a cluster that lacked data")
        }
        guard let first, let window = index.window, window.upperBound > loss.upperBound else {
            throw Violation(.archivesCatchUp, "the archive does not go on once the cluster is whole")
        }
        if hasHistory, index.points.first != first {
            throw Violation(.windowIsKept, "the promotion has retired points with data")
        }
        if !hasHistory, window.lowerBound < standby.upperBound {
            throw Violation(.pointsAreOfWholeClusters, "the window begins with an empty point before the promotion")
        }
    }

    /// Writes a key and deletes it, and lets the archive begin new bases, which show no trace of it.
    private func addHistory() {
        for value in ["old", nil] {
            site.keys.set("history", to: value)
            pass(5)
        }
        nodes.drawProcess()?.logbook.orderBase { _ in }
        pass(10)
    }

    /// Changes keys while the cluster is not whole, and returns the times of that.
    private func interrupt(by condition: ClusterCondition) -> Range<UInt64> {
        site.run(for: Int64(site.generator.below(4)) * FaultInjector.second / 4) { false }
        let start: UInt64 = site.time(at: 0).wall + 1
        site.condition = condition
        for round in 0..<5 {
            site.keys.set("copy\(round)", to: "\(start)")
            pass(1)
        }
        let end: UInt64 = site.time(at: 0).wall
        site.condition = ClusterCondition(role: .promoted)
        pass(20)
        return start..<end
    }

    private func readIndex() throws(Violation) -> PointIndex {
        let ports = ProcessPorts(of: 0, life: nil, among: nodes)
        var result: Result<ArchiveReader, ArchiveFailure>?
        ArchiveReader.open(MemoryBucket(nodes.store, scheduler: ports), cipher: nil, scheduler: ports) { result = $0 }
        site.run(for: 10 * FaultInjector.second) { result != nil }
        guard case .success(let archive)? = result else {
            throw Violation(.archivesVerify, "the archive cannot be opened: \(String(describing: result))")
        }
        return archive.index
    }

    private func pass(_ seconds: Int64) { site.run(for: seconds * FaultInjector.second) { false } }
}
