import Histories
import RowGroups
import StateMachines
import VirtualTime

/// The groups of four nodes on an ideal store, under harsher delays than a cluster can cause.
///
/// Any call can stall for seconds, or fail and take effect much later. Nodes disagree about the runner, lose their
/// connections and are killed, several at once. Each head has to have all of its pages at every moment.
final class GroupDrill: GroupCluster {
    private typealias Step = () throws(Violation) -> Void

    private struct Stored {
        var head: ByteBuffer?
        var pages: [PageName: ByteBuffer] = [:]
        /// Every page that was ever written, in that order.
        var names: [PageName] = []
        /// The pages that the head names.
        var needed: Set<PageName> = []
    }

    private struct Node {
        var plane: GroupPlane
        var life: UInt32 = 0
        var timer: Int64 = .max
    }

    private(set) var now: Int64 = 0
    let groupNodes: [Int] = [0, 1, 2, 3]
    private let clients: GroupClients
    private var generator: SeededGenerator
    private var schedule: Schedule<Int64, Step> = Schedule()
    private var nodes: [Node] = []
    private var store: [ByteBuffer: Stored] = [:]
    /// When the last message for each pair of nodes arrives.
    private var arrivals: [Int: Int64] = [:]
    /// One step in this many has a fault; none if it is 0.
    private var rarity: UInt64
    private var areDeletesFailing: Bool = false
    private var areListingsEmpty: Bool = false
    private var isDiskFull: Bool = false
    /// The nodes that reach neither another node nor the store.
    private var cutOff: [Int] = []
    /// No batch ends before this time.
    private var busyUntil: Int64 = 0

    init(seed: UInt64) {
        clients = GroupClients(seed: seed)
        generator = SeededGenerator(seed: seed)
        rarity = 16 << generator.below(5)
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        defer { schedule = Schedule() }
        nodes = groupNodes.map { Node(plane: makePlane(of: $0)) }
        for node in groupNodes { prefer(0, at: node) }
        let audit: GroupAudit<GroupDrill> = GroupAudit(clients: clients, cluster: self, run: run(for:until:))
        do throws(Violation) {
            clients.start(in: self)
            while now < 60 * FaultInjector.second {
                try run(for: generator.logUniform(1_000_000...5_000_000_000)) { false }
                injectFault()
            }
            rarity = 0
            for node in groupNodes { prefer(node == 3 ? 3 : 0, at: node) }
            try audit.stopClients()
            try audit.checkWaiters(at: [3], givingAt: 1)
            prefer(0, at: 3)
            try audit.checkWaiters(at: [2, 0, 1], givingAt: 1)
            try audit.checkWaiters(at: 3, givingAt: 1, through: runOutage)
            busyUntil = now + 20 * FaultInjector.second
            try audit.checkRequests(behindProgramOf: busyUntil - now)
            if generator.chance(1, in: 2) { try outliveHead(audit) }
            try audit.checkPages { (store[$0]?.head, store[$0]?.pages ?? [:]) }
            try audit.checkHolds(at: 1)
            try endPinsWithoutSweeps(audit)
            try audit.complete(.snapshot(.pin(.archive(term: 1), hold: nil)), for: 0, at: 1)
            if generator.chance(1, in: 2) { restart(0) }
            try audit.checkPages { (store[$0]?.head, store[$0]?.pages ?? [:]) }
            return nil
        } catch {
            var violation: Violation = error
            violation.story = clients.story
            return violation
        }
    }

    func life(of node: Int) -> UInt32 { nodes[node].life }

    func send(_ event: GroupEvent, to node: Int) { deliver(event, to: node, after: 0) }

    func scheduleGroupTurn(of client: Int, after nanoseconds: Int64) {
        after(nanoseconds) { self.clients.takeTurn(of: client, in: self) }
    }

    private func run(for duration: Int64, until isReached: () -> Bool) throws(Violation) {
        let end: Int64 = now + duration
        while let next = schedule.popFirst(until: end) {
            now = next.time
            try next.event()
            if isReached() { return }
        }
        now = end
    }

    private func after(_ nanoseconds: Int64, _ step: @escaping Step) { schedule.insert(step, at: now + nanoseconds) }

    // MARK: - Faults

    private func isFaulty() -> Bool { rarity > 0 && generator.chance(1, in: rarity) }

    private func delay() -> Int64 { generator.logUniform(isFaulty() ? 10_000_000...6_000_000_000 : 50_000...5_000_000) }

