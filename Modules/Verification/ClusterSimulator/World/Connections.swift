import Gossip
import NodeRequests
import RPCFraming
import Ring
import SimulatedNode
import StateMachines
import VirtualTime

/// Connections, and the requests and responses that they carry.
final class Connections {
    /// The number of connections from one host to another: one for each request shard, and the *control lane*, which is
    /// the last and carries everything about members and whole partitions.
    let laneCount: Int
    /// The links by requesting host, responding host and lane.
    var links: [Link]
    private var opened: [Connection] = []
    private unowned let world: World
    private var network: Network { world.network }

    init(in world: World) {
        self.world = world
        laneCount = world.options.shards + 1
        links = Array(repeating: Link(), count: world.pairCount * laneCount)
    }

    /// Returns the link of a directed pair of hosts in a lane.
    func link(_ pair: Int, lane: Int) -> Int { pair * laneCount + lane }

    /// Returns the links of a directed pair of hosts in all lanes.
    func links(of pair: Int) -> Range<Int> { pair * laneCount..<(pair + 1) * laneCount }

    /// Returns the host that has opened a connection.
    func asker(over number: Int) -> SimulatedHost? {
        opened[number].link < 0 ? nil : world.hosts[ends(of: Int(opened[number].link)).requester]
    }

    /// Returns the requesting and the responding host of a link, and its lane.
    func ends(of link: Int) -> (requester: Int, responder: Int, lane: Int) {
        let pair = link / laneCount
        return (pair / World.pairStride, pair % World.pairStride, link % laneCount)
    }

    /// How long a connection can be silent before its ends close it: three intervals of two seconds, as in production.
    static let keepaliveTime: Int64 = 6_000_000_000
    private static let backoffBase: Int64 = 50_000_000
    private static let backoffLimit: Int64 = 5_000_000_000

    func ask(_ frame: Frame, of node: NodeID, lane: Int, from host: SimulatedHost) {
        guard let (to, isFound) = locate(node, for: host), to != host.index else {
            reportNotSent(frame, node, lane, host)
            return
        }
        let pair = World.pair(host.index, to)
        guard world.hosts[to].id == node else {
            // Another node answers at that address, and says so in the handshake.
            reportNotSent(frame, node, lane, host)
            world.insert(
                .host(.node(.lost(node, lane: lane)), host: Int32(host.index), life: host.life),
                at: world.now + 2 * network.packetDelay())
            return
        }
        let link = link(pair, lane: lane)
        if links[link].state == .idle {
            open(link)
            if world.hosts[to].node == nil || !isFound {
                breakLink(link, noticedAfter: 2 * network.packetDelay())
            } else if network.isBlocked(pair) {
                world.after(Self.keepaliveTime / 2, .notice(link: Int32(link), version: links[link].version))
            }
        }
        switch links[link].state {
        case .closed:
            reportNotSent(frame, node, lane, host)
        case .dead:
            // The frame is lost silently.
            break
        case .idle, .open:
            transmit(.asked(frame, by: host.id, connection: links[link].connection), link: link, isAnswer: false)
        }
    }

    /// Returns the host that has an identity, and whether the requesting node knows an address that leads there.
    /// (Another node at such an address says in the handshake who it is.)
    private func locate(_ node: NodeID, for host: SimulatedHost) -> (index: Int, isFound: Bool)? {
        guard let home = world.directory.hostOfNode[node] else { return nil }
        var stopped: Int?
        for address in host.node?.view.addresses(of: node) ?? [] {
            guard let there = world.directory.hostOfPort[address.port], world.hosts[there].id == node else { continue }
            // While a clone is running, two hosts have the identity.
            if world.hosts[there].node != nil { return (there, true) }
            stopped = stopped ?? there
        }
        return stopped.map { ($0, true) } ?? (home, false)
    }

    private func reportNotSent(_ frame: Frame, _ node: NodeID, _ lane: Int, _ host: SimulatedHost) {
        world.after(
            0,
            .host(.node(.notSent(frame, to: node, lane: lane)), host: Int32(host.index), life: host.life))
    }

    func pushPull(_ frame: Frame, from host: SimulatedHost, to address: GossipAddress) {
        guard let index = world.directory.hostOfPort[address.port], index != host.index, world.hosts[index].node != nil
        else { return }
        let pair = World.pair(host.index, index)
        guard !network.isBlocked(pair) else { return }
        let connection = UInt32(opened.count)
        opened.append(
            Connection(link: Int32(link(pair, lane: 0)), version: 0, lane: nil, life: host.life))
        let event = NodeEvent.asked(frame, by: host.id, connection: connection)
        world.insert(
            .host(.node(event), host: Int32(index), life: world.hosts[index].life),
            at: max(world.now, network.cloggedUntil[pair]) + network.packetDelay())
    }

    /// Delivers a request from outside the cluster, whose response goes nowhere. It may name another sender.
    func inject(_ frame: Frame, into host: SimulatedHost, as sender: NodeID? = nil) {
        opened.append(Connection(link: -1, version: 0, lane: nil, life: host.life))
        world.deliver(
            .node(.asked(frame, by: sender ?? host.id, connection: UInt32(opened.count - 1))), to: host,
            life: host.life)
    }

