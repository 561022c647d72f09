import Histories
import RowGroups
import StateMachines
import VirtualTime

/// The tables of four nodes on ideal groups, under harsher delays than a cluster can cause.
///
/// Any step can stall for seconds, fail, or end as unknown and take effect much later. Nodes are killed, several at
/// once, with their steps on the way.
final class TableDrill: TableCluster {
    private(set) var now: Int64 = 0
    let tableNodes: [Int] = [0, 1, 2, 3]
    private lazy var clients: TableClients = TableClients(in: self, longestPause: 300_000_000, seed: generator.next())
    private var generator: SeededGenerator
    private var schedule: Schedule<Int64, () -> Void> = Schedule()
    private var lives: [UInt32] = [0, 0, 0, 0]
    private var groups: [ByteBuffer: IdealGroup] = [:]
    /// One step in this many has a fault; none if it is 0.
    private var rarity: UInt64

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
        rarity = 8 << generator.below(5)
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        defer { schedule = Schedule() }
        clients.start()
        while now < 60 * FaultInjector.second {
            run(for: generator.logUniform(100_000_000...20_000_000_000)) { false }
            for node in tableNodes where generator.chance(1, in: 3) { lives[node] += 1 }
        }
        rarity = 0
        let audit: TableAudit = TableAudit(clients: clients, run: run(for:until:))
        do {
            try audit.stopClients()
            try audit.check()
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

    /// Runs a program, and again now and then while it waits.
    private func run(
        _ program: ByteBuffer, on group: ByteBuffer, until time: Int64, then next: @escaping (GroupOutcome) -> Void
    ) {
        let nodes: TableNodes = clients.nodes
        do {
            let end: ProgramEnd = try groups[group, default: IdealGroup()].run(seed: generator.next()) {
                rows throws(GroupFailure) in
                try nodes.interpret(program, rows)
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