    private func injectFault() {
        let (kind, other): (UInt64, Int) = (generator.below(8), Int(generator.below(4)))
        for node in groupNodes where generator.chance(1, in: 3) {
            switch kind {
            case 0: restart(node)
            case 1, 2:
                // What is on its way in the old connection may arrive after what the new one brings.
                arrivals[World.pair(node, other)] = nil
                if node != other { send(.lost(Self.id(other)), to: node) }
            case 3, 4: send(.sweepIsDue(group: GroupClients.names[other % 2]), to: node)
            default: prefer(kind == 5 ? other : 0, at: node)
            }
        }
    }

    /// Cuts off the last node, or each one, for longer than a lease. The runner may be restarted meanwhile.
    private func runOutage() throws(Violation) {
        cutOff = generator.chance(1, in: 2) ? [3] : groupNodes
        if generator.chance(1, in: 3) { restart(0) }
        for node in groupNodes { send(.reachChanged(isMemberMissing: true), to: node) }
        try run(for: 30 * FaultInjector.second) { false }
        cutOff = []
        for node in groupNodes {
            for peer in groupNodes where peer != node { send(.lost(Self.id(peer)), to: node) }
        }
        // The leases here are shorter than the time for which a sender avoids a runner.
        try run(for: 5 * FaultInjector.second) { false }
        for node in groupNodes { send(.reachChanged(isMemberMissing: false), to: node) }
    }

    /// Lets the pages of a group stay until its head was deleted and made again.
    private func outliveHead(_ audit: GroupAudit<GroupDrill>) throws(Violation) {
        for _ in 0..<20 { try audit.complete(.change(seed: generator.next()), for: 1, at: 1) }
        areDeletesFailing = true
        try audit.complete(.wipe, for: 1, at: 1)
        try audit.awaitSweeps()
        try audit.complete(.give, for: 1, at: 1)
        areDeletesFailing = false
    }

    /// Lets an archiver pin a busy group, which is then wiped to make room. Full sweeps find nothing meanwhile.
    private func endPinsWithoutSweeps(_ audit: GroupAudit<GroupDrill>) throws(Violation) {
        var stored: Stored { store[GroupClients.names[0], default: Stored()] }
        areListingsEmpty = true
        for _ in 0..<8 {
            for _ in 0..<3 { _ = clients.send(.change(seed: generator.next()), for: 0, to: 1, in: self) }
            try audit.complete(.snapshot(.pin(.archive(term: 1), hold: nil)), for: 0, at: 1)
            try run(for: FaultInjector.second) { false }
        }
        try run(for: FaultInjector.second) { stored.pages.count == stored.needed.count }
        guard stored.pages.count == stored.needed.count else {
            throw Violation(.groupsLeaveNothing, "ended pins leave \(stored.pages.count - stored.needed.count) pages")
        }
        isDiskFull = true
        try audit.complete(.clear, for: 0, at: 1)
        try run(for: Int64(clients.limits.sweepTicks + 8) * clients.limits.tick.nanoseconds) { stored.pages.isEmpty }
        guard stored.pages.isEmpty else {
            throw Violation(.pinsYieldToClients, "an empty group keeps \(stored.pages.count) pages on a full disk")
        }
        isDiskFull = false
        areListingsEmpty = false
        try audit.awaitSweeps()
    }

    // MARK: - Nodes

    private static func id(_ node: Int) -> NodeID { NodeID(high: 1, low: UInt64(node)) }

    private func makePlane(of node: Int) -> GroupPlane {
        GroupPlane(own: Self.id(node), limits: clients.limits, seed: generator.next())
    }

    private func restart(_ node: Int) {
        nodes[node] = Node(plane: makePlane(of: node), life: nodes[node].life + 1)
        prefer(0, at: node)
        for peer in groupNodes where peer != node { deliver(.lost(Self.id(node)), to: peer, after: delay()) }
    }

    private func prefer(_ runner: Int, at node: Int) {
        send(.placementChanged { _ in (0..<3).map { Self.id((runner + $0) % 4) } }, to: node)
    }

    /// Passes an event to the current process of a node, or with `nil` the time.
    private func deliver(_ event: GroupEvent?, to node: Int, after nanoseconds: Int64) {
        after(nanoseconds) { [self, life = nodes[node].life] () throws(Violation) in
            guard nodes[node].life == life, event != nil || nodes[node].timer == now else { return }
            var effects: Effects<GroupEffect> = Effects()
            if let event {
                nodes[node].plane.receive(event, at: Instant(nanoseconds: now), into: &effects)
            } else {
                nodes[node].timer = .max
                nodes[node].plane.expire(at: Instant(nanoseconds: now), into: &effects)
            }
            if let deadline = nodes[node].plane.nextDeadline?.nanoseconds, deadline < nodes[node].timer {
                nodes[node].timer = max(deadline, now)
                deliver(nil, to: node, after: nodes[node].timer - now)
            }
            for effect in effects.takeAll() { try carryOut(effect, of: node) }
        }
    }

