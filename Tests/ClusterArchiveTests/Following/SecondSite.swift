import Causality
import ClusterBackup
import GroupSnapshots
import IdealComponents
import Ring
import RowGroups
import StateMachines
import TableItems

@testable import ClusterArchive
@testable import Standby
@testable import TableEngine

/// An ``IdealStandby`` behind a network, and the commands that work on it.
final class SecondSite {
    /// The port of one process. What it has sent arrives even after its death.
    final class Process: StandbyPort {
        var isDead: Bool = false
        /// Whether it dies once it has sent a request.
        var diesAfter: (ApplyRequest) -> Bool = { _ in false }
        private unowned let site: SecondSite

        init(at site: SecondSite) { self.site = site }

        func describe(then next: @escaping (ApplyResult<ClusterDescription>) -> Void) {
            send(lost: .failure(.malformed), then: next) { $0(.success(self.site.cluster.description)) }
        }

        func apply(_ request: ApplyRequest, at member: NodeID?, then next: @escaping (ApplyAnswer) -> Void) {
            send(lost: .failed(.malformed), then: next) { self.site.serve(request, then: $0) }
            if diesAfter(request) { isDead = true }
        }

        func addTokens(_ row: ByteBuffer, then next: @escaping (ApplyResult<Void>) -> Void) {
            send(lost: .failure(.malformed), then: next) { [site] done in
                // Like a ledger, they only grow.
                site.tokens[""] = max(site.tokens[""] ?? "", String(buffer: row))
                done(.success(()))
            }
        }

        private func send<Answer>(
            lost: Answer, then next: @escaping (Answer) -> Void, _ serve: @escaping (@escaping (Answer) -> Void) -> Void
        ) {
            guard !isDead else { return }
            let scheduler = site.scheduler
            guard scheduler.draw() % 100 < site.lostPercent else {
                return scheduler.after(.milliseconds(scheduler.draw() % 50)) { serve(next) }
            }
            scheduler.after(.milliseconds(scheduler.draw() % 5000)) { serve { _ in } }
            scheduler.after(.milliseconds(100)) { next(lost) }
        }
    }

    let primary: SamplePrimary
    let cluster: IdealStandby
    /// The share of the calls that fail, and take effect much later.
    var lostPercent: UInt64 = 0
    var works: [ApplyRequest.Work] = []
    private var tokens: [String: String] = [:]

    init(seed: UInt64 = 1) throws {
        primary = try SamplePrimary(seed: seed)
        cluster = try IdealStandby()
    }

    var scheduler: IdealScheduler { primary.archive.scheduler }

    func record() throws -> StandbyRecord? { try cluster.ask(.readRecord).asRecord.get() }

    /// Starts a follower, and lets some time pass.
    @discardableResult
    func follow(as process: Process? = nil, for duration: Duration = .seconds(10)) throws -> StandbyFollower {
        let follower = StandbyFollower(
            of: try primary.archive.open(), at: "there", scratch: primary.archive.scratch, into: link(of: process))
        follower.start()
        scheduler.run(for: duration)
        return follower
    }

    /// Runs a follower for a while, or kills it after its first merge of keys.
    func followOnce(dying: Bool = false) throws {
        let process = Process(at: self)
        process.diesAfter = { if case .follow(.mergeKeys, _) = $0 { dying } else { false } }
        try follow(as: process)
        process.isDead = true
    }

    func promote(
        at place: MemoryBucket? = nil, readsArchive: Bool = true, cipher: (any Cipher)? = nil,
        acceptsLoss: Bool = false,
        isRequired: Bool = false
    ) throws
        -> Promotion.Outcome
    {
        let bucket = place ?? primary.archive.bucket
        let source = PromotionSource(cipher: cipher, scratch: primary.archive.scratch, isRequired: isRequired) { _ in
            .success(bucket)
        }
        let promotion = Promotion(of: link(of: nil), from: readsArchive ? source : nil, acceptsLoss: acceptsLoss)
        return try scheduler.result(of: promotion.run).get()
    }

    func contents() throws -> SamplePrimary.Contents {
        var contents: SamplePrimary.Contents = ["the tokens": tokens, "the plain keys": [:], "database 0": [:]]
        func add(_ key: ByteBuffer, _ value: ByteBuffer, to title: String) {
            contents[title]?[String(buffer: key), default: ""] += String(buffer: value)
        }
        for (key, object) in cluster.objects {
            for case .value(let bytes, _) in object.siblings.map(\.content) { add(key, bytes, to: "the plain keys") }
        }
        for row in try cluster.liveRows() { add(row.key, row.value, to: "database 0") }
        for name in try ApplyDesk.answer(for: cluster.tables.perform(.list)).asNames.get() {
            let scan = TableRequest.perform(tables: [name]) { _ in [.page(PageRequest(table: 0, .segment(0, of: 1)))] }
            // The scan's table is cached, and can have earlier settings.
            guard case .performed(_, let results) = try cluster.tables.perform(scan).get(),
                case .page(let rows, _) = try results[0].get(),
                case .table(let table, _) = try cluster.tables.perform(.describe(name, withSizes: false)).get()
            else { throw ApplyFailure.malformed }
            contents[name] = SamplePrimary.outline(of: table)
            contents["the table \(name)"] = [:]
            for row in rows {
                let values = try Item(packed: row.bytes).attributes.map(\.value)
                guard case .string(let key) = values[0], case .string(let value) = values[1] else { continue }
                add(key, value, to: "the table \(name)")
            }
        }
        return contents
    }

    private func link(of process: Process?) -> StandbyLink {
        var limits = FollowerLimits()
        limits.requests.loadItems = 3
        limits.requests.patience = .seconds(5)
        limits.listedKeys = 2
        limits.failurePause = .seconds(8)
        return StandbyLink(process ?? Process(at: self), scheduler: scheduler, limits: limits)
    }

    private func serve(_ request: ApplyRequest, then next: @escaping (ApplyAnswer) -> Void) {
        if case .follow(let work, _) = request { works.append(work) }
        guard let received = try? ApplyRequest(packed: request.packed) else { return next(.refusal("\(request)")) }
        ApplyDesk(at: cluster).serve(received) { [cluster, scheduler] answer in
            if case .follow(.database, _) = request, case .begun(let draft) = answer {
                scheduler.after(.seconds(4)) { cluster.endLease(of: draft) }
            }
            next(answer)
        }
    }
}
