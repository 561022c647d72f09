import Hashing
import Histories
import NodeRequests
import Ring
import RowGroups
import SimulatedNode
import StateMachines
import Storage

/// A group of constant size in a scripted cluster, with the sweeps that the upkeep of each node asks for.
final class OverwrittenGroup {
    static let rowCount: Int = 32
    private static let name: ByteBuffer = ByteBuffer(string: "overwritten")
    private static let head: ByteBuffer = GroupKeys.standard.head(of: name)

    /// How often the upkeep has asked for a full sweep or a scrub.
    private(set) var passCount: Int = 0
    private let cluster: ScriptedCluster
    private let valueBytes: Int
    /// By the index of the host. Never iterated.
    private var upkeeps: [Int: (life: UInt32, machine: GroupUpkeep)] = [:]
    private var writeCount: Int = 0

    /// Lets the nodes run the group. Call it before they start.
    init(in cluster: ScriptedCluster, valueBytes: Int = 64) {
        self.cluster = cluster
        self.valueBytes = valueBytes
        var limits = GroupLimits()
        limits.headBytes = valueBytes
        limits.pageBytes = 4 * valueBytes
        limits.largeBytes = 16 * max(valueBytes, 4096)
        limits.leaseTicks = 40
        // A program is the new value of the row with its first byte. An empty one removes all rows, and one of a
        // single byte does nothing.
        let interpreter: GroupInterpreter = { program, rows throws(GroupFailure) in
            if program.readableBytes == 1 { return ProgramEnd(program) }
            if let key = program.getSlice(at: program.readerIndex, length: 1) {
                try rows.set(key, to: program)
            } else {
                try rows.remove(KeyRange(start: ByteBuffer(integer: UInt8.min), end: ByteBuffer(integer: UInt8.max)))
            }
            return ProgramEnd(ByteBuffer())
        }
        cluster.world.groups = HostedGroups.Configuration(keys: .standard, limits: limits) { _ in interpreter }
    }

    /// The owners, the preferred runner first.
    var owners: [SimulatedHost] {
        guard let ring = cluster.world.mergedRing else { return [] }
        return ring.ownerIDs(of: ring.partition(of: ring.tokenSpace.token(of: Self.head))).compactMap { id in
            cluster.world.hosts.first { $0.id == id }
        }
    }

    /// Overwrites rows, five a second.
    func write(_ count: Int, at host: SimulatedHost) throws(Violation) {
        for _ in 0..<count {
            writeCount += 1
            var program = ByteBuffer(integer: UInt8(writeCount * 13 % Self.rowCount))
            program.writeRepeatingByte(UInt8(writeCount % 251), count: valueBytes)
            try complete(program, at: host)
        }
    }

    func clear(at host: SimulatedHost) throws(Violation) { try complete(ByteBuffer(), at: host) }

    /// Lets the runner read the head, as a visit of the upkeep does.
    func visit(at host: SimulatedHost) throws(Violation) { try complete(ByteBuffer(integer: UInt8.min), at: host) }

    /// Returns the size of all that a host stores.
    func storedBytes(at host: SimulatedHost) -> Int { host.node?.reader.usage(of: 0...UInt64.max).bytes ?? 0 }

    func pause(seconds: Int) {
        for _ in 0..<seconds { pass(milliseconds: 1000) }
    }

    /// Returns how many objects a host should have for its copy of the head, which is one of them.
    func liveCount(at host: SimulatedHost) throws(Violation) -> Int {
        guard let head = value(of: Self.head, at: host) else { return 0 }
        let census = try? GroupCensus(head: head) { value(of: GroupKeys.standard.page($0, of: Self.name), at: host) }
        guard let pages = census?.present, census?.missing == [] else {
            throw Violation(.headsHaveTheirPages, "host \(host.index) lacks the pages \(census?.missing ?? [])")
        }
        return pages.count + 1
    }

    private func value(of key: ByteBuffer, at host: SimulatedHost) -> ByteBuffer? {
        let token = cluster.world.ring.tokenSpace.token(of: key).value
        return (try? host.node?.reader.intact(token: token, key: key)).flatMap(GroupKeys.value)
    }

    /// Repeats a program until it succeeds, because a request can fail while a fault is new.
    private func complete(_ program: ByteBuffer, at host: SimulatedHost) throws(Violation) {
        var outcome: GroupOutcome?
        for _ in 0..<20 {
            outcome = cluster.ask(GroupRequest(program: program), on: Self.name, of: host)
            if case .done? = outcome { return pass(milliseconds: 200) }
            pause(seconds: 1)
        }
        throw Violation(
            outcome?.failure?.kind == .damaged ? .headsHaveTheirPages : .goodput,
            "write \(writeCount) at host \(host.index) keeps failing: \(outcome?.failure?.reason ?? "no outcome")")
    }

    private func pass(milliseconds: Int64) {
        cluster.run(for: milliseconds)
        for host in cluster.world.hosts { tend(at: host) }
    }

    private func tend(at host: SimulatedHost) {
        guard let node = host.node, let groups = node.groups else { return }
        let now = cluster.world.instant
        let running = upkeeps[host.index].flatMap { $0.life == host.life ? $0.machine : nil }
        var upkeep = running ?? GroupUpkeep(of: [Self.name], at: now)
        var effects = Effects<UpkeepEffect>()
        upkeep.receive(.placed(node.view.placements(of: [Self.name])), at: now, into: &effects)
        upkeep.expire(at: now, into: &effects)
        while !effects.isEmpty {
            for effect in effects.takeAll() {
                switch effect {
                case .inspect(let group):
                    upkeep.receive(.inspected(groups.inspect(group), group: group), at: now, into: &effects)
                case .visit(let group): upkeep.receive(.visited(.success(nil), group: group), at: now, into: &effects)
                case .sweep(let group):
                    passCount += 1
                    cluster.send(.sweepIsDue(group: group), to: host)
                case .scrub: passCount += 1
                case .report: break
                }
            }
        }
        upkeeps[host.index] = (host.life, upkeep)
    }
}
