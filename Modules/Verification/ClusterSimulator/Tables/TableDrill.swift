import Histories
import RowGroups
import StateMachines
import TableEngine
import VirtualTime

/// The tables and databases of four nodes on ideal groups, under harsher delays than a cluster can cause.
///
/// Any step can stall for seconds, fail, or end as unknown and take effect much later. Nodes are killed, several at
/// once, with their steps on the way, and they disagree about the runners. In the end, one group is down for long.
final class TableDrill: TableCluster {
    private(set) var now: Int64 = 0
    let tableNodes: [Int] = [0, 1, 2, 3]
    private lazy var users: GroupUsers = GroupUsers(
        in: self, longestPause: 300_000_000, hasStreams: hasStreams, seed: generator.next())
    private let hasStreams: Bool
    private var generator: SeededGenerator
    private var schedule: Schedule<Int64, () -> Void> = Schedule()
    private var lives: [UInt32] = [0, 0, 0, 0]
    private var groups: [ByteBuffer: IdealGroup] = [:]
    private var downGroup: ByteBuffer?
    /// One step in this many has a fault; none if it is 0.
    private var rarity: UInt64

    init(hasStreams: Bool = false, seed: UInt64) {
        self.hasStreams = hasStreams
        generator = SeededGenerator(seed: seed)
        rarity = 8 << generator.below(5)
    }

    /// Returns the first rule that is broken, if any. A brief run has a fifth of the faults, and no outage.
    func run(isBrief: Bool = false) -> Violation? {
        defer { schedule = Schedule() }
        users.start()
        let length = (isBrief ? 12 : 60) * FaultInjector.second
        while now < length {
            run(for: generator.logUniform(100_000_000...length / 3)) { false }
            for node in tableNodes where generator.chance(1, in: 3) { lives[node] += 1 }
        }
        rarity = 0
        do {
            try users.awaitOutcomes(running: run(for:until:))
            try users.audit(running: run(for:until:))
            if !isBrief { try checkReports() }
            return nil
        } catch {
            return error
        }
    }

    func life(of node: Int) -> UInt32 { lives[node] }

    func after(_ nanoseconds: Int64, _ step: @escaping () -> Void) { schedule.insert(step, at: now + nanoseconds) }

    func perform(
        _ request: GroupRequest, on group: ByteBuffer, at node: Int, then next: @escaping (GroupOutcome) -> Void
    ) {
        if group == downGroup { return after(delay()) { next(.notApplied(GroupFailure(.unavailable, "an outage"))) } }
        guard isFaulty() else {
            return after(delay()) {
                self.run(request.program, on: group, until: self.now + request.patience.nanoseconds, then: next)
            }
        }
        let (kind, fault): (UInt64, GroupFailure) = (generator.below(4), GroupFailure(.unavailable, "a fault"))
        let refusal = generator.chance(1, in: 2) ? fault : GroupFailure(.tooLarge, "a fault")
        after(delay()) { next(kind == 0 ? .notApplied(refusal) : .unknown(fault)) }
        guard kind > 1 else { return }
        after(generator.logUniform(10_000...10_000_000_000)) { self.run(request.program, on: group, until: 0) { _ in } }
    }

    func placements(of groups: [ByteBuffer], at node: Int) -> [ByteBuffer: [UInt64]] {
        let shift = Int(lives.reduce(0, +))
        let own = groups.indices.filter { (($0 + shift) % tableNodes.count == node) != isFaulty() }
        return Dictionary(uniqueKeysWithValues: own.map { (groups[$0], []) })
    }

    func inspect(_ group: ByteBuffer, at node: Int) -> GroupInspection {
        GroupInspection(hasHead: groups[group] != nil)
    }

    /// Does nothing, because an ideal group has no garbage.
    func sweep(_ group: ByteBuffer, at node: Int) {}

    private func checkReports() throws(Violation) {
        // A group of logs is not visited until a stream has used it.
        let unused = StreamClients.logs.map(\.name).filter { groups[$0] == nil }
        downGroup = users.upkeep.groups.filter { !unused.contains($0) }.randomElement(using: &generator)
        run(for: 75 * FaultInjector.second) { false }
        guard users.upkeep.troubles.contains(where: { $0.group == downGroup }) else {
            throw Violation(.troubleIsReported, "no node reports that its visits of a group have failed for 75 s")
        }
        downGroup = nil
        run(for: 10 * FaultInjector.second) { false }
        try users.checkForTrouble()
    }

    /// Runs a program, and again now and then while it waits.
    private func run(
        _ program: ByteBuffer, on group: ByteBuffer, until time: Int64, then next: @escaping (GroupOutcome) -> Void
    ) {
        let nodes: TableNodes = users.tables.nodes
        let storage = users.isCramped ? users.limits : nil
        do {
            let end: ProgramEnd = try groups[group, default: IdealGroup(storingWithin: storage)].run(
                seed: generator.next()
            ) {
                rows throws(GroupFailure) in
                try nodes.interpret(program, on: rows, of: group)
            }
            if end.awaited.isEmpty || now >= time { return after(delay()) { next(.done(end.output)) } }
            after(generator.logUniform(2_000_000...200_000_000)) {
                self.run(program, on: group, until: time, then: next)
            }
        } catch {
            after(delay()) { next(.notApplied(error)) }
        }
    }

    private func run(for duration: Int64, until isReached: () -> Bool) {
        let end: Int64 = now + duration
        while !isReached() {
            guard let next = schedule.popFirst(until: end) else { return now = end }
            now = next.time
            next.event()
        }
    }

    private func isFaulty() -> Bool { rarity > 0 && generator.chance(1, in: rarity) }

    private func delay() -> Int64 {
        guard !isFaulty() else { return generator.logUniform(10_000_000...5_000_000_000) }
        return generator.logUniform(
            rarity > 0 && generator.chance(1, in: 8) ? 5_000_000...100_000_000 : 50_000...3_000_000)
    }
}
