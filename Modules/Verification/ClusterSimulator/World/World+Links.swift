import Gossip
import NodeCore
import Ring
import StateMachines
import VirtualTime
import WireFormat

/// Connections, and the requests and responses that they carry.
extension World {
    /// The number of connections from one host to another: one for each request shard, and the *control lane*, which is
    /// the last and carries everything about members and whole partitions.
    var laneCount: Int { options.shards + 1 }

    /// Returns the link of a directed pair of hosts in a lane.
    func link(_ pair: Int, lane: Int) -> Int { pair * laneCount + lane }

    /// Returns the links of a directed pair of hosts in all lanes.
    func links(of pair: Int) -> Range<Int> { pair * laneCount..<(pair + 1) * laneCount }

    /// Returns the requesting and the responding host of a link, and its lane.
    func ends(of link: Int) -> (requester: Int, responder: Int, lane: Int) {
        let pair = link / laneCount
        return (pair / Self.hostLimit, pair % Self.hostLimit, link % laneCount)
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
        let pair = Self.pair(host.index, to)
        guard hosts[to].id == node else {
            // Another node answers at that address, and says so in the handshake.
            reportNotSent(frame, node, lane, host)
            schedule.insert(
                .host(.node(.lost(node, lane: lane)), host: Int32(host.index), life: host.life),
                at: now + 2 * packetDelay())
            return
        }
        let link = link(pair, lane: lane)
        if links[link].state == .idle {
            open(link)
            if hosts[to].node == nil || !isFound {
                breakLink(link, noticedAfter: 2 * packetDelay())
            } else if isBlocked(pair) {
                after(Self.keepaliveTime / 2, .notice(link: Int32(link), generation: links[link].generation))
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

    /// Whether a fault blocks packets between two hosts, in either direction.
    private func isBlocked(_ pair: Int) -> Bool {
        blocked[pair] > 0 || blocked[Self.pair(pair % Self.hostLimit, pair / Self.hostLimit)] > 0
    }

    /// Returns the host that has an identity, and whether the requesting node knows an address that leads there.
    /// (Another node at such an address says in the handshake who it is.)
    private func locate(_ node: NodeID, for host: SimulatedHost) -> (index: Int, isFound: Bool)? {
        guard let home = hostOfNode[node] else { return nil }
        var stopped: Int?
        for address in host.node?.view.addresses(of: node) ?? [] {
            guard let there = hostOfPort[address.port], hosts[there].id == node else { continue }
            // While a clone is running, two hosts have the identity.
            if hosts[there].node != nil { return (there, true) }
            stopped = stopped ?? there
        }
        return stopped.map { ($0, true) } ?? (home, false)
    }

    private func reportNotSent(_ frame: Frame, _ node: NodeID, _ lane: Int, _ host: SimulatedHost) {
        after(
            0,
            .host(.node(.notSent(frame, to: node, lane: lane)), host: Int32(host.index), life: host.life))
    }

    func pushPull(_ frame: Frame, from host: SimulatedHost, to address: GossipAddress) {
        guard let index = hostOfPort[address.port], index != host.index, hosts[index].node != nil else { return }
        let pair = Self.pair(host.index, index)
        guard !isBlocked(pair) else { return }
        let connection = UInt32(connections.count)
        connections.append(
            Connection(link: Int32(link(pair, lane: 0)), generation: 0, lane: nil, life: host.life))
        let event = NodeEvent.asked(frame, by: host.id, connection: connection)
        schedule.insert(
            .host(.node(event), host: Int32(index), life: hosts[index].life),
            at: max(now, cloggedUntil[pair]) + packetDelay())
    }

    /// Delivers a request from outside the cluster, whose response goes nowhere.
    func inject(_ frame: Frame, into host: SimulatedHost) {
        connections.append(Connection(link: -1, generation: 0, lane: nil, life: host.life))
        deliver(.node(.asked(frame, by: host.id, connection: UInt32(connections.count - 1))), to: host, life: host.life)
    }

    func answer(_ frame: Frame, over number: Int, from host: SimulatedHost) {
        let connection = connections[number]
        guard connection.link >= 0 else { return }
        let link = Int(connection.link)
        let requester = ends(of: link).requester
        guard hosts[requester].life == connection.life else { return }
        guard let lane = connection.lane else {
            let back = Self.pair(host.index, requester)
            guard blocked[back] == 0 else { return }
            schedule.insert(
                .host(.node(.pushPullAnswered(frame)), host: Int32(requester), life: connection.life),
                at: max(now, cloggedUntil[back]) + packetDelay())
            return
        }
        guard links[link].generation == connection.generation, links[link].state == .open else { return }
        transmit(.answered(frame, by: host.id, lane: lane), link: link, isAnswer: true)
    }

    // MARK: - The states of a link

    private func open(_ link: Int) {
        let (requester, responder, lane) = ends(of: link)
        links[link].state = .open
        links[link].generation &+= 1
        links[link].attempts = 0
        links[link].connection = UInt32(connections.count)
        connections.append(
            Connection(
                link: Int32(link), generation: links[link].generation, lane: lane, life: hosts[requester].life))
        if hosts[responder].node != nil, !isBlocked(link / laneCount) {
            after(
                packetDelay(),
                .host(.node(.contacted(by: hosts[requester].id)), host: Int32(responder), life: hosts[responder].life))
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
        marks.count(.brokenConnection)
        links[link].end(as: .dead)
        after(delay, .notice(link: Int32(link), generation: links[link].generation))
    }

    /// Lets the requesting host check whether its connection still works.
    func notice(link: Int, generation: UInt32) {
        guard links[link].generation == generation else { return }
        let (requester, responder, lane) = ends(of: link)
        switch links[link].state {
        case .idle, .closed:
            return
        case .open:
            guard isBlocked(link / laneCount) || hosts[responder].busyUntil > now + Self.keepaliveTime / 3 else {
                return
            }
            marks.count(.silentConnection)
            links[link].end(as: .closed)
        case .dead:
            links[link].state = .closed
        }
        deliver(.node(.lost(hosts[responder].id, lane: lane)), to: hosts[requester], life: hosts[requester].life)
        retry(link)
    }

    /// Closes all connections to a host that has another identity now. The other nodes do not know the new one yet.
    func replaceIdentity(_ old: NodeID, at host: SimulatedHost) {
        for requester in hosts where requester.index != host.index {
            for link in links(of: Self.pair(requester.index, host.index)) where links[link].state != .idle {
                let isKnown = links[link].state == .closed
                links[link].end(as: .idle)
                if !isKnown, requester.node != nil {
                    deliver(.node(.lost(old, lane: ends(of: link).lane)), to: requester, life: requester.life)
                }
            }
        }
    }

    private func retry(_ link: Int) {
        let wait = min(Self.backoffBase << Int64(min(links[link].attempts, 10)), Self.backoffLimit)
        links[link].attempts += 1
        after(
            wait / 2 + Int64(generator.below(UInt64(wait / 2))),
            .connect(link: Int32(link), generation: links[link].generation))
    }

    func connect(link: Int, generation: UInt32) {
        let (requester, responder, lane) = ends(of: link)
        guard links[link].generation == generation, links[link].state == .closed, hosts[requester].node != nil else {
            return
        }
        let home = locate(hosts[responder].id, for: hosts[requester])
        if let home, home.isFound, home.index != responder {
            // The node has moved, so connect to its new address.
            links[link].state = .idle
            move(to: self.link(Self.pair(requester, home.index), lane: lane))
            return
        }
        guard home?.isFound ?? false, !isBlocked(link / laneCount), hosts[responder].node != nil,
            hosts[responder].busyUntil <= now + 1_000_000_000
        else {
            retry(link)
            return
        }
        open(link)
        deliver(.node(.reached(hosts[responder].id, lane: lane)), to: hosts[requester], life: hosts[requester].life)
    }

    /// Reconnects to a node at once in all lanes, instead of waiting for the next attempt.
    func reconnect(to node: NodeID, from host: SimulatedHost) {
        guard let (to, _) = locate(node, for: host), to != host.index else { return }
        for link in links(of: Self.pair(host.index, to)) where links[link].state == .closed {
            // This replaces the attempt that is scheduled.
            links[link].generation &+= 1
            after(0, .connect(link: Int32(link), generation: links[link].generation))
        }
    }

    /// Connects to the current address of a node, after it has moved.
    private func move(to link: Int) {
        let (requester, responder, lane) = ends(of: link)
        switch links[link].state {
        case .open:
            deliver(.node(.reached(hosts[responder].id, lane: lane)), to: hosts[requester], life: hosts[requester].life)
        case .idle:
            links[link].state = .closed
            links[link].attempts = 0
            retry(link)
        case .dead, .closed:
            // It tries to reconnect already, or will when it notices the loss.
            break
        }
    }
}
