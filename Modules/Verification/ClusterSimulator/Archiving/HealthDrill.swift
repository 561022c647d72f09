import Causality
import ClusterArchive
import ClusterMessages
import GroupSnapshots
import Histories
import IdealComponents
import Ring
import Standby
import StateMachines

/// An operator who trusts the health check and `toystore wait`, while the place loses files, goes back, and is locked.
final class HealthDrill {
    private enum Mishap: CaseIterable {
        case lostFile, cutFile, earlierPlace, outage, slowFeed, takeover, restart
    }

    /// The seconds for which the check has to pass before it counts.
    private static let warranty: Int64 = 10

    private let site: IdealSite
    private let nodes: ArchiverNodes
    private let reader: IdealScheduler = IdealScheduler()
    private let hasLongRounds: Bool
    private var health: ArchiveHealth
    private var verdict: ArchiveHealth.Verdict = ArchiveHealth.Verdict()
    /// When the check has last failed, or the place has last lost anything.
    private var lastDoubt: Int64 = 0
    private var wait: (state: PointWait, began: Int64) = (PointWait(), 0)
    private var isAsking: Bool = false
    private var endedWaits: Int = 0
    /// When each file was first seen. Never iterated.
    private var births: [String: Int64] = [:]
    private var violation: Violation?

    init(seed: UInt64) {
        var generator = SeededGenerator(seed: seed ^ 0x4ea_174)
        site = IdealSite(seed: generator.next())
        _ = site.tables
        nodes = ArchiverNodes(in: site, at: site, seed: generator.next())
        nodes.settings.retention = .seconds(40)
        // Otherwise new bases soon make up for a loss, whether or not it was noticed.
        hasLongRounds = seed % 2 == 1
        if hasLongRounds { nodes.settings.limits.roundWeight = 1 << 30 }
        health = ArchiveHealth(place: nodes.settings.place)
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        defer { site.close() }
        if site.generator.chance(1, in: 2) {
            site.report("the bucket locks each file for 30 s")
            nodes.store.isLocked = { [unowned self] in births[$0] ?? site.now > site.now - 30 * FaultInjector.second }
        }
        nodes.followRoles()
        pass(8)
        for mishap in Mishap.allCases.shuffled(using: &site.generator) {
            site.report("the mishap \(mishap) begins")
            cause(mishap)
            if site.generator.chance(3, in: 4) { recover(from: mishap) }
        }
        recover(from: nil)
        violation?.story = site.story
        return violation
    }

    private func cause(_ mishap: Mishap) {
        switch mishap {
        case .lostFile, .cutFile:
            var names = nodes.store.files.keys.filter { !$0.hasPrefix(ArchiveNames.labels) }.sorted()
            if hasLongRounds { names = names.filter { $0.hasPrefix(ArchiveNames.data) }.suffix(8) }
            guard let name = names.randomElement(using: &site.generator) else { return }
            site.report("it hits \(name)")
            nodes.store.files[name] = mishap == .lostFile ? nil : ByteBuffer(string: "TOYA")
            lastDoubt = site.now
        case .earlierPlace:
            let copy = nodes.store.files
            pass(4)
            nodes.store.files = copy
            lastDoubt = site.now
        case .outage:
            nodes.fate = { call, _ in
                if case .put = call { .fails(after: .milliseconds(50), effectAfter: .zero) } else { nil }
            }
            pass(4)
            nodes.fate = { _, _ in nil }
        case .slowFeed:
            site.queryDelay = 400 * FaultInjector.millisecond
            pass(45, writes: 8)
            site.queryDelay = 0
        case .takeover: site.runner = 1 - site.runner
        case .restart: site.lives[site.runner] += 1
        }
    }

    /// Follows only the advice to adopt the place, and expects the check to pass and a wait to end before a lock does.
    private func recover(from mishap: Mishap?) {
        let (start, waits) = (site.now, endedWaits)
        while violation == nil,
            endedWaits == waits || site.now - max(start, lastDoubt) < (Self.warranty + 2) * FaultInjector.second
        {
            if verdict.problems.contains(where: { $0.message.contains("--adopt-archive") }) {
                nodes.drawProcess()?.logbook.orderAdoption(of: nodes.settings.place) { _ in }
            }
            pass(1)
            guard site.now - start > (mishap == .outage ? 28 : 120) * FaultInjector.second else { continue }
            return fail(.archivesCatchUp, "the archive does not recover: \(verdict.problems)")
        }
    }

    private func pass(_ seconds: Int, writes: Int = 1) {
        for step in 0..<4 * seconds where violation == nil {
            for _ in 0..<writes { site.writeKeys() }
            ask()
            site.run(for: FaultInjector.second / 4) { false }
            for name in nodes.store.files.keys where births[name] == nil { births[name] = site.now }
            verdict = health.judge(as: .ordinary, with: [], at: site.time(at: 0).wall)
            if !verdict.problems.isEmpty { lastDoubt = site.now }
            guard step % 4 == 0, site.now - lastDoubt >= Self.warranty * FaultInjector.second else { continue }
            // A point reads the keys before its time.
            let age = Int64(verdict.archive?.ageSeconds ?? 0) + 5
            judgeLatestPoint(since: site.now - age * FaultInjector.second, by: .healthIsTrue, "the check passes")
        }
    }

    /// Sends the next request of a wait, whose answer also serves the check.
    private func ask() {
        guard !isAsking else { return }
        isAsking = true
        let ports = ProcessPorts(of: 0, life: site.life(of: 0), among: nodes)
        if wait.state.request == .orderPoint { wait.began = site.now }
        site.after(FaultInjector.second / 8) { [unowned self] in isAsking = false }
        Logbook(groups: ports, scheduler: ports).report(for: wait.state) { [unowned self] result in
            guard case .success(let report) = result else { return }
            health.receive(.logbook(report))
            guard wait.state.isEnded(by: report) else { return }
            if lastDoubt < wait.began - Self.warranty * FaultInjector.second {
                judgeLatestPoint(since: wait.began, by: .waitsCoverWrites, "a wait has ended")
            }
            wait.state = PointWait()
            endedWaits += 1
        }
    }

    private func judgeLatestPoint(since start: Int64, by rule: Invariant, _ occasion: String) {
        do {
            let bucket = MemoryBucket(nodes.store, scheduler: reader)
            let archive = try result { ArchiveReader.open(bucket, cipher: nil, scheduler: reader, then: $0) }
            let chosen = try result { ChosenPoint.choose(for: .everything, at: nil, in: archive, then: $0) }
            let state = try RestoredState(chosen.manifest, in: archive, on: reader)
            try site.judge(state.keys ?? [:], madeIn: max(start, 0)...site.now)
        } catch {
            fail(rule, "\(occasion), but the latest whole point: \((error as? Violation)?.what ?? "\(error)")")
        }
    }

    private func fail(_ rule: Invariant, _ what: String) {
        violation = violation ?? Violation(rule, "at \(Instant(nanoseconds: site.now)), \(what)")
    }

    private func result<Value>(_ job: (@escaping ArchiveCompletion<Value>) -> Void) throws -> Value {
        try reader.result(of: job).get()
    }
}