    /// Returns the host that has opened a connection.
    func requester(over number: Int) -> Int { ends(of: Int(opened[number].link)).requester }

    func answer(_ frame: Frame, over number: Int, from host: SimulatedHost) {
        let connection = opened[number]
        guard connection.link >= 0 else { return }
        let link = Int(connection.link)
        let requester = ends(of: link).requester
        guard world.hosts[requester].life == connection.life else { return }
        guard let lane = connection.lane else {
            let back = World.pair(host.index, requester)
            guard network.blocked[back] == 0 else { return }
            world.insert(
                .host(.node(.pushPullAnswered(frame)), host: Int32(requester), life: connection.life),
                at: max(world.now, network.cloggedUntil[back]) + network.packetDelay())
            return
        }
        guard links[link].version == connection.version, links[link].state == .open else { return }
        transmit(.answered(frame, by: host.id, lane: lane), link: link, isAnswer: true)
    }

    /// Sends the last frames of a node that stops.
    func sayFarewell(at host: SimulatedHost) {
        for other in world.running where other != host.index {
            for link in links(of: World.pair(other, host.index)) where links[link].state == .open {
                guard let frame = host.node?.farewell(over: links[link].connection, at: world.instant) else { continue }
                answer(frame, over: Int(links[link].connection), from: host)
            }
        }
    }

    // MARK: - The states of a link

    /// Opens the connections that no request has needed yet, between all nodes that can reach each other.
    func openAll() {
        for from in world.running {
            for to in world.running where to != from && !network.isBlocked(World.pair(from, to)) {
                for link in links(of: World.pair(from, to)) where links[link].state == .idle { open(link) }
            }
        }
    }

    private func open(_ link: Int) {
        let (requester, responder, lane) = ends(of: link)
        links[link].state = .open
        links[link].version &+= 1
        links[link].attempts = 0
        links[link].connection = UInt32(opened.count)
        opened.append(
            Connection(
                link: Int32(link), version: links[link].version, lane: lane, life: world.hosts[requester].life))
        if world.hosts[responder].node != nil, !network.isBlocked(link / laneCount) {
            world.after(
                network.packetDelay(),
                .host(
                    .node(.contacted(by: world.hosts[requester].id)), host: Int32(responder),
                    life: world.hosts[responder].life))
        }
    }

    /// Breaks all connections from one host to another. The loss of each is noticed independently.
    func breakLinks(of pair: Int, noticedAfter delay: () -> Int64) {
        for link in links(of: pair) {
            breakLink(link, noticedAfter: delay())
        }
    }

    /// Breaks a connection. Everything in flight is lost in both directions, and the requesting host notices it later.
    func breakLink(_ link: Int, noticedAfter delay: Int64) {
        guard links[link].state == .open else { return }
        world.marks.count(.brokenConnection)
        links[link].end(as: .dead)
        world.after(delay, .notice(link: Int32(link), version: links[link].version))
    }

    /// Lets the requesting host check whether its connection still works.
    func notice(link: Int, version: UInt32) {
        guard links[link].version == version else { return }
        let (requester, responder, lane) = ends(of: link)
        switch links[link].state {
        case .idle, .closed:
            return
        case .open:
            guard
                network.isBlocked(link / laneCount)
                    || world.hosts[responder].busyUntil > world.now + Self.keepaliveTime / 3
            else {
                return
            }
            world.marks.count(.silentConnection)
            links[link].end(as: .closed)
        case .dead:
            links[link].state = .closed
        }
        world.deliver(
            .node(.lost(world.hosts[responder].id, lane: lane)), to: world.hosts[requester],
            life: world.hosts[requester].life)
        retry(link)
    }

    /// Closes all connections to a host that has another identity now. The other nodes do not know the new one yet.
    func replaceIdentity(_ old: NodeID, at host: SimulatedHost) {
        for requester in world.hosts where requester.index != host.index {
            for link in links(of: World.pair(requester.index, host.index)) where links[link].state != .idle {
                let isKnown = links[link].state == .closed
                links[link].end(as: .idle)
                if !isKnown, requester.node != nil {
                    world.deliver(.node(.lost(old, lane: ends(of: link).lane)), to: requester, life: requester.life)
                }
            }
        }
    }

    /// Lets the open connections of a directed pair notice that nothing arrives.
    func fallSilent(_ pair: Int) {
        for link in links(of: pair) where links[link].state == .open {
            world.after(Self.keepaliveTime, .notice(link: Int32(link), version: links[link].version))
        }
    }

    /// Handles the start of a process, which has no connections yet.
    func begin(at host: SimulatedHost) {
        for other in world.hosts where other.index != host.index {
            for link in links(of: World.pair(host.index, other.index)) {
                links[link].end(as: .idle)
                links[link].attempts = 0
            }
            // Anything that is still sent to the previous process is answered with a reset.
            for link in links(of: World.pair(other.index, host.index)) where links[link].state == .dead {
                world.after(network.packetDelay(), .notice(link: Int32(link), version: links[link].version))
            }
        }
    }

