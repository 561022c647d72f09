import Causality
import ClusterArchive
import GroupSnapshots
import Histories
import IdealComponents
import StateMachines

/// Watches the bucket: it restores each new point, judges each new note, and verifies the archive whenever a file has
/// gone. It takes no simulated time, and has no faults.
final class ArchiveInspector {
    struct Point {
        let manifest: PointManifest
        let state: RestoredState
        let ended: Int64
    }

    /// All points that the archive has ever had, in order.
    private(set) var points: [Point] = []
    private(set) var note: ArchiveNote?
    /// When the last data file or manifest was first seen, and the last time at which a note says that a point held.
    private(set) var lastUpload: Int64 = 0
    private(set) var lastConfirmation: Int64 = 0
    /// What restores give for times long after their points.
    private(set) var lateClaims: [StateClaim] = []
    private(set) var violation: Violation?
    private let nodes: ArchiverNodes
    private let scheduler: IdealScheduler = IdealScheduler()
    private var names: Set<String> = []
    private var furtherClaims: [StateClaim] = []

    init(of nodes: ArchiverNodes) {
        self.nodes = nodes
    }

    var claims: [StateClaim] {
        furtherClaims
            + zip(1..., points).map { number, point in
                let began = min(nodes.times.beginning(of: number), point.ended)
                return StateClaim(title: "point \(number)", state: point.state, span: began...point.ended)
            }
    }

    private var now: Int64 { nodes.cluster.now }

    func add(_ claim: StateClaim) { if nodes.site.isJudged { furtherClaims.append(claim) } }

    func expect(_ holds: Bool, _ rule: Invariant, _ otherwise: @autoclosure () -> String) {
        guard !holds, violation == nil, nodes.site.isJudged else { return }
        violation = Violation(rule, "at \(Instant(nanoseconds: now)), \(otherwise())")
    }

    func keepLooking() {
        for time in nodes.cluster.tableNodes.map(nodes.site.time) where time.agreement == .vouched {
            nodes.times.clocks.append((time.wall, now))
        }
        look()
        if !nodes.isStopped { nodes.cluster.after(FaultInjector.second / 4) { [unowned self] in keepLooking() } }
    }

    /// Judges what has changed in the bucket.
    func look(verifies: Bool = false) {
        guard violation == nil, nodes.site.isJudged else { return }
        expect(nodes.store.overwritten.isEmpty, .archivesVerify, "\(nodes.store.overwritten) got other bytes")
        let earlier = exchange(&names, with: Set(nodes.store.files.keys))
        let added = names.subtracting(earlier)
        let hasLostFile = earlier.subtracting(names).contains { !$0.hasPrefix(ArchiveNames.notes) }
        if added.contains(where: { !$0.hasPrefix(ArchiveNames.notes) }) { lastUpload = now }
        guard verifies && !names.isEmpty || hasLostFile || added.contains(where: { !$0.hasPrefix(ArchiveNames.data) })
        else { return }
        do {
            let bucket = MemoryBucket(nodes.store, scheduler: scheduler)
            let limits = nodes.settings.limits.files
            let archive = try wait {
                ArchiveReader.open(bucket, cipher: nil, scheduler: scheduler, limits: limits, then: $0)
            }
            for point in added.sorted().compactMap(PointName.init(fileName:)) { try restore(point, from: archive) }
            if let found = archive.index.note, found != note { judge(found) }
            guard verifies || hasLostFile else { return }
            let verdict = try wait(ArchiveVerification(of: archive).run)
            expect(verdict.isSound, .archivesVerify, "the verification gives \(verdict)")
        } catch {
            expect(false, .archivesVerify, "the archive cannot be read: \(error)")
        }
    }

    /// Returns a point that has been in the bucket.
    func point(_ number: Int) -> Point? { points.indices.contains(number - 1) ? points[number - 1] : nil }

    private func restore(_ name: PointName, from archive: ArchiveReader) throws {
        guard name.number == points.count + 1 else {
            let isRepeated = point(name.number)?.manifest.point == name
            return expect(isRepeated, .archivesVerify, "\(name.fileName) appears after point \(points.count)")
        }
        let manifest = try wait { archive.manifest(of: name.number, then: $0) }
        let state = try RestoredState(manifest, in: archive, on: scheduler)
        let ended = nodes.times.end(of: name, after: points.last?.manifest.point) ?? now
        for distance in [1, 5000, 10_000] as [UInt64] where distance < name.time {
            ask(archive, for: name.time - distance)
        }
        points.append(Point(manifest: manifest, state: state, ended: ended))
    }

    /// Asks for a time as a restore does, unless the last whole point is recent enough for it in any case.
    private func ask(_ archive: ArchiveReader, for time: UInt64) {
        let tolerance = UInt64(max(nodes.settings.interval * 3, Duration.seconds(30)).nanoseconds / 1_000_000)
        guard let last = points.last(where: \.manifest.point.isWhole)?.manifest.point, last.time + tolerance < time,
            let chosen = try? wait({ ChosenPoint.choose(for: .everything, at: time, in: archive, then: $0) }),
            chosen.refusal(of: time, in: archive.index) == nil, var state = point(chosen.manifest.point.number)?.state
        else { return }
        // Their judge needs the span in which the feed was read.
        state.keys = nil
        let title = "point \(chosen.manifest.point.number) as the state at \(time)"
        lateClaims.append(StateClaim(title: title, state: state, span: nodes.times.span(of: time - tolerance...time)))
    }

    private func judge(_ found: ArchiveNote) {
        let earlier = exchange(&note, with: found)
        guard found.serial > earlier?.serial ?? 0, let newest = point(found.newest.number) else {
            return expect(false, .archivesVerify, "note \(found.serial) is an old one, or precedes its point")
        }
        if found.heldUntil > found.newest.time, let time = nodes.times.readings[found.heldUntil]?.lowerBound {
            lastConfirmation = time
            let title = "point \(found.newest.number) as note \(found.serial) confirms it"
            add(StateClaim(title: title, state: newest.state, span: time...now))
        }
        guard found.oldestPoint > 1, let oldest = point(found.oldestPoint)?.manifest.point else { return }
        let retention = nodes.settings.retention
        let age = Duration.nanoseconds(now - nodes.times.beginning(of: oldest.number))
        // If the clocks jump, points age twice as fast, from the last search for old points on.
        let isOld =
            Duration.milliseconds(Int64(nodes.times.highestReading) - Int64(oldest.time)) >= retention
            && age >= retention / 2 - nodes.settings.limits.retirementInterval * 2
        expect(oldest.isWhole && isOld, .windowIsKept, "the window begins with \(oldest.fileName), which is \(age) old")
    }

    private func wait<Value>(_ job: (@escaping ArchiveCompletion<Value>) -> Void) throws -> Value {
        try scheduler.result(of: job).get()
    }
}
