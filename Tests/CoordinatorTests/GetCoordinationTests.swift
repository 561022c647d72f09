import Causality
import Coordinator
import StateMachines
import Testing

@Suite struct GetCoordinationTests {
    private func coordination(
        _ world: World, _ read: Int = 2, primaries: Int? = nil, reach: GetReach = .everyHolder
    ) -> GetCoordination {
        GetCoordination(
            map: world.map, requirement: .read(read, primaries: primaries, world), isSloppy: world.isSloppy,
            reach: reach, writesBack: false)
    }

    // MARK: - Step by step

    @Test func `a read asks every holder, replies after R answers, and repairs once all have answered`() {
        var get = coordination(World())
        #expect(get.begin() == GetStep(ask: [0, 1, 2]))
        #expect(get.receive(Copies.new, from: 1) == GetStep())
        #expect(get.receive(Copies.old, from: 0) == GetStep(reply: .found(Copies.new)))
        #expect(get.receive(nil, from: 2) == GetStep(repair: [0, 2], isFinished: true))
    }

    @Test func `a copy that arrives after the reply joins the merge and the repair`() {
        var get = coordination(World())
        _ = get.begin()
        _ = get.receive(Copies.new, from: 0)
        #expect(get.receive(Copies.new, from: 1) == GetStep(reply: .found(Copies.new)))
        #expect(get.receive(Copies.beside, from: 2) == GetStep(repair: [0, 1, 2], isFinished: true))
        #expect(get.merged == Copies.both)
    }

    @Test func `a damaged copy is not an answer, does not mean that the key is absent, and is repaired`() {
        var get = coordination(World())
        _ = get.begin()
        #expect(get.receiveDamage(from: 0) == GetStep())
        #expect(get.receive(nil, from: 1) == GetStep())
        #expect(
            get.receive(Copies.new, from: 2) == GetStep(reply: .found(Copies.new), repair: [0, 1], isFinished: true))

