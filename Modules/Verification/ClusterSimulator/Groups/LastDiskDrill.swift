import Histories
import NodeRequests
import Ring
import RowGroups
import SimulatedNode
import StateMachines
import Storage

/// A member of three misses writes and returns, and the two others lose their disks before it has caught up. After an
/// operator has accepted the loss, the group has a state that it once had, and none older than that member's absence.
final class LastDiskDrill {
    /// The first byte of a program, which a number follows.
    private enum Program: UInt8 {
        /// Makes the state with the number out of the one before it.
        case write
        /// Returns the number of the group's state, or nothing if it never had these rows.
        case identify
        case goBack
    }

    private let group: ByteBuffer = ByteBuffer(string: "last")
    private let cluster: ScriptedCluster
    private var generator: SeededGenerator
    private var states: [ModelRows] = [ModelRows()]

    private var world: World { cluster.world }
    private var checker: KeptStateChecker { KeptStateChecker(world: world) }

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        options.isAsynchronous = generator.chance(1, in: 2)
        // So a member catches up in many steps.
        options.transfer.batchBytes = 1 << 10
        cluster = ScriptedCluster(options: options, seed: seed)
        var limits = GroupLimits()
        limits.headBytes = 64
        limits.pageBytes = 96
        limits.fanout = 3 + Int(generator.below(3))
        limits.cacheBytes = 0
        world.groups = HostedGroups.Configuration(keys: .standard, limits: limits) { [unowned self] _ in interpret }
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        do throws(Violation) {
            try play()
            return nil
        } catch {
            var violation: Violation = error
            violation.story = cluster.story
            return violation
        }
    }

    private func play() throws(Violation) {
        try cluster.start(nodes: 3)
        let runner = cluster.nodes[0].view.runners(forHead: GroupKeys.standard.head(of: group)).first
        let first: Int = world.hosts.firstIndex { $0.id == runner } ?? 0
        let survivor = world.hosts[(first + 1 + Int(generator.below(2))) % 3]
        try write(ModelRows.numbers, at: world.hosts[first])
        cluster.run(for: 3000)
        try expectNothingKept("in a healthy cluster")
        let oldest = states.count - 1

        try leaveBehind(survivor, writingAt: world.hosts[first])
        try replaceDisks(beside: survivor)
        try acceptLoss(at: survivor)
        var output = try perform(.identify, 0, at: survivor)
        let found: Int? = output.readInteger()
        guard let found, found >= oldest else {
            let state: String = found.map { "state \($0)" } ?? "rows that it never had"
            throw Violation(.wholeStateIsKept, "the group has \(state), although the last disk had state \(oldest)")
        }
        try expectNothingKept("after the recovery")
    }

    // MARK: - Faults

    /// Lets a member take part in new writes while it lacks the pages of earlier ones.
    private func leaveBehind(_ survivor: SimulatedHost, writingAt host: SimulatedHost) throws(Violation) {
        world.end(survivor, by: .kill)
        cluster.run(for: 3000)
        try write(0..<24, at: host)
        let transfers = cluster.holds.add([.handover, .pull, .inspect])
        for rows in [32..<48, 48..<64] {
            world.end(survivor, by: generator.chance(1, in: 2) ? .kill : .powerCut)
            try cluster.restart(survivor)
            try write(rows, at: host)
        }
        guard generator.chance(1, in: 3) else { return }
        cluster.holds.release(transfers)
        cluster.run(for: generator.logUniform(1...10_000), step: 1) { checker.check([group]) != nil }
        if let violation = checker.check([group]) { throw violation }
    }

    private func replaceDisks(beside survivor: SimulatedHost) throws(Violation) {
        let lost = world.hosts.filter { $0 !== survivor }
        for host in lost {
            host.isGone = true
            world.end(host, by: .powerCut)
        }
        cluster.holds.lose()
        cluster.run(for: 10_000)
        try cluster.starting { for _ in lost { try world.add(joining: world.invitation(from: survivor.index)) } }
        for _ in 0..<60 {
            for host in lost {
                if cluster.run(for: 5000, until: { ClusterChecker(world: world).isAtRest }) {
                    // The replicas catch up before they vote.
                    cluster.run(for: 10_000)
                    return
                }
                world.apply(.remove(host.id), from: survivor.index)
            }
        }
        throw Violation(.membershipConverges, "the cluster does not come to rest with two new members")
    }

    // MARK: - The operator and the client

    private func acceptLoss(at contact: SimulatedHost) throws(Violation) {
        var salvage = Salvage(of: group, seed: generator.next())
        var step = salvage.firstStep
        while case .ask(let request, let member) = step {
            let host = world.hosts.first { $0.id == member } ?? contact
            if let program = request.groupRequest(within: .seconds(30)) {
                step = salvage.handle(send(program, to: host))
            } else if let node = host.node, let stored = checker.stored(group, at: host) {
                step = salvage.handle(stored.answer(request, in: node.view))
            } else {
                throw Violation(.wholeStateIsKept, "the lost host \(host.index) is still a replica")
            }
        }
        world.report("the salvage ends: \(step)")
        if case .install(let draft, _) = step { _ = try perform(.goBack, draft, at: contact) }
    }

    /// Writes some rows several times, so that the changes reach the leaves.
    private func write(_ rows: Range<Int>, at host: SimulatedHost) throws(Violation) {
        for _ in 0..<3 {
            var next = states[states.count - 1]
            for row in rows { next.values[row] = UInt32(generator.below(1 << 30)) }
            states.append(next)
            _ = try perform(.write, UInt64(states.count - 1), at: host)
            cluster.run(for: 500)
            if let violation = checker.check([group]) { throw violation }
        }
    }

    private func expectNothingKept(_ occasion: String) throws(Violation) {
        func keepers() -> [Int] {
            world.running.filter { world.hosts[$0].node.map { !KeptRecords.heads(in: $0.reader).isEmpty } ?? false }
        }
        guard cluster.run(for: 60_000, until: { keepers().isEmpty }) else {
            throw Violation(.wholeStateIsKept, "the hosts \(keepers()) keep an earlier state \(occasion)")
        }
    }

    private func perform(_ program: Program, _ number: UInt64, at host: SimulatedHost) throws(Violation) -> ByteBuffer {
        var bytes = ByteBuffer()
        bytes.writeMultipleIntegers(program.rawValue, number)
        switch send(GroupRequest(program: bytes, timeout: .seconds(30)), to: host) {
        case .success(let output):
            return output
        case .failure(let failure):
            throw Violation(
                failure.kind == .damaged ? .wholeStateIsKept : .goodput, "\(program) \(number) fails: \(failure.reason)"
            )
        }
    }

    private func send(_ request: GroupRequest, to host: SimulatedHost) -> SalvageRequest.Answer {
        let number = cluster.submit(request, for: group, to: host.index)
        cluster.run(for: 40_000, step: 2) { cluster.outcomes[number] != nil }
        return cluster.outcomes[number].map(SalvageRequest.answer(for:))
            ?? .failure(GroupFailure(.unavailable, "the request has no outcome"))
    }

    private func interpret(_ program: ByteBuffer, _ rows: GroupRows) throws(GroupFailure) -> ProgramEnd {
        if let end = try ScrubProgram.run(program, on: rows) { return end }
        if let end = try SalvageRequest.run(program, on: rows) { return end }
        var rest = program
        guard let tag: UInt8 = rest.readInteger(), let kind = Program(rawValue: tag),
            let number: UInt64 = rest.readInteger()
        else { preconditionFailure("\(program) is not a program of the drill") }
        switch kind {
        case .write:
            var model = states[Int(number) - 1]
            for (row, value) in states[Int(number)].values.enumerated() where value != model.values[row] {
                try model.set(row, to: value, in: rows)
            }
        case .identify:
            for index in states.indices.reversed() {
                if try states[index].matches(rows) { return ProgramEnd(ByteBuffer(integer: index)) }
            }
        case .goBack:
            try rows.goBack(toDraft: number)
        }
        return ProgramEnd(ByteBuffer())
    }
}
