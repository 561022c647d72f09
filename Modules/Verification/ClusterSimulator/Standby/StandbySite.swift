import Causality
import ClusterArchive
import ClusterMessages
import Histories
import IdealComponents
import Ring
import Standby
import StateMachines

/// A primary's archive, a cluster that follows it, and what their operator does and expects.
final class StandbySite {
    typealias Promoted = Result<Promotion.Outcome, FollowFailure>

    let cluster: StandbyCluster
    var primary: ModelPrimary
    /// The share of the bucket's calls that fail, in percent.
    var bucketFailures: UInt64 = 0
    let archive: ModelArchive
    private var limits: FollowerLimits = FollowerLimits()
    private var followers: [(command: StandbyCommand, job: StandbyFollower)] = []
    /// What the successful promotions have reported.
    private var reports: [StandbyRecord] = []

    private init(seed: UInt64) throws {
        var generator = SeededGenerator(seed: seed ^ 0x57a_4db1)
        cluster = StandbyCluster(seed: generator.next())
        primary = ModelPrimary(seed: generator.next())
        archive = try ModelArchive()
        limits.files = .tiny
        limits.files.retryDelay = .milliseconds(50)
        limits.requests.loadItems = 1 << generator.below(4)
        limits.requests.patience = .seconds(5)
        limits.requests.retryDelay = .milliseconds(200)
        limits.listedKeys = 1 << generator.below(4)
        limits.pause = .milliseconds(500)
        limits.outagePause = .seconds(1)
        limits.failurePause = .seconds(2)
        limits.heartbeat = .seconds(3)
        limits.grace = .seconds(1)
    }

    /// Plays something at a new site, and returns the first rule that is broken, if any.
    static func run(seed: UInt64, tracer: ((String) -> Void)? = nil, _ play: (StandbySite) throws -> Void) -> Violation?
    {
        var story: [String] = []
        do {
            let site = try StandbySite(seed: seed)
            defer { story = site.cluster.scripted.story }
            site.cluster.world.trace.printer = tracer
            try site.cluster.start()
            try play(site)
            return nil
        } catch {
            var violation = error as? Violation ?? Violation(.goodput, "the archive cannot be written: \(error)")
            violation.story = story
            return violation
        }
    }

    func addPoint(
        beginsRound: Bool = false, retires: Bool = false,
        course: (PartID) -> ModelArchive.Course = { _ in ModelArchive.Course() }
    ) throws {
        let point = try archive.add(primary.data, beginsRound: beginsRound, retires: retires, course: course)
        cluster.world.report(
            "the archive gets the \(point.isWhole ? "whole" : "partial") point \(point.number)"
                + (retires ? ", and retires earlier ones" : ""))
    }

    /// Puts an earlier copy in the archive's place, which the primary adopts at once.
    func setPlaceBack(to copy: ModelArchive.Copy) throws {
        cluster.world.report("the archive's place goes back")
        archive.goBack(to: copy)
        primary.work()
        try addPoint()
    }

    // MARK: - Following

    func startFollower() -> StandbyCommand {
        let command = StandbyCommand(at: cluster)
        follow(as: command)
        return command
    }

    /// Waits until a running follower has seen the latest whole point applied.
    func awaitLatestPoint() throws(Violation) {
        let goal = archive.latestWhole?.point.time
        var statuses: [StandbyFollower.Status] { followers.filter { !$0.command.isDead }.map(\.job.status) }
        guard cluster.scripted.run(for: 120_000, until: { statuses.contains { $0.record?.reached?.time == goal } })
        else { throw Violation(.standbysTakeOver, "followers stop before the latest point: \(statuses)") }
        if let refusal = followers.compactMap(\.job.status.refusal).first {
            throw Violation(.standbysTakeOver, "a follower gives up: \(refusal)")
        }
        cluster.world.report("the standby has the latest whole point")
    }

    /// Checks that the standby has all of the latest whole point, including what has expired by its clock.
    func auditStandby() throws(Violation) {
        try awaitRole(.standby)
        let point = archive.latestWhole.map { StandbyPoint(number: $0.point.number, time: $0.point.time) }
        try audit(of: point).checkStandby()
    }

