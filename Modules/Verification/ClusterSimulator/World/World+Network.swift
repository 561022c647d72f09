import Gossip
import NodeCore
import StateMachines
import VirtualTime
import WireFormat

/// Datagrams, delays, and pairs of hosts that are blocked.
extension World {
    /// The maximum delay of the heavy tail, in nanoseconds.
    private static let delayLimit: Double = 10e9

    /// Draws how long a packet takes, in nanoseconds.
    func packetDelay() -> Int64 {
        var delay = options.packetDelay.least + Int64(generator.below(options.packetDelay.spread))
        if conditions.delay > 0, generator.next() < conditions.delay {
            // A Pareto distribution with α = 1 from one millisecond: one in a thousand takes more than a second.
            let unit = max(generator.unit(), 1e-9)
            delay += Int64(min(1e6 / unit, Self.delayLimit))
            marks.count(.longDelay)
        }
        return delay
    }

    /// Returns when a packet that is sent now arrives.
    private func arrival(_ pair: Int) -> Int64 {
        max(now, cloggedUntil[pair]) + packetDelay()
    }

    /// Sends a datagram to the host that has the address.
    func send(_ bytes: ByteBuffer, from host: SimulatedHost, to address: GossipAddress) {
        guard let index = hostOfPort[address.port], index != host.index else { return }
        let pair = Self.pair(host.index, index)
        guard blocked[pair] == 0, blockedDatagrams[pair] == 0 else { return }
        if conditions.packetLoss > 0, generator.next() < conditions.packetLoss {
            marks.count(.lostDatagram)
            return
        }
        var bytes = bytes
        if conditions.corruption > 0, generator.next() < conditions.corruption {
            // The checksum of UDP finds flipped bits, but the decoder has to reject truncated datagrams.
            bytes.moveWriterIndex(to: Int(generator.below(UInt64(bytes.writerIndex))))
            marks.count(.corruptDatagram)
        }
        deliver(bytes, from: host, to: index, pair)
        if conditions.duplication > 0, generator.next() < conditions.duplication {
            marks.count(.duplicateDatagram)
            deliver(bytes, from: host, to: index, pair)
        }
        if conditions.replay > 0, generator.next() < conditions.replay {
            let event = NodeEvent.datagram(bytes, from: host.address)
            after(generator.logUniform(1_000_000_000...60_000_000_000), .replay(event, port: address.port))
        }
    }

    /// Delivers an old datagram again, to the host that has the address now.
    func replay(_ event: consuming NodeEvent, at port: UInt16) {
        guard conditions.replay > 0, let index = hostOfPort[port] else { return }
        marks.count(.replayedDatagram)
        deliver(.node(event), to: hosts[index], life: hosts[index].life)
    }

    private func deliver(_ bytes: ByteBuffer, from host: SimulatedHost, to index: Int, _ pair: Int) {
        var time = arrival(pair)
        if conditions.reordering > 0, generator.next() < conditions.reordering {
            time += Int64(generator.below(100_000_000))
        }
        let event = NodeEvent.datagram(bytes, from: host.address)
        schedule.insert(.host(.node(event), host: Int32(index), life: hosts[index].life), at: time)
    }

    // MARK: - Pairs

    /// Blocks all packets of these directed pairs, until they are unblocked as often.
    func block(_ pairs: [Int]) {
        for pair in pairs {
            blocked[pair] += 1
            let (from, to) = (pair / Self.hostLimit, pair % Self.hostLimit)
            // If one direction is silent, both ends notice it.
            for pair in [pair, Self.pair(to, from)] {
                for link in links(of: pair) where links[link].state == .open {
                    after(Self.keepaliveTime, .notice(link: Int32(link), generation: links[link].generation))
                }
            }
        }
    }

    func unblock(_ pairs: [Int]) {
        for pair in pairs where blocked[pair] > 0 {
            blocked[pair] -= 1
            guard blocked[pair] == 0 else { continue }
            release(pair)
        }
    }

    /// Unblocks all pairs, and releases all packets that are held back.
    func unblockAll() {
        for from in hosts.indices {
            for to in hosts.indices where blocked[Self.pair(from, to)] > 0 {
                blocked[Self.pair(from, to)] = 1
                unblock([Self.pair(from, to)])
            }
        }
        cloggedUntil = cloggedUntil.map { min($0, now) }
    }

    /// Blocks the datagrams of these directed pairs, until they are unblocked as often.
    func blockDatagrams(_ pairs: [Int]) {
        for pair in pairs {
            blockedDatagrams[pair] += 1
        }
    }

    /// Ends a call of ``blockDatagrams(_:)``.
    func unblockDatagrams(_ pairs: [Int]) {
        for pair in pairs where blockedDatagrams[pair] > 0 {
            blockedDatagrams[pair] -= 1
        }
    }

    /// Holds back the control lanes between these directed pairs, until they are resumed as often.
    func stallControl(of pairs: [Int]) {
        for pair in pairs {
            stalledControl[pair] += 1
        }
    }

    /// Ends a call of ``stallControl(of:)``. The frames that were held back go first.
    func resumeControl(of pairs: [Int]) {
        for pair in pairs where stalledControl[pair] > 0 {
            stalledControl[pair] -= 1
            guard stalledControl[pair] == 0 else { continue }
            let link = link(pair, lane: options.shards)
            release(link, isAnswer: false)
            release(link, isAnswer: true)
        }
    }

    /// Resumes all control lanes.
    func resumeAllControl() {
        for pair in stalledControl.indices where stalledControl[pair] > 0 {
            stalledControl[pair] = 1
            resumeControl(of: [pair])
        }
    }

    /// Sends a frame, which arrives after the earlier ones of its connection.
    func transmit(_ event: consuming NodeEvent, link: Int, isAnswer: Bool) {
        let (requester, responder, lane) = ends(of: link)
        let to = isAnswer ? requester : responder
        let pair = isAnswer ? Self.pair(responder, requester) : Self.pair(requester, responder)
        let isControl = lane == options.shards
        guard blocked[pair] == 0, !isControl || stalledControl[Self.pair(requester, responder)] == 0 else {
            links[link].held.append(Link.Held(event: event, isAnswer: isAnswer))
            return
        }
        if conditions.corruption > 0, generator.next() < conditions.corruption / 16 {
            marks.count(.corruptFrame)
            breakLink(link, noticedAfter: packetDelay())
            return
        }
        let earliest = arrival(pair)
        var lateness: Int64 = 0
        if isControl, conditions.lateControl > 0, generator.next() < conditions.lateControl {
            marks.count(.lateControl)
            lateness = Int64(generator.below(5_000_000_000))
        }
        let time = links[link].arrive(isAnswer: isAnswer, earliest: earliest, lateness: lateness)
        schedule.insert(
            .frame(
                .node(event), host: Int32(to), life: hosts[to].life, link: Int32(link),
                generation: links[link].generation),
            at: time)
    }

    /// Sends the frames of a directed pair that were held back.
    private func release(_ pair: Int) {
        for link in links(of: pair) {
            release(link, isAnswer: false)
        }
        for link in links(of: Self.pair(pair % Self.hostLimit, pair / Self.hostLimit)) {
            release(link, isAnswer: true)
        }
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
