import StateMachines
import Testing

@testable import RowGroups

/// The upkeep of one group, whose work ends at once.
private final class Tended {
    static let group = bytes("g")

    var inspection = GroupInspection(hasHead: true)
    /// The results of the next visits. The last one stays.
    var visits: [VisitResult] = [.success(nil)]
    var scrub = GroupOutcome.done(ByteBuffer())
    private(set) var troubles: [UpkeepTrouble] = []
    private var log: [String] = []
    private var upkeep = GroupUpkeep(of: [group], at: .zero)
    private var now = Instant.zero

    init() { tell(.placed([Self.group: [1]])) }

    func tell(_ event: UpkeepEvent) {
        var effects = Effects<UpkeepEffect>()
        upkeep.receive(event, at: now, into: &effects)
        for effect in effects.takeAll() { carryOut(effect) }
    }

    /// Returns the effects but the inspections, each with its time in milliseconds.
    @discardableResult
    func run(until seconds: Int) -> [String] {
        let end = Instant.zero.advanced(by: .seconds(seconds))
        while let next = upkeep.nextDeadline, next <= end {
            now = max(now, next)
            var effects = Effects<UpkeepEffect>()
            upkeep.expire(at: now, into: &effects)
            for effect in effects.takeAll() { carryOut(effect) }
        }
        now = end
        return exchange(&log, with: [])
    }

    private func carryOut(_ effect: UpkeepEffect) {
        if effect != .inspect(group: Self.group) {
            log.append("\("\(effect)".prefix { $0 != "(" }) \(now.nanoseconds / 1_000_000)")
        }
        switch effect {
        case .inspect(let group): tell(.inspected(inspection, group: group))
        case .visit(let group): tell(.visited(visits.count > 1 ? visits.removeFirst() : visits[0], group: group))
        case .scrub: tell(.scrubbed(scrub))
        case .report(let all): troubles = all
        case .sweep: break
        }
    }
}

@Suite struct UpkeepTests {
    private let node = Tended()
    private let fault = GroupFailure(.full, "no room")

    @Test func `a group is visited every five seconds, and swept and scrubbed every hour`() {
        #expect(node.run(until: 10) == ["visit 0", "scrub 2000", "visit 5000", "visit 10000"])
        #expect(node.run(until: 3610).filter { !$0.hasPrefix("visit") } == ["sweep 3600000", "scrub 3602000"])
    }

    @Test func `a group without a head, or with another runner, is left alone`() {
        node.inspection = GroupInspection(hasHead: false)
        #expect(node.run(until: 4000) == [])
        node.inspection = GroupInspection(hasHead: true)
        node.tell(.placed([:]))
        node.tell(.changed(group: Tended.group))
        #expect(node.run(until: 8000) == [])
    }

    @Test func `a group is swept once after a replica has returned or restarted`() {
        func sweeps(reaching count: Int, until seconds: Int) -> [String] {
            node.inspection = GroupInspection(hasHead: true, hasPages: true, reachableReplicas: count)
            return node.run(until: seconds).filter { $0.hasPrefix("sweep") }
        }
        #expect(sweeps(reaching: 3, until: 20) == ["sweep 0"])
        #expect(sweeps(reaching: 2, until: 40) == [])
        #expect(sweeps(reaching: 3, until: 60) == ["sweep 45000"])
        node.tell(.placed([Tended.group: [2]]))
        #expect(sweeps(reaching: 3, until: 80) == ["sweep 60100"])
    }

    private func large(deadBytes: Int? = 0, copy: GroupInspection.Copy = .whole) -> GroupInspection {
        GroupInspection(hasHead: true, hasPages: true, bulk: .init(deadBytes: deadBytes, sweepBytes: 100), copy: copy)
    }

    private func passes(until seconds: Int) -> [String] { node.run(until: seconds).filter { !$0.hasPrefix("visit") } }

    @Test func `a large group is scrubbed every hour and swept every day, whatever restarts`() {
        node.inspection = large()
        #expect(passes(until: 100) == [])
        node.tell(.placed([Tended.group: [2]]))
        #expect(passes(until: 3700) == ["scrub 3600000"])
        node.tell(.placed([:]))
        node.run(until: 8000)
        node.tell(.placed([Tended.group: [2]]))
        #expect(passes(until: 11_000) == ["scrub 10800000"])
        #expect(passes(until: 100_000).count { $0.hasPrefix("sweep") } == 1)
    }

    @Test func `a large group is swept whenever enough further bytes are dead`() {
        let sweeps = [nil, 100, 101, 101, 201, 50, 151].enumerated().map { step, dead in
            node.inspection = large(deadBytes: dead)
            return passes(until: 10 * (step + 1)).count
        }
        #expect(sweeps == [0, 0, 1, 0, 0, 0, 1])
    }

    @Test func `a large group is scrubbed if the own store has damage, or stays behind`() {
        node.inspection = large(copy: .behind)
        #expect(passes(until: 25) == [])
        node.inspection = large()
        #expect(passes(until: 40) == [])
        node.inspection = large(copy: .behind)
        #expect(passes(until: 100) == ["scrub 75000"])
        node.tell(.placed([Tended.group: [2]]))
        node.inspection = large()
        #expect(passes(until: 120) == ["scrub 100000"])
        node.inspection = large(copy: .doubted)
        #expect(passes(until: 200) == ["scrub 125000"])
    }

