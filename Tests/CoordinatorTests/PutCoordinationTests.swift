import Coordinator
import StateMachines
import Testing

@Suite struct PutCoordinationTests {
    private func coordination(
        _ world: World, _ write: Int = 2, primaries: Int? = nil, durable: Int? = nil, own: Int = 0
    ) -> PutCoordination {
        PutCoordination(
            map: world.map, requirement: .write(write, primaries: primaries, durable: durable, world),
            isSloppy: world.isSloppy, own: own)
    }

    // MARK: - Step by step

    @Test func `a write is stored locally, sent to all others and answered after W acknowledgements`() {
        var put = coordination(World())
        #expect(put.begin() == PutStep())
        #expect(put.prepared() == PutStep(send: [1, 2]))
        #expect(put.acknowledge(1, isDurable: true) == PutStep())
        #expect(put.acknowledge(0, isDurable: true) == PutStep(reply: .written))
        #expect(put.acknowledge(2, isDurable: true) == PutStep(isFinished: true))
    }

    @Test func `every owner that has not acknowledged by the deadline gets a hint, whether it was reachable or not`() {
        var put = coordination(World(owners: 4))
        _ = put.begin()
        _ = put.prepared()
        _ = put.acknowledge(0, isDurable: true)
        #expect(put.acknowledge(2, isDurable: true) == PutStep(reply: .written))
        #expect(put.fail(3) == PutStep())
        #expect(put.missing == [1, 3])
        #expect(put.expire() == PutStep(hint: [1, 3], isFinished: true))
    }