    private func carryOut(_ effect: GroupEffect, of node: Int) throws(Violation) {
        let life: UInt32 = nodes[node].life
        func report(_ event: GroupEvent) {
            if nodes[node].life == life { deliver(event, to: node, after: delay()) }
        }
        func transmit(_ event: GroupEvent, to peer: NodeID) {
            guard !cutOff.contains(node), !cutOff.contains(Int(peer.low)) else { return }
            let pair: Int = World.pair(node, Int(peer.low))
            let arrival: Int64 = max(now + delay(), (arrivals[pair] ?? 0) + 1)
            arrivals[pair] = arrival
            deliver(event, to: Int(peer.low), after: arrival - now)
        }
        switch effect {
        case .reply(let outcome, let client):
            try clients.receive(outcome, of: Int(client))
        case .ask(let question, let peer):
            transmit(.asked(question, by: GroupCaller(node: Self.id(node))), to: peer)
        case .answer(let answer, let caller):
            transmit(.answered(answer, by: Self.id(node)), to: caller.node)
        case .run(let batch):
            after(max(delay(), busyUntil - now)) { [self] in
                let load: (PageName) -> ByteBuffer? = { self.isFaulty() ? nil : self.store[batch.group]?.pages[$0] }
                report(.ran(batch.perform(interpreter: clients.oracle.interpret, load: load)))
            }
        case .store(_, _, let number, _) where cutOff.contains(node):
            report(.stored(.failed(GroupFailure(.unavailable, "no majority"), isCertain: true), call: number))
        case .store(.deletePage, _, let number, _) where areDeletesFailing:
            report(.stored(.failed(GroupFailure(.unavailable, "a fault"), isCertain: true), call: number))
        case .store(.listPages, _, let number, _) where areListingsEmpty:
            report(.stored(.listed([], next: nil), call: number))
        case .store(.writePage, _, let number, reserve: nil)
        where isDiskFull || isFaulty() && generator.chance(1, in: 8):
            report(.stored(.failed(GroupFailure(.full, "a full disk"), isCertain: true), call: number))
        case .store(let call, let group, let number, _) where isFaulty():
            let isApplied: Bool = generator.chance(1, in: 2)
            let isCertain: Bool = !isApplied && generator.chance(1, in: 2)
            report(.stored(.failed(GroupFailure(.unavailable, "a fault"), isCertain: isCertain), call: number))
            guard isApplied else { return }
            after(generator.logUniform(10_000...10_000_000_000)) { () throws(Violation) in
                _ = try Self.perform(call, on: &self.store[group, default: Stored()])
            }
        case .store(let call, let group, let number, _):
            after(delay()) { () throws(Violation) in
                report(.stored(try Self.perform(call, on: &self.store[group, default: Stored()]), call: number))
            }
        }
    }

    // MARK: - The store

    private static func perform(_ call: StoreCall, on stored: inout Stored) throws(Violation) -> StoreResult {
        switch call {
        case .readHead:
            return .read(stored.head)
        case .readPage(let name, _):
            return .read(stored.pages[name])
        case .listPages(let cursor):
            let part: Range<Int> = Int(cursor)..<min(Int(cursor) + 500, stored.names.count)
            let next: UInt64? = part.upperBound < stored.names.count ? UInt64(part.upperBound) : nil
            return .listed(stored.names[part].filter { stored.pages[$0] != nil }, next: next)
        case .swapHead(let old, let new):
            guard stored.head == old else { return .outdated }
            guard let census = try? GroupCensus(head: new, load: { stored.pages[$0] }), census.missing.isEmpty else {
                throw Violation(.headsHaveTheirPages, "a new head names a page that is not stored")
            }
            (stored.head, stored.needed) = (new, census.present)
        case .buryHead:
            throw Violation(.headsHaveTheirPages, "a head is buried although it is not lost")
        case .writePage(let name, let bytes):
            guard !stored.needed.contains(name) else { throw Violation(.headsHaveTheirPages, "\(name) is overwritten") }
            stored.names.append(name)
            stored.pages[name] = bytes
        case .deletePage(let name):
            guard !stored.needed.contains(name) else {
                throw Violation(.headsHaveTheirPages, "\(name) is deleted in use")
            }
            stored.pages[name] = nil
        }
        return .written
    }
}
