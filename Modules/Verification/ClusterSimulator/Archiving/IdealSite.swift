import Causality
import ClusterArchive
import GroupSnapshots
import Histories
import IdealComponents
import KeyQueries
import NodeRequests
import Ring
import RowGroups
import StateMachines
import VirtualTime

/// Two nodes with ideal groups and ideal plain keys, whose faults an ``ArchiveDrill`` arranges.
final class IdealSite: TableCluster, ArchiveSite {
    /// A request for a group, on its way.
    struct Step {
        let request: GroupRequest
        let group: ByteBuffer
        let run: () -> GroupOutcome
        let answer: (GroupOutcome) -> Void

        /// The number of its kind, if it is a `SnapshotProgram`.
        private var kind: UInt8? {
            SnapshotProgram.matches(request.program) ? request.program.readableBytesView.dropFirst().first : nil
        }
        var isOfSnapshot: Bool { kind != nil }
        var takesPin: Bool { kind == 1 }
        var readsPin: Bool { kind ?? 0 >= 3 }

        func pass() { answer(run()) }
        func refuse() { answer(.notApplied(GroupFailure(.unavailable, "a fault"))) }
    }

    let tableNodes: [Int] = [0, 1]
    let isJudged: Bool = true
    let keys: IdealKeys = IdealKeys()
    private(set) lazy var tables: TableClients = TableClients(
        in: self, longestPause: 4 * FaultInjector.second, seed: generator.next())
    private(set) var now: Int64 = 0
    private(set) var story: [String] = []
    var generator: SeededGenerator
    var lives: [UInt32] = [0, 0]
    /// The node that runs all groups.
    var runner: Int = 0
    var condition: ClusterCondition = ClusterCondition(role: .ordinary)
    /// The milliseconds by which the archivers' clocks are ahead.
    var clockError: UInt64 = 0
    /// The further nanoseconds that a query for plain keys takes.
    var queryDelay: Int64 = 0
    var groups: [ByteBuffer: IdealGroup] = [:]
    /// Gets each request when it arrives.
    var intercept: (Step) -> Void = { $0.pass() }
    private var schedule: Schedule<Int64, () -> Void> = Schedule()
    private var cells: [CellHistory] = (0..<16).map { _ in CellHistory() }

    init(seed: UInt64) {
        generator = SeededGenerator(seed: seed)
    }

    func run(for duration: Int64, until isReached: () -> Bool) {
        let end = now + duration
        while now < end, !isReached() {
            let look = min(now + FaultInjector.second / 4, end)
            while let next = schedule.popFirst(until: look) {
                now = next.time
                next.event()
            }
            now = look
        }
    }

    /// Drops all that is under way, which refers to the site.
    func close() { schedule = Schedule() }

    /// Writes or deletes some plain keys, sometimes more than a page of the feed has.
    func writeKeys() {
        for key in cells.indices.shuffled(using: &generator).prefix(generator.chance(1, in: 8) ? 8 : 1) {
            let value = generator.chance(1, in: 3) ? nil : Int(now)
            keys.set("\(key)", to: value.map(String.init))
            cells[key].append(value, by: CellHistory.Write(began: now, ended: now))
        }
    }

    /// Ends all snapshot pins, as their leases would.
    func dropPins() {
        for name in groups.keys {
            _ = try? groups[name]?.run(seed: 0) { rows throws(GroupFailure) in
                for pin in rows.snapshotPins { try rows.release(pin.id) }
                return ProgramEnd(ByteBuffer())
            }
        }
    }

    private func delay() -> Int64 { generator.logUniform(50_000...2_000_000) }

    // MARK: - Groups

    func life(of node: Int) -> UInt32 { lives[node] }

    func after(_ nanoseconds: Int64, _ step: @escaping () -> Void) { schedule.insert(step, at: now + nanoseconds) }

    func perform(
        _ request: GroupRequest, on group: ByteBuffer, at node: Int, then next: @escaping (GroupOutcome) -> Void
    ) {
        var pause: Int64 = 0
        let step = Step(request: request, group: group) { [self, nodes = tables.nodes] in
            do throws(GroupFailure) {
                let end = try groups[group, default: IdealGroup()].run(seed: generator.next()) {
                    rows throws(GroupFailure) in try nodes.interpret(request.program, on: rows, of: group)
                }
                if !end.awaited.isEmpty { pause = request.patience.nanoseconds }
                return .done(end.output)
            } catch {
                return .notApplied(error)
            }
        } answer: { [self] outcome in
            after(pause + delay()) { next(outcome) }
        }
        after(delay()) { self.intercept(step) }
    }

    func placements(of groups: [ByteBuffer], at node: Int) -> [ByteBuffer: [UInt64]] {
        node == runner ? Dictionary(uniqueKeysWithValues: groups.map { ($0, []) }) : [:]
    }

    func inspect(_ group: ByteBuffer, at node: Int) -> GroupInspection {
        GroupInspection(hasHead: groups[group] != nil)
    }

    /// Does nothing, because an ideal group has no garbage.
    func sweep(_ group: ByteBuffer, at node: Int) {}

    // MARK: - The archive

    func role(of node: Int) -> Archiver.Role { node == runner ? .active : .passive }
    func view(at node: Int) -> ClusterView? { nil }
    func condition(at node: Int) -> ClusterCondition { condition }
    func time(at node: Int) -> CommonTime { CommonTime(tables.nodes.wall + clockError) }
    func pause(of node: Int) -> Int64 { 0 }
    func report(_ what: String) { story.append("\(Instant(nanoseconds: now)) \(what)") }

    func perform(_ query: KeyQuery, at node: Int, then next: @escaping (QueryAnswer) -> Void) {
        after(queryDelay + 10 * delay()) { next(self.keys.answer(query)) }
    }

    func judge(_ found: [ByteBuffer: Object], madeIn span: TimeSpan) throws(Violation) {
        for (key, cell) in cells.enumerated() {
            var value: Int?
            if case .value(let bytes, _) = found[ByteBuffer(string: "\(key)")]?.siblings.first?.content {
                value = Int(String(buffer: bytes))
            }
            guard cell.narrow([span], toValue: value).isEmpty else { continue }
            let text = value.map { "the value of \(Instant(nanoseconds: Int64($0)))" } ?? "no value"
            throw Violation(.pointsHaveTheKeys, "has \(text) for the plain key \(key)")
        }
    }
}