    @Test func `the fallback of a slow owner stops counting when that turns out to be full`() {
        let map = ReplicaMap(owners: [0, 1, 2], holders: [0, 1, 2], fallbacks: [3], reachable: [0, 1, 2, 3])
        var put = PutCoordination(
            map: map, requirement: .write(.quorum, primaries: nil, durable: nil, map: map), isSloppy: true, own: 0)
        _ = (put.begin(), put.prepared(), put.acknowledge(0, isDurable: true))
        #expect(put.refuse(1) == PutStep())
        #expect(put.useFallbacks() == PutStep(sendToFallbacks: [3]))
        #expect(put.refuse(2) == PutStep())
        #expect(
            put.acknowledge(3, isDurable: true)
                == PutStep(hint: [1, 2], reply: .unavailable(required: 2, available: 1, .unknown), isFinished: true))
    }

    /// Returns a put that is prepared at 0, whose site has 0 to 2. The other site has 3 to 5.
    private func localPut(unreachable: PositionSet = [], durable: QuorumSize? = nil, isSloppy: Bool) -> (
        PutCoordination, PutStep
    ) {
        let map = ReplicaMap(
            owners: [0, 1, 2], holders: [0, 1, 2], fallbacks: [], reachable: PositionSet(first: 6) - unreachable)
        var put = PutCoordination(
            map: map, requirement: .write(.quorum, primaries: nil, durable: durable, map: map), isSloppy: isSloppy,
            own: 0)
        put.distant = [3, 4, 5]
        let step = put.begin()
        guard step.isEmpty else { return (put, step) }
        let sent = put.prepared()
        _ = put.acknowledge(0, isDurable: true)
        return (put, sent)
    }

    @Test(arguments: [false, true]) func `a local write goes to all sites, and waits for its own`(isSloppy: Bool) {
        var (put, step) = localPut(unreachable: [5], isSloppy: isSloppy)
        #expect(step == PutStep(send: [1, 2, 3, 4]))
        #expect(put.acknowledge(3, isDurable: true) == PutStep())
        #expect(put.acknowledge(1, isDurable: true) == PutStep(reply: .written))
        #expect(put.expire() == PutStep(hint: [2, 4, 5], isFinished: true))
    }

    @Test func `a sloppy local write counts other sites once its own has failed or is overdue`() {
        var (put, _) = localPut(unreachable: [1, 2], isSloppy: true)
        #expect(put.acknowledge(3, isDurable: true) == PutStep(reply: .written))
        (put, _) = localPut(isSloppy: true)
        #expect(put.acknowledge(3, isDurable: true) == PutStep())
        #expect(put.useFallbacks() == PutStep(reply: .written))
    }

    @Test func `beside a local quorum, DW counts the replicas of the site`() {
        var (put, _) = localPut(durable: .all, isSloppy: false)
        #expect(put.acknowledge(1, isDurable: true) == PutStep())
        #expect(put.acknowledge(3, isDurable: true) == PutStep())
        #expect(put.acknowledge(2, isDurable: true) == PutStep(reply: .written))
    }

    @Test func `a strict local write fails with its site, and does not wait for the others`() {
        let refusal = PutStep(reply: .unavailable(required: 2, available: 1, .notApplied), isFinished: true)
        #expect(localPut(unreachable: [1, 2], isSloppy: false).1 == refusal)
        var (put, _) = localPut(unreachable: [1], isSloppy: false)
        #expect(put.acknowledge(3, isDurable: true) == PutStep())
        #expect(put.useFallbacks() == PutStep())
        #expect(put.fail(2) == PutStep(reply: .unavailable(required: 2, available: 1, .unknown)))
    }

    @Test func `an owner that cannot be reached is replaced by a fallback, and needs no hint`() {
        var put = coordination(World(fallbacks: 1, unreachable: [1]))
        _ = put.begin()
        #expect(put.prepared() == PutStep(send: [2], sendToFallbacks: [3]))
        _ = put.acknowledge(0, isDurable: true)
        #expect(put.acknowledge(3, isDurable: true) == PutStep(reply: .written))
        #expect(put.fail(2) == PutStep(hint: [2], isFinished: true))
    }

    @Test func `an owner that reports the write does not count, and gets neither a fallback nor a hint`() {
        var put = coordination(World(fallbacks: 1))
        _ = put.begin()
        _ = put.prepared()
        _ = put.acknowledge(0, isDurable: true)
        #expect(put.report(1) == PutStep())
        #expect(put.acknowledge(2, isDurable: true) == PutStep(reply: .written, isFinished: true))
    }

    @Test func `after a report, a fallback does not complete the quorum`() {
        var put = coordination(World(fallbacks: 1, unreachable: [2]))
        _ = (put.begin(), put.prepared(), put.acknowledge(0, isDurable: true), put.report(1))
        #expect(put.acknowledge(3, isDurable: true).reply == .unavailable(required: 2, available: 1, .unknown))
    }

    @Test func `a put that requires a majority counts no fallback`() {
        var put = coordination(World(fallbacks: 2, unreachable: [0, 1]), own: 2)
        _ = put.begin()
        put.requireMajority()
        #expect(put.prepared() == PutStep())
        #expect(put.acknowledge(2, isDurable: true).reply == .unavailable(required: 2, available: 1, .unknown))
    }

    @Test func `with two of three owners down, fallbacks complete the quorum`() {
        var put = coordination(World(fallbacks: 2, unreachable: [0, 1]), own: 2)
        _ = put.begin()
        #expect(put.prepared() == PutStep(sendToFallbacks: [3, 4]))
        _ = put.acknowledge(2, isDurable: true)
        #expect(put.acknowledge(4, isDurable: true) == PutStep(reply: .written))
        #expect(put.acknowledge(3, isDurable: true) == PutStep(isFinished: true))
    }

    @Test func `a strict write that cannot reach its quorum fails before anything is written`() {
        var put = coordination(World(fallbacks: 2, unreachable: [0, 1], isSloppy: false), own: 2)
        #expect(
            put.begin()
                == PutStep(reply: .unavailable(required: 2, available: 1, .notApplied), isFinished: true))
        #expect(put.missing == [0, 1], "the coordinator is not missing")
    }

    @Test(arguments: [(4, 0, 0, 4, 3), (1, 4, 0, 4, 3), (1, 0, 4, 4, 3)])
    func `a count that the members cannot reach fails at once`(
        write: Int, primaries: Int, durable: Int, required: Int, available: Int
    ) {
        var put = coordination(World(), write, primaries: primaries, durable: durable)
        let reply = PutOutcome.unavailable(required: required, available: available, .notApplied)
        #expect(put.begin() == PutStep(reply: reply, isFinished: true))
    }

    @Test func `a coordinator that is a fallback replaces an owner itself, before another fallback is asked`() {
        var put = coordination(World(fallbacks: 3, unreachable: [0, 1, 2]), own: 3)
        _ = put.begin()
        #expect(put.prepared() == PutStep(sendToFallbacks: [4, 5]))
        _ = put.acknowledge(3, isDurable: true)
        #expect(put.acknowledge(5, isDurable: true) == PutStep(reply: .written))
        #expect(put.fail(4) == PutStep(isFinished: true), "its copy is a stray, which is sent to the owners")
    }

    @Test func `a failed fallback is replaced by the next, unless its owner has answered`() {
        var put = coordination(World(fallbacks: 2))
        _ = put.begin()
        _ = put.prepared()
        #expect(put.useFallbacks() == PutStep(sendToFallbacks: [3, 4]))
        #expect(put.fail(1) == PutStep(), "it already has the fallback 3")
        #expect(put.acknowledge(2, isDurable: true) == PutStep())
        #expect(put.fail(4) == PutStep(), "2 has the object by now")
        #expect(put.fail(3) == PutStep())
        #expect(put.acknowledge(0, isDurable: true) == PutStep(hint: [1], reply: .written, isFinished: true))

        var next = coordination(World(fallbacks: 2, unreachable: [1]))
        _ = next.begin()
        #expect(next.prepared() == PutStep(send: [2], sendToFallbacks: [3]))
        #expect(next.fail(3) == PutStep(sendToFallbacks: [4]))
    }

    @Test func `only acknowledgements of owners count towards PW, and only those from disk towards DW`() {
        var put = coordination(World(fallbacks: 1, unreachable: [2]), 2, primaries: 2, durable: 2)
        _ = put.begin()
        #expect(put.prepared() == PutStep(send: [1], sendToFallbacks: [3]))
        #expect(put.acknowledge(0, isDurable: true) == PutStep())
        #expect(put.acknowledge(3, isDurable: false) == PutStep(), "W is reached, PW is not")
        #expect(
            put.acknowledge(1, isDurable: false)
                == PutStep(reply: .unavailable(required: 2, available: 1, .unknown), isFinished: true))
    }

    @Test func `until a former owner gives up its copy, a write needs W owners and one more holder`() {
        var put = coordination(World(extras: 1, holders: [0, 1, 2, 3]))
        _ = put.begin()
        #expect(put.prepared() == PutStep(send: [1, 2, 3]))
        _ = put.acknowledge(0, isDurable: true)
        #expect(put.acknowledge(3, isDurable: true) == PutStep())
        #expect(put.acknowledge(1, isDurable: true) == PutStep(reply: .written))
        #expect(put.fail(2) == PutStep(hint: [2], isFinished: true))
    }

    @Test func `after the deadline the outcome is unknown`() {
        var put = coordination(World(isSloppy: false))
        _ = put.begin()
        _ = put.prepared()
        _ = put.acknowledge(0, isDurable: true)
        #expect(
            put.expire()
                == PutStep(hint: [1, 2], reply: .timeout(required: 2, available: 1), isFinished: true))
    }

    @Test func `a local store that never answers leaves no hints, because nothing was written`() {
        var put = coordination(World())
        _ = put.begin()
        #expect(put.expire() == PutStep(reply: .timeout(required: 2, available: 0), isFinished: true))
    }

    @Test func `if the local store fails, the other replicas can complete the write`() {
        var put = coordination(World())
        _ = put.begin()
        _ = put.prepared()
        #expect(put.fail(0) == PutStep())
        _ = put.acknowledge(1, isDurable: true)
        #expect(put.acknowledge(2, isDurable: true) == PutStep(reply: .written, isFinished: true))
    }

    @Test func `an unexpected or repeated acknowledgement changes nothing`() {
        var put = coordination(World(fallbacks: 1))
        _ = put.begin()
        #expect(put.acknowledge(1, isDurable: true) == PutStep(), "nothing was sent yet")
        #expect(put.prepared() == PutStep(send: [1, 2]))
        #expect(put.prepared() == PutStep())
        #expect(put.acknowledge(3, isDurable: true) == PutStep())
        #expect(put.fail(3) == PutStep())
        #expect(put.acknowledge(1, isDurable: true) == PutStep())
        #expect(put.acknowledge(1, isDurable: true) == PutStep())
        #expect(put.fail(1) == PutStep())
        #expect(put.acknowledge(2, isDurable: true) == PutStep(reply: .written))
    }

    @Test func `fallbacks that are added later are used when they are needed`() {
        var put = coordination(World())
        _ = put.begin()
        _ = put.prepared()
        put.offer(fallbacks: [3])
        #expect(put.fail(2) == PutStep(sendToFallbacks: [3]))
    }

    // MARK: - Exhaustive and random runs

    @Test(arguments: [1, 2, 3], [0, 1, 2])
    func `every order of acknowledgements, failures, timeout and deadline gives the expected steps`(
        owners: Int, fallbacks: Int
    ) {
        var runs = 0
        World.all(owners: owners...owners, extras: 0, fallbacks: fallbacks) { world in
            guard world.fallbackCount == fallbacks, owners * fallbacks < 6 || world.holders.count == 3 else { return }
            guard let own = world.map.coordinator(besides: [], isSloppy: world.isSloppy) else { return }
            for write in 1...owners {
                var run = PutRun(
                    world: world, required: .write(write, world), own: own, durable: PositionSet(first: 64))
                run.begin()
                runs += Self.explore(run)
            }
        }
        #expect(runs > 1, "\(runs) runs")
    }

    @Test func `random runs with more replicas give the expected steps`() {
        let seed: UInt64 = 1865
        var generator = SeededGenerator(seed: seed)
        for _ in 0..<5000 {
            let world = World.random(using: &generator)
            guard let own = coordinator(in: world, &generator) else { continue }
            let write = 1 + Int(generator.below(UInt64(world.owners + 1)))
            let primaries = generator.chance(1, in: 4) ? Int(generator.below(UInt64(world.owners + 1))) : nil
            let durable = generator.chance(1, in: 4) ? Int(generator.below(UInt64(world.owners + 1))) : nil
            var run = PutRun(
                world: world, required: .write(write, primaries: primaries, durable: durable, world), own: own,
                durable: PositionSet(bits: generator.next() | generator.next()))
            run.begin()
            while !run.isFinished {
                let events = run.enabled.filter { $0 != .deadline || generator.chance(1, in: 8) }
                if !events.isEmpty {
                    run.apply(events[Int(generator.below(UInt64(events.count)))])
                }
            }
        }
    }

    /// Returns usually the proper coordinator, and sometimes one that a node with fewer connections would choose.
    private func coordinator(in world: World, _ generator: inout SeededGenerator) -> Int? {
        guard generator.chance(1, in: 4) else { return world.map.coordinator(besides: [], isSloppy: world.isSloppy) }
        let candidates = Array(world.map.reachable & (world.isSloppy ? PositionSet(first: 64) : world.map.replicas))
        return candidates.isEmpty ? nil : candidates[Int(generator.below(UInt64(candidates.count)))]
    }

    private static func explore(_ run: PutRun) -> Int {
        let enabled = run.enabled
        guard !enabled.isEmpty else { return 1 }
        var count = 0
        for event in enabled {
            var next = run
            next.apply(event)
            count += explore(next)
        }
        return count
    }
}