    /// Watches a node's health check for some seconds, and returns the problem with which that ends.
    func checkHealth(for seconds: Int) throws(Violation) -> String? {
        let command = StandbyCommand(at: cluster)
        var health = ArchiveHealth(place: nil)
        var verdict = ArchiveHealth.Verdict()
        for _ in 0..<seconds / 2 {
            let question = ArchiveHealth.question(for: .standby)
            health.receive(try cluster.result(of: "a health check") { command.apply(question, at: nil, then: $0) })
            verdict = health.judge(as: .standby, with: [], at: command.time.wall)
            cluster.scripted.run(for: 2000)
        }
        cluster.world.report("the health check finds \(verdict.problems.first?.message ?? "no problem")")
        return verdict.problems.first?.message
    }

    private func follow(as command: StandbyCommand) {
        ArchiveReader.open(bucket(of: command), cipher: nil, scheduler: command, limits: limits.files) {
            [unowned self] opened in
            guard case .success(let reader) = opened else { return follow(as: command) }
            let job = StandbyFollower(
                of: reader, at: "bucket", scratch: MemoryBucket(scheduler: command), into: link(of: command))
            followers.append((command, job))
            job.start()
        }
    }

    // MARK: - Promoting

    @discardableResult
    func startPromotion(readsArchive: Bool, then next: @escaping (Promoted) -> Void = { _ in }) -> StandbyCommand {
        let command = StandbyCommand(at: cluster)
        let place = bucket(of: command)
        let source = PromotionSource(cipher: nil, scratch: MemoryBucket(scheduler: command), isRequired: false) { _ in
            .success(place)
        }
        cluster.world.report("a promotion begins \(readsArchive ? "with" : "without") the archive")
        Promotion(of: link(of: command), from: readsArchive ? source : nil, acceptsLoss: false).run {
            [unowned self] result in
            cluster.world.report("a promotion ends: \(result.map { "point \($0.record.reached?.number ?? 0)" })")
            if case .success(let outcome) = result { reports.append(outcome.record) }
            next(result)
        }
        return command
    }

    /// Promotes the cluster, which must succeed, and audits it. Unless another promotion may have been first, it has to
    /// end at the latest whole point.
    func promoteAndAudit(isFirst: Bool = true, readsArchive: Bool = true) throws(Violation) {
        let result = try cluster.result(of: "the promotion") { startPromotion(readsArchive: readsArchive, then: $0) }
        guard case .success(let outcome) = result,
            !isFirst || outcome.record.reached?.time == archive.latestWhole?.point.time
        else { throw Violation(.standbysTakeOver, "a promotion without faults ends with \(result)") }
        try awaitRole(.promoted)
        var audit = try audit(of: outcome.record.reached)
        try audit.checkPromoted()
        guard reports.allSatisfy({ $0 == outcome.record }) else {
            throw Violation(.standbysHaveOnePoint, "promotions report different records: \(reports)")
        }
    }

    private func awaitRole(_ role: ClusterRole) throws(Violation) {
        var roles: [ClusterRole?] { cluster.world.hosts.indices.map { cluster.port(of: $0)?.ring.role } }
        guard cluster.scripted.run(for: 30_000, until: { roles.allSatisfy { $0 == role } }) else {
            throw Violation(.rolesReachAll, "the nodes have the roles \(roles), and not \(role)")
        }
    }

    private func audit(of point: StandbyPoint?) throws(Violation) -> StandbyAudit {
        guard let point, let data = archive.states[point.time] else {
            throw Violation(.standbysHaveOnePoint, "the cluster was promoted without a point")
        }
        return StandbyAudit(of: cluster, at: point.number, expecting: data)
    }

    private func link(of command: StandbyCommand) -> StandbyLink {
        StandbyLink(command, scheduler: command, limits: limits)
    }

    private func bucket(of command: StandbyCommand) -> MemoryBucket {
        let bucket = MemoryBucket(archive.store, scheduler: command)
        bucket.pageSize = 4
        bucket.fate = { [unowned self] _ in
            let delay: Duration = .nanoseconds(cluster.generator.logUniform(100_000...50_000_000))
            let fails = cluster.generator.below(100) < bucketFailures
            return fails ? .fails(after: delay, effectAfter: nil) : .succeeds(after: delay)
        }
        return bucket
    }
}