        var alone = coordination(World())
        _ = alone.begin()
        _ = alone.receive(nil, from: 1)
        _ = alone.receiveDamage(from: 0)
        #expect(
            alone.receiveDamage(from: 2)
                == GetStep(reply: .unavailable(required: 2, available: 1), isFinished: true))
        #expect(alone.damaged == [0, 2])
    }

    @Test func `a holder that is passed over is asked only if the others are not enough`() {
        var get = coordination(World(), reach: .enough(first: 0))
        get.passOver([0])
        #expect(get.begin() == GetStep(ask: [1, 2]))
        #expect(get.fail(1) == GetStep(ask: [0]))
        var short = coordination(World(), reach: .enough(first: 0))
        short.passOver([0, 1])
        #expect(short.begin() == GetStep(ask: [0, 1]))
    }

    @Test(arguments: [Copies.new, nil])
    func `three of five holders serve a sloppy read of a value, but do not prove absence`(copy: Object?) {
        var get = coordination(World(extras: 2, holders: [0, 1, 2, 3, 4], unreachable: [0, 1]))
        #expect(get.begin() == GetStep(ask: [2, 3, 4]))
        #expect(get.receive(copy, from: 2) == GetStep())
        #expect(get.receive(copy, from: 3) == GetStep())
        #expect(get.receive(copy, from: 4).reply == copy.map { .found($0) } ?? .unavailable(required: 4, available: 3))
    }

    @Test func `new owners stand in for dead holders in a sloppy read`() {
        var get = coordination(World(extras: 2, holders: [2, 3, 4], unreachable: [3, 4]))
        #expect(get.begin() == GetStep(ask: [0, 1, 2]))
        #expect(get.receive(Copies.old, from: 2) == GetStep())
        #expect(get.receive(Copies.new, from: 0).reply == .found(Copies.new))
    }

    @Test func `an absent key is a definite answer`() {
        var get = coordination(World())
        _ = get.begin()
        #expect(get.receive(nil, from: 2) == GetStep())
        #expect(get.receive(nil, from: 0) == GetStep(reply: .absent))
        #expect(get.receive(nil, from: 1) == GetStep(isFinished: true))
    }

    @Test func `with two of three owners down the third returns its value, but cannot say that a key is absent`() {
        let world = World(fallbacks: 2, unreachable: [0, 1])
        var get = coordination(world)
        #expect(get.begin() == GetStep(ask: [2, 3, 4]))
        #expect(get.receive(nil, from: 3) == GetStep())
        #expect(get.receive(nil, from: 4) == GetStep())
        #expect(get.receive(Copies.old, from: 2) == GetStep(reply: .found(Copies.old), isFinished: true))

        var absent = coordination(world)
        _ = absent.begin()
        _ = absent.receive(nil, from: 2)
        _ = absent.receive(nil, from: 3)
        #expect(
            absent.receive(nil, from: 4)
                == GetStep(reply: .unavailable(required: 2, available: 1), isFinished: true))
        #expect(absent.missing == [0, 1])
    }

    @Test func `a strict read that cannot reach its quorum fails at once`() {
        var get = coordination(World(fallbacks: 2, unreachable: [0, 1], isSloppy: false))
        #expect(get.begin() == GetStep(reply: .unavailable(required: 2, available: 1), isFinished: true))
        #expect(get.missing == [0, 1])
    }

    @Test(arguments: [2, 3])
    func `while an owner does not hold the partition, a strict read leaves out only one replica`(third: Int) {
        let map = ReplicaMap(owners: [0, 1, 2], holders: [0, 1, 3], fallbacks: [], reachable: [0, 1, 2, 3])
        var get = GetCoordination(
            map: map, requirement: .read(.quorum, primaries: nil, map: map), isSloppy: false, reach: .enough(first: 0))
        #expect(get.begin() == GetStep(ask: [0, 1, 2, 3]))
        #expect(get.receive(nil, from: 0) == GetStep())
        #expect(get.receive(nil, from: 1) == GetStep())
        #expect(get.missing == [2, 3])
        #expect(get.receive(nil, from: third) == GetStep(reply: .absent))
    }

    @Test func `without a new owner and a holder, a strict read fails at once, and a sloppy one asks the holders`() {
        let map = ReplicaMap(owners: [0, 1, 2], holders: [0, 1, 3], fallbacks: [], reachable: [0, 1])
        let requirement = QuorumRequirement.read(.quorum, primaries: nil, map: map)
        var strict = GetCoordination(map: map, requirement: requirement, isSloppy: false)
        #expect(strict.begin() == GetStep(reply: .unavailable(required: 3, available: 2), isFinished: true))
        #expect(strict.missing == [2, 3])
        var sloppy = GetCoordination(map: map, requirement: requirement, isSloppy: true)
        #expect(sloppy.begin() == GetStep(ask: [0, 1]))
    }

    @Test func `a read that requires more answers than there are holders fails at once`() {
        var get = coordination(World(), 4)
        #expect(get.begin() == GetStep(reply: .unavailable(required: 4, available: 3), isFinished: true))
    }

    @Test func `PR requires answers from owners`() {
        var refused = coordination(World(fallbacks: 2, unreachable: [0, 1]), primaries: 2)
        #expect(refused.begin() == GetStep(reply: .unavailable(required: 2, available: 1), isFinished: true))
        var get = coordination(World(extras: 1, holders: [0, 1, 2, 3]), 1, primaries: 2)
        #expect(get.begin() == GetStep(ask: [0, 1, 2, 3]))
        _ = get.receive(Copies.new, from: 3)
        #expect(get.receive(Copies.new, from: 0) == GetStep())
        #expect(get.receive(Copies.new, from: 1) == GetStep(reply: .found(Copies.new)))
    }

    @Test func `PR counts new owners if it must, and then waits for the holders that may have an earlier write`() {
        var get = coordination(World(extras: 2, holders: [0, 3, 4]), 1, primaries: 2, reach: .enough(first: 0))
        #expect(get.begin() == GetStep(ask: [0, 1, 2, 3, 4]))
        #expect(get.receive(nil, from: 0) == GetStep())
        #expect(get.receive(nil, from: 1) == GetStep())
        #expect(get.receive(Copies.new, from: 3) == GetStep(reply: .found(Copies.new)))

        var failing = coordination(World(extras: 1, holders: [0, 1, 3]), 1, primaries: 2)
        _ = failing.begin()
        #expect(failing.fail(1).reply == nil)
        #expect([0, 3, 2].map { failing.receive(nil, from: $0).reply } == [nil, nil, .absent])
    }

    @Test func `a failed or silent replica gets a fallback, whose early empty answer displaces no holder`() {
        var get = coordination(World(fallbacks: 2))
        #expect(get.begin() == GetStep(ask: [0, 1, 2]))
        #expect(get.fail(0) == GetStep(ask: [3]))
        #expect(get.receive(Copies.old, from: 1) == GetStep())
        #expect(get.receive(nil, from: 3) == GetStep(), "the newer value may be at 2")
        #expect(get.useFallbacks() == GetStep(ask: [4]))
        #expect(get.receive(Copies.new, from: 2) == GetStep(reply: .found(Copies.new)))
        #expect(get.receive(nil, from: 4) == GetStep(repair: [1], isFinished: true))
    }

    @Test func `the deadline replies with the copies there are, or says how many are missing`() {
        var late = coordination(World())
        _ = late.begin()
        _ = late.receive(Copies.new, from: 0)
        #expect(late.expire() == GetStep(reply: .timeout(required: 2, available: 1), isFinished: true))

        var enough = coordination(World(fallbacks: 1))
        _ = enough.begin()
        _ = enough.receive(Copies.new, from: 0)
        _ = enough.useFallbacks()
        #expect(enough.receive(nil, from: 3) == GetStep())
        #expect(enough.expire() == GetStep(reply: .found(Copies.new), isFinished: true))

        var answered = coordination(World())
        _ = answered.begin()
        _ = answered.receive(Copies.new, from: 0)
        _ = answered.receive(Copies.old, from: 1)
        #expect(answered.expire() == GetStep(repair: [1], isFinished: true))
    }

    @Test func `an unexpected or repeated answer changes nothing`() {
        var get = coordination(World(fallbacks: 1))
        _ = get.begin()
        #expect(get.receive(Copies.new, from: 3) == GetStep())
        #expect(get.fail(3) == GetStep())
        #expect(get.receive(Copies.new, from: 63) == GetStep())
        _ = get.receive(Copies.new, from: 0)
        #expect(get.receive(Copies.new, from: 0) == GetStep())
        #expect(get.fail(0) == GetStep())
        #expect(get.receive(Copies.new, from: 1) == GetStep(reply: .found(Copies.new)))
    }

    @Test func `an answer that arrives after the replica was declared failed still counts`() {
        var get = coordination(World())
        _ = get.begin()
        #expect(get.fail(0) == GetStep())
        _ = get.receive(Copies.old, from: 1)
        #expect(get.receive(Copies.new, from: 0) == GetStep(reply: .found(Copies.new)))
        #expect(get.fail(2) == GetStep(repair: [1], isFinished: true))
    }

    /// Two members, one of which does not have the data yet: a write to one replica may be only on this one.
    @Test func `a read of all also asks owners that do not hold the partition yet`() {
        var get = coordination(World(owners: 2, holders: [0]), 2)
        #expect(get.begin() == GetStep(ask: [0, 1]))
        #expect(get.receive(nil, from: 0) == GetStep())
        #expect(get.receive(Copies.new, from: 1) == GetStep(reply: .found(Copies.new), repair: [0], isFinished: true))
    }

    @Test func `fallbacks that are added later are asked when they are needed`() {
        var get = coordination(World())
        _ = get.begin()
        get.offer(fallbacks: [3, 4])
        #expect(get.useFallbacks() == GetStep(ask: [3, 4]))
        #expect(get.useFallbacks() == GetStep())
    }

    // MARK: - Hedged reads

    @Test func `a hedged read asks R holders, the local copy first, and finishes with their answers`() {
        var get = coordination(World(), reach: .enough(first: 2))
        #expect(get.begin() == GetStep(ask: [0, 2]))
        #expect(get.canHedge)
        #expect(get.receive(Copies.new, from: 2) == GetStep())
        #expect(get.receive(Copies.old, from: 0) == GetStep(reply: .found(Copies.new), repair: [0], isFinished: true))
        #expect(!get.canHedge)
    }

    @Test func `a hedge asks all others, once, and any of them counts`() {
        var get = coordination(World(), reach: .enough(first: nil))
        #expect(get.begin() == GetStep(ask: [0, 1]))
        _ = get.receive(Copies.new, from: 1)
        #expect(get.hedge() == GetStep(ask: [2]))
        #expect(get.hedge() == GetStep())
        #expect(get.receive(Copies.new, from: 2) == GetStep(reply: .found(Copies.new)))
        #expect(get.receive(nil, from: 0) == GetStep(repair: [0], isFinished: true))
    }

    @Test func `a failed replica is replaced by a holder at once, and by a fallback if no holder is left`() {
        var get = coordination(World(fallbacks: 2), reach: .enough(first: nil))
        #expect(get.begin() == GetStep(ask: [0, 1]))
        #expect(get.fail(0) == GetStep(ask: [2]))
        #expect(get.fail(1) == GetStep(ask: [3, 4]), "two replicas have failed")
        #expect(get.receive(nil, from: 2) == GetStep())
    }

    @Test func `a key is only absent if R holders say so, also with replicas from the reserve`() {
        var get = coordination(World(fallbacks: 1), reach: .enough(first: 0))
        _ = get.begin()
        #expect(get.receive(nil, from: 0) == GetStep())
        #expect(get.hedge() == GetStep(ask: [2]))
        #expect(get.fail(1) == GetStep(ask: [3]))
        #expect(get.receive(nil, from: 3) == GetStep())
        #expect(get.receive(nil, from: 2) == GetStep(reply: .absent, isFinished: true))
    }

    @Test func `a read of all, or of all that can be reached, has no reserve`() {
        var all = coordination(World(), 3, reach: .enough(first: 0))
        #expect(all.begin() == GetStep(ask: [0, 1, 2]))
        #expect(!all.canHedge)
        var fewer = coordination(World(fallbacks: 1, unreachable: [1]), reach: .enough(first: 0))
        #expect(fewer.begin() == GetStep(ask: [0, 2, 3]))
        var partial = coordination(World(owners: 2, holders: [0]), 2, reach: .enough(first: 0))
        #expect(partial.begin() == GetStep(ask: [0, 1]), "owners that do not hold the partition yet are asked too")
    }

    @Test func `with PR enough owners are asked, and a former owner does not replace one`() {
        let world = World(extras: 2, holders: [0, 1, 2, 3, 4])
        // With two holders more than owners, R = 1 needs three answers.
        var get = coordination(world, 1, primaries: 2, reach: .enough(first: 4))
        #expect(get.begin() == GetStep(ask: [0, 1, 4]))
        #expect(get.fail(0) == GetStep(ask: [2]))
        #expect(get.fail(1) == GetStep(ask: [3]))
        _ = get.receive(Copies.new, from: 3)
        _ = get.receive(Copies.new, from: 4)
        #expect(
            get.receive(Copies.new, from: 2)
                == GetStep(reply: .unavailable(required: 2, available: 1), isFinished: true))
    }

    @Test func `a hedge also asks a fallback for each failed replica`() {
        var get = coordination(World(fallbacks: 2), 1, reach: .enough(first: nil))
        #expect(get.begin() == GetStep(ask: [0]))
        #expect(get.fail(0) == GetStep(ask: [1]))
        #expect(get.hedge() == GetStep(ask: [2, 3]))
    }

    @Test func `a read does not fail before all replicas were asked`() {
        var get = coordination(
            World(extras: 2, holders: [0, 1, 2, 3, 4]), 1, primaries: 3, reach: .enough(first: nil))
        #expect(get.begin() == GetStep(ask: [0, 1, 2]))
        #expect(get.fail(0) == GetStep(ask: [3]), "3 is not an owner")
        _ = get.receive(nil, from: 1)
        _ = get.receive(nil, from: 2)
        #expect(get.receive(nil, from: 3) == GetStep(ask: [4]))
        #expect(
            get.receive(Copies.new, from: 4)
                == GetStep(
                    reply: .unavailable(required: 3, available: 2), repair: [1, 2, 3], isFinished: true))
    }

    @Test func `the fallback timeout asks the reserve, and a fallback for each silent replica`() {
        var get = coordination(World(fallbacks: 2), reach: .enough(first: nil))
        _ = get.begin()
        #expect(get.useFallbacks() == GetStep(ask: [2, 3, 4]))
    }

    // MARK: - Exhaustive and random runs

    @Test(arguments: 0..<6)
    func `every order of answers, failures, timeout and deadline gives the expected steps`(pattern: Int) {
        var runs = 0
        World.all(owners: 1...3, extras: 0, fallbacks: 2) { world in
            // With three owners only the usual cases, because the others take minutes.
            guard world.owners < 3 || (world.holders.count == 3 && world.fallbackCount <= (pattern == 0 ? 1 : 0))
            else { return }
            for read in 1...world.owners {
                let copies = Self.copies(pattern, world.count)
                for reach in Self.reaches(world) {
                    var run = GetRun(world: world, required: .read(read, world), copies: copies, reach: reach)
                    run.begin()
                    runs += Self.explore(run)
                }
            }
        }
        #expect(runs > 10_000, "\(runs) runs")
    }

    @Test func `random runs with more replicas give the expected steps`() {
        let seed: UInt64 = 2007
        var generator = SeededGenerator(seed: seed)
        for _ in 0..<10_000 {
            let world = World.random(using: &generator)
            let read = 1 + Int(generator.below(UInt64(world.owners + 1)))
            let primaries = generator.chance(1, in: 4) ? Int(generator.below(UInt64(world.owners + 1))) : nil
            let copies = (0..<world.count).map { _ in Copies.all[Int(generator.below(4))] }
            let reach = generator.chance(1, in: 3) ? .everyHolder : GetReach.enough(first: world.own(using: &generator))
            var run = GetRun(
                world: world, required: .read(read, primaries: primaries, world), copies: copies, reach: reach)
            run.begin()
            while !run.isFinished {
                // Make an early deadline rare, so that most runs see every answer.
                let events = run.enabled.filter { $0 != .deadline || generator.chance(1, in: 8) }
                if !events.isEmpty {
                    run.apply(events[Int(generator.below(UInt64(events.count)))])
                }
            }
        }
    }

    /// All holders, or just enough: with the last owner as the local copy and, with fewer than three owners, also
    /// without a local copy.
    private static func reaches(_ world: World) -> [GetReach] {
        let own: [Int?] = world.owners < 3 ? [nil, world.owners - 1] : [world.owners - 1]
        return [.everyHolder] + own.map { .enough(first: $0) }
    }

    private static func copies(_ pattern: Int, _ count: Int) -> [Object?] {
        (0..<count).map { position in
            switch pattern {
            case 0: nil
            case 1: Copies.new
            default: Copies.all[(position + pattern) % 4]
            }
        }
    }

    private static func explore(_ run: GetRun) -> Int {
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