    /// Handles the end of a process. The connections of a killed one are closed; a machine without power is silent.
    func end(at host: SimulatedHost, by cause: World.End) {
        for other in world.hosts where other.index != host.index {
            let pair = World.pair(host.index, other.index)
            for link in links(of: pair) {
                links[link].end(as: .idle)
            }
            let isPublished = cause == .kill && network.blocked[pair] == 0
            breakLinks(of: World.pair(other.index, host.index)) {
                isPublished ? network.packetDelay() : Self.keepaliveTime
            }
        }
    }

    private func retry(_ link: Int) {
        let wait = min(Self.backoffBase << Int64(min(links[link].attempts, 10)), Self.backoffLimit)
        links[link].attempts += 1
        world.after(
            wait / 2 + Int64(world.generator.below(UInt64(wait / 2))),
            .connect(link: Int32(link), version: links[link].version))
    }

    func connect(link: Int, version: UInt32) {
        let (requester, responder, lane) = ends(of: link)
        guard links[link].version == version, links[link].state == .closed, world.hosts[requester].node != nil
        else {
            return
        }
        let home = locate(world.hosts[responder].id, for: world.hosts[requester])
        if let home, home.isFound, home.index != responder {
            // The node has moved, so connect to its new address.
            links[link].state = .idle
            move(to: self.link(World.pair(requester, home.index), lane: lane))
            return
        }
        guard home?.isFound ?? false, !network.isBlocked(link / laneCount), world.hosts[responder].node != nil,
            world.hosts[responder].busyUntil <= world.now + 1_000_000_000, !network.refused.contains(link / laneCount)
        else {
            retry(link)
            return
        }
        open(link)
        world.deliver(
            .node(.reached(world.hosts[responder].id, lane: lane)), to: world.hosts[requester],
            life: world.hosts[requester].life)
    }

    /// Reconnects to a node at once in all lanes, instead of waiting for the next attempt.
    func reconnect(to node: NodeID, from host: SimulatedHost) {
        guard let (to, _) = locate(node, for: host), to != host.index else { return }
        for link in links(of: World.pair(host.index, to)) where links[link].state == .closed {
            // This replaces the attempt that is scheduled.
            links[link].version &+= 1
            world.after(0, .connect(link: Int32(link), version: links[link].version))
        }
    }

    /// Connects to the current address of a node, after it has moved.
    private func move(to link: Int) {
        let (requester, responder, lane) = ends(of: link)
        switch links[link].state {
        case .open:
            world.deliver(
                .node(.reached(world.hosts[responder].id, lane: lane)), to: world.hosts[requester],
                life: world.hosts[requester].life)
        case .idle:
            links[link].state = .closed
            links[link].attempts = 0
            retry(link)
        case .dead, .closed:
            // It tries to reconnect already, or will when it notices the loss.
            break
        }
    }

    // MARK: - Frames

    /// Sends a frame, which arrives after the earlier ones of its connection.
    private func transmit(_ event: consuming NodeEvent, link: Int, isAnswer: Bool) {
        let (requester, responder, lane) = ends(of: link)
        let to = isAnswer ? requester : responder
        let pair = isAnswer ? World.pair(responder, requester) : World.pair(requester, responder)
        let isControl = lane == world.options.shards
        guard network.blocked[pair] == 0, !isControl || network.stalledControl[World.pair(requester, responder)] == 0
        else {
            links[link].held.append(Link.Held(event: event, isAnswer: isAnswer))
            return
        }
        if network.conditions.corruption > 0, world.generator.next() < network.conditions.corruption / 16 {
            world.marks.count(.corruptFrame)
            breakLink(link, noticedAfter: network.packetDelay())
            return
        }
        let earliest = network.arrival(pair)
        var lateness: Int64 = 0
        if isControl, network.conditions.lateControl > 0, world.generator.next() < network.conditions.lateControl {
            world.marks.count(.lateControl)
            lateness = Int64(world.generator.below(5_000_000_000))
        }
        let time = links[link].arrive(isAnswer: isAnswer, earliest: earliest, lateness: lateness)
        world.insert(
            .frame(
                .node(event), host: Int32(to), life: world.hosts[to].life, link: Int32(link),
                version: links[link].version),
            at: time)
    }

    /// Sends the frames of a directed pair that were held back.
    func release(_ pair: Int) {
        for link in links(of: pair) {
            release(link, isAnswer: false)
        }
        for link in links(of: World.pair(pair % World.pairStride, pair / World.pairStride)) {
            release(link, isAnswer: true)
        }
    }

    /// Sends the frames of a control lane that were held back.
    func releaseControl(of pair: Int) {
        let link = link(pair, lane: laneCount - 1)
        release(link, isAnswer: false)
        release(link, isAnswer: true)
    }

    private func release(_ link: Int, isAnswer: Bool) {
        guard !links[link].held.isEmpty else { return }
        let held = links[link].held
        links[link].held = held.filter { $0.isAnswer != isAnswer }
        for frame in held where frame.isAnswer == isAnswer {
            transmit(frame.event, link: link, isAnswer: isAnswer)
        }
    }
}