    @Test func `pages that return without their head are swept`() {
        node.inspection = GroupInspection(hasHead: false)
        #expect(node.run(until: 20) == [])
        node.inspection = GroupInspection(hasHead: false, hasPages: true)
        #expect(node.run(until: 3610) == ["sweep 25000", "sweep 3600000"])
    }

    @Test func `a write, work that is left and an expiry bring the next visit forward`() {
        node.run(until: 5)
        node.visits = [.zero, .milliseconds(1), .seconds(2), .milliseconds(Int.max)].map { .success($0) }
        node.tell(.changed(group: Tended.group))
        #expect(node.run(until: 10) == [5100, 5100, 5200, 7200, 10000].map { "visit \($0)" })
    }

    @Test func `only another placement brings the next scrub forward`() {
        node.run(until: 5)
        node.tell(.placed([Tended.group: [1]]))
        #expect(node.run(until: 6) == [])
        node.tell(.placed([Tended.group: [2]]))
        #expect(node.run(until: 7) == ["scrub 6000", "visit 6100"])
    }

    @Test func `failing visits slow down, and only a change of the members hurries them`() {
        node.visits = [.failure(fault)]
        #expect(
            node.run(until: 10) == ["visit 0", "visit 1000", "scrub 2000"] + [3, 5, 9, 10].map { "visit \($0)000" })
        node.tell(.changed(group: Tended.group))
        #expect(node.run(until: 11) == [])
        node.tell(.placed([Tended.group: [1]]))
        #expect(node.run(until: 12) == ["visit 11100"])
    }

    @Test(arguments: UpkeepTrouble.Chore.allCases, [false, true])
    func `work that has failed for a minute is reported, until it succeeds or moves`(
        chore: UpkeepTrouble.Chore, moves: Bool
    ) {
        switch chore {
        case .visit: node.visits = [.failure(fault)]
        case .sweep: node.inspection = GroupInspection(hasHead: true, sweepFailure: fault)
        case .scrub: node.scrub = .unknown(fault)
        }
        node.run(until: 59)
        #expect(node.troubles == [])
        #expect(node.run(until: 200).count { $0.hasPrefix("report") } == 1)
        #expect(node.troubles == [UpkeepTrouble(group: Tended.group, chore: chore, failure: fault)])
        if moves { node.tell(.placed([:])) }
        node.visits = [.success(nil)]
        node.inspection = GroupInspection(hasHead: true)
        node.scrub = .done(ByteBuffer())
        node.run(until: 205)
        #expect(node.troubles == [])
    }

    @Test func `the minute begins with the first failure`() {
        node.run(until: 100)
        node.visits = [.failure(fault)]
        node.run(until: 160)
        #expect(node.troubles == [])
    }

    @Test func `a pause between two failures is not a lasting failure`() {
        var streak = FailureStreak()
        for seconds in [0, 600] { streak.note(fault, at: Instant.zero.advanced(by: .seconds(seconds))) }
        #expect(streak.lasting == nil)
    }

    @Test func `damage is reported at once, and its end is seen under another runner`() {
        node.scrub = .notApplied(.rowsAreLost)
        node.tell(.metDamage(group: Tended.group))
        #expect(node.troubles.map(\.isDamage) == [true])
        node.tell(.placed([:]))
        #expect(node.run(until: 5) == ["report 0", "scrub 2000", "scrub 5000"])
        node.scrub = .done(ByteBuffer())
        #expect(node.run(until: 9000) == ["scrub 8000", "report 8000"] && node.troubles == [])
    }

    @Test func `sweeps count as failing from the second one, until one has deleted all that it found`() {
        var limits = GroupLimits()
        limits.sweepTicks = 0
        var context = GroupContext(limits: limits, seed: 0)
        var sweeper = Sweeper()
        func answer(_ result: StoreResult) -> GroupFailure? {
            for case .store(_, _, let call, _) in exchange(&context.effects, with: []) {
                sweeper.handle(result, of: call)
            }
            if sweeper.needsSwap { sweeper.mark(from: nil) }
            sweeper.advance(&context)
            return sweeper.setback
        }
        sweeper.requestFullSweep()
        sweeper.advance(&context)
        let listed = StoreResult.listed([PageName(head: 1, version: 1, number: 1)], next: nil)
        let failed = StoreResult.failed(fault, isCertain: true)
        #expect([listed, failed, listed, failed, listed, .written].map(answer) == [nil, nil, nil, fault, fault, nil])
    }

    @Test func `sweeps also fail if the head cannot be swapped`() {
        var plane = GroupPlane(own: Nodes.id(0), limits: .small, seed: 0)
        var effects = Effects<GroupEffect>()
        plane.receive(.sweepIsDue(group: Tended.group), at: .zero, into: &effects)
        while plane.sweepFailure(of: Tended.group) == nil, let now = plane.nextDeadline,
            now.nanoseconds < 60_000_000_000
        {
            plane.expire(at: now, into: &effects)
            for case .store(let call, _, let number, _) in effects.takeAll() {
                let result: StoreResult =
                    call == .listPages(cursor: 0) ? .listed([], next: nil) : .failed(.timeout, isCertain: true)
                plane.receive(.stored(result, call: number), at: now, into: &effects)
            }
        }
        #expect(plane.sweepFailure(of: Tended.group) == .timeout)
    }
}
