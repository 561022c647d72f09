import StateMachines
import Testing

@testable import Gossip

/// A single state machine, event by event, with complete lists of effects.
@Suite struct StepTests {
    static let own = NodeID(high: 7, low: 7)
    static let ownAddress = GossipAddress.literal("10.0.0.1", 7400)

    static func id(_ number: Int) -> NodeID { NodeID(high: 0, low: UInt64(number)) }
    static func address(_ number: Int) -> GossipAddress { .literal("10.0.1.\(number)", 7400) }
    static func member(
        _ number: Int, _ status: GossipMember.Status = .alive, incarnation: UInt64 = 1
    ) -> GossipMember {
        GossipMember(
            id: id(number), address: address(number), incarnation: incarnation, status: status,
            checkedMetadata: ByteBuffer())
    }

    /// A state machine that advances from deadline to deadline.
    struct Bench {
        var machine: SWIM
        var now = Instant.zero

        mutating func receive(_ event: GossipEvent) -> [GossipEffect] {
            var effects = Effects<GossipEffect>()
            machine.receive(event, at: now, into: &effects)
            return effects.takeAll()
        }

        mutating func hear(_ message: GossipDatagram.Message, from number: Int, _ updates: [GossipUpdate] = [])
            -> [GossipEffect]
        {
            let datagram = GossipDatagram(cluster: .test, message: message, updates: updates)
            return receive(.received(datagram, from: StepTests.address(number)))
        }

        mutating func expire() -> [GossipEffect] {
            guard let deadline = machine.nextDeadline else { return [] }
            now = max(now, deadline)
            var effects = Effects<GossipEffect>()
            machine.expire(at: now, into: &effects)
            return effects.takeAll()
        }
    }

    /// Returns a started state machine that knows `others` living members and has no pending updates.
    static func bench(others: Int, _ configuration: GossipConfiguration = GossipConfiguration()) -> Bench {
        var quiet = configuration
        quiet.updateInterval = nil
        quiet.pushPullInterval = .seconds(100_000)
        var bench = Bench(machine: startedMachine(quiet, id: own))
        for number in 1...max(1, others) where number <= others {
            _ = bench.receive(
                .pushPullAnswered(
                    GossipState(cluster: .test, sender: id(99), members: [GossipUpdate(member(number))])))
        }
        bench.machine.queue.removeAll()
        return bench
    }

    static func sends(_ effects: [GossipEffect]) -> [(datagram: GossipDatagram, to: GossipAddress)] {
        effects.compactMap { if case .send(let datagram, let address) = $0 { (datagram, address) } else { nil } }
    }

    static func observed(_ effects: [GossipEffect]) -> [GossipObservation] {
        effects.compactMap { if case .observe(let observation) = $0 { observation } else { nil } }
    }

    @Test func `a member publishes nothing before its incarnation is on disk`() {
        // memberlist#180
        var bench = Bench(
            machine: SWIM(
                id: Self.own, address: Self.ownAddress, cluster: .test, restoredIncarnation: 20, seed: 1))
        #expect(bench.machine.nextDeadline == nil)
        #expect(bench.receive(.join(seeds: [Self.address(1), Self.ownAddress])) == [.persistIncarnation(36)])
        let ping = GossipDatagram.Message.ping(sequence: 1, source: Self.id(1), target: Self.own, digest: 0)
        let accusation = GossipUpdate(
            GossipMember(
                id: Self.own, address: Self.ownAddress, incarnation: 20, status: .unreachable,
                checkedMetadata: ByteBuffer()))
        #expect(bench.hear(ping, from: 1, [accusation]) == [])
        let state = GossipState(cluster: .test, sender: Self.id(1), members: [accusation])
        let call = PushPullID(rawValue: 5)
        #expect(bench.receive(.pushPullRequested(state, call)) == [.refusePushPull(call, .notTakingPart)])
        #expect(bench.machine.nextDeadline == nil)

        let started = bench.receive(.incarnationPersisted(36))
        #expect(
            started == [
                .observe(.started(incarnation: 21)), .pushPull(bench.machine.state, to: Self.address(1)),
            ])
        #expect(bench.machine.state.members.map(\.member) == [bench.machine.own])
        #expect(bench.machine.own.incarnation == 21)
    }

    @Test func `a ping is answered to its source address, with a suspicion of its sender if there is one`() {
        var bench = Self.bench(others: 2)
        let ping = GossipDatagram.Message.ping(sequence: 9, source: Self.id(1), target: Self.own, digest: 0)
        let answer = GossipDatagram.Message.acknowledgement(sequence: 9, source: Self.own, digest: 0)
        #expect(
            bench.hear(ping, from: 8) == [
                .send(GossipDatagram(cluster: .test, message: answer), to: Self.address(8))
            ])
        let suspicion = GossipUpdate(Self.member(1, .suspect), accuser: Self.id(2))
        let effects = bench.hear(ping, from: 1, [suspicion])
        #expect(
            effects == [
                .observe(.suspected(Self.member(1, .suspect), by: Self.id(2))),
                .send(GossipDatagram(cluster: .test, message: answer, updates: [suspicion]), to: Self.address(1)),
            ])
    }

    @Test func `pings to another member, datagrams of another cluster and unexpected replies are ignored`() {
        var bench = Self.bench(others: 1)
        let other = GossipDatagram.Message.ping(sequence: 9, source: Self.id(1), target: Self.id(5), digest: 0)
        #expect(bench.hear(other, from: 1) == [])
        let foreign = GossipDatagram(
            cluster: ClusterTag(name: "other"), message: .updates(source: Self.id(1)),
            updates: [GossipUpdate(Self.member(3))])
        #expect(
            bench.receive(.received(foreign, from: Self.address(1))) == [.observe(.wrongCluster(foreign.cluster))])
        let state = GossipState(cluster: foreign.cluster, sender: Self.id(1), members: foreign.updates)
        let call = PushPullID(rawValue: 1)
        #expect(
            bench.receive(.pushPullRequested(state, call)) == [
                .observe(.wrongCluster(foreign.cluster)), .refusePushPull(call, .wrongCluster),
            ])
        #expect(bench.machine.member(Self.id(3)) == nil)
        let stray = GossipDatagram.Message.acknowledgement(sequence: 1, source: Self.id(1), digest: 0)
        #expect(bench.hear(stray, from: 1) == [])
        #expect(bench.hear(.negativeAcknowledgement(sequence: 1, source: Self.id(1)), from: 1) == [])
    }

    @Test func `a probe without a reply leads to indirect probes, then to suspicion, then to unreachable`() throws {
        var bench = Self.bench(others: 5)
        let first = try #require(Self.sends(bench.expire()).first)
        guard case .ping(let sequence, _, let target, _) = first.datagram.message else {
            Issue.record("no ping")
            return
        }
        let started = bench.now
        let requests = Self.sends(bench.expire())
        #expect(started.duration(to: bench.now) == .milliseconds(500))
        #expect(requests.count == 3)
        #expect(Set(requests.map(\.to)).count == 3)
        for request in requests {
            #expect(
                request.datagram.message
                    == .pingRequest(sequence: sequence, source: Self.own, target: target, address: first.to))
            #expect(request.to != first.to)
        }
        // One of three helpers sends a negative acknowledgement: 1 for the probe, 2 for the missing ones.
        #expect(bench.hear(.negativeAcknowledgement(sequence: sequence, source: Self.id(2)), from: 2) == [])
        let end = bench.expire()
        #expect(started.duration(to: bench.now) == .seconds(1))
        #expect(Self.observed(end).first == .healthChanged(3))
        #expect(bench.machine.member(target)?.status == .suspect)
        // The maximum timeout: β · α · max(1, log10 6) periods.
        let deadline = bench.now.advanced(by: .seconds(24))
        while bench.machine.member(target)?.status == .suspect {
            _ = bench.expire()
        }
        #expect(bench.now == deadline)
        #expect(bench.machine.member(target)?.status == .unreachable)
    }

    @Test func `a member that replies to calls but not to datagrams is not suspected, and is reported once`() throws {
        var bench = Self.bench(others: 1)
        let (other, address) = (Self.id(1), Self.address(1))
        var observations: [GossipObservation] = []
        func probe(answeredBy answer: (UInt64) -> GossipEvent?, _ bench: inout Bench) throws {
            var sequence: UInt64?
            while sequence == nil {
                let effects = bench.expire()
                observations += Self.observed(effects)
                for send in Self.sends(effects) {
                    if case .ping(let number, _, _, _) = send.datagram.message { sequence = number }
                }
            }
            if let event = answer(try #require(sequence)) {
                observations += Self.observed(bench.receive(event))
                return
            }
            let late = bench.expire()
            #expect(late.contains(.call(other)))
            observations += Self.observed(bench.receive(.callAnswered(by: other, at: address)))
        }
        for _ in 0..<20 {
            try probe(answeredBy: { _ in nil }, &bench)
        }
        #expect(bench.machine.member(other)?.status == .alive)
        #expect(observations == [.datagramsBlocked(Self.member(1))])
        observations = []
        for _ in 0..<20 {
            try probe(
                answeredBy: { sequence in
                    let message = GossipDatagram.Message.acknowledgement(sequence: sequence, source: other, digest: 0)
                    return .received(GossipDatagram(cluster: .test, message: message), from: address)
                }, &bench)
        }
        #expect(observations == [.datagramsPass(Self.member(1))])
    }

    @Test func `a reply through a helper counts, and one from another member does not`() throws {
        var bench = Self.bench(others: 5)
        let first = try #require(Self.sends(bench.expire()).first)
        guard case .ping(let sequence, _, let target, _) = first.datagram.message else {
            Issue.record("no ping")
            return
        }
        _ = bench.expire()
        let impostor = Self.id(target == Self.id(1) ? 2 : 1)
        _ = bench.hear(.acknowledgement(sequence: sequence, source: impostor, digest: 0), from: 3)
        _ = bench.hear(.acknowledgement(sequence: sequence, source: target, digest: 4), from: 3)
        _ = bench.expire()
        #expect(bench.machine.member(target)?.status == .alive)
        #expect(bench.machine.healthScore == 0)
    }

    @Test func `a helper forwards the reply, and sends a nack after 80 percent of the timeout`() throws {
        var bench = Self.bench(others: 2)
        let request = GossipDatagram.Message.pingRequest(
            sequence: 77, source: Self.id(1), target: Self.id(9), address: Self.address(9))
        let asked = Self.sends(bench.hear(request, from: 1))
        #expect(asked.map(\.to) == [Self.address(9)])
        guard case .ping(let sequence, Self.own, Self.id(9), 0) = asked.first?.datagram.message else {
            Issue.record("no ping")
            return
        }
        let start = bench.now
        var nacks: [(datagram: GossipDatagram, to: GossipAddress)] = []
        while nacks.isEmpty {
            nacks = Self.sends(bench.expire()).filter { $0.to == Self.address(1) }
            nacks.removeAll { if case .ping = $0.datagram.message { true } else { false } }
        }
        #expect(start.duration(to: bench.now) == .milliseconds(400))
        #expect(nacks.first?.datagram.message == .negativeAcknowledgement(sequence: 77, source: Self.own))
        // Late, but still forwarded, with the target's own digest.
        let answer = bench.hear(.acknowledgement(sequence: sequence, source: Self.id(9), digest: 5), from: 9)
        #expect(
            Self.sends(answer).map(\.datagram.message) == [
                .acknowledgement(sequence: 77, source: Self.id(9), digest: 5)
            ])
        #expect(bench.hear(.acknowledgement(sequence: sequence, source: Self.id(9), digest: 5), from: 9) == [])
    }

    @Test func `a helper at its limit immediately sends a negative acknowledgement`() {
        var configuration = GossipConfiguration()
        configuration.relayLimit = 4
        var bench = Self.bench(others: 1, configuration)
        for number in 0..<10 {
            let request = GossipDatagram.Message.pingRequest(
                sequence: UInt64(number), source: Self.id(1), target: Self.id(9), address: Self.address(9))
            let messages = Self.sends(bench.hear(request, from: 1)).map(\.datagram.message)
            let isRefused = messages == [.negativeAcknowledgement(sequence: UInt64(number), source: Self.own)]
            #expect(isRefused == (number >= 4))
        }
    }

    @Test func `a suspicion is refuted with a higher incarnation in the same reply`() throws {
        var bench = Self.bench(others: 2)
        var record = bench.machine.own
        record.status = .suspect
        let ping = GossipDatagram.Message.ping(sequence: 9, source: Self.id(1), target: Self.own, digest: 0)
        let effects = bench.hear(ping, from: 1, [GossipUpdate(record, accuser: Self.id(1))])
        #expect(Self.observed(effects) == [.healthChanged(1), .refuted(incarnation: 2)])
        #expect(Self.sends(effects).first?.datagram.updates == [GossipUpdate(bench.machine.own)])
        #expect(bench.machine.own.incarnation == 2)
        // The same suspicion again is old.
        bench.machine.queue.removeAll()
        let again = bench.hear(ping, from: 1, [GossipUpdate(record, accuser: Self.id(1))])
        #expect(Self.observed(again) == [])
        #expect(bench.machine.own.incarnation == 2)
        // But the sender may not have received the refutation.
        #expect(Self.sends(again).first?.datagram.updates == [GossipUpdate(bench.machine.own)])
    }

    @Test func `a refutation beyond the reserved incarnations waits for the disk`() {
        var bench = Self.bench(others: 2)
        var record = bench.machine.own
        record.status = .unreachable
        record.incarnation = 500
        let effects = bench.hear(.updates(source: Self.id(1)), from: 1, [GossipUpdate(record, accuser: Self.id(1))])
        #expect(effects == [.observe(.metNewerSelf(record)), .observe(.healthChanged(1)), .persistIncarnation(516)])
        #expect(bench.hear(.updates(source: Self.id(1)), from: 1, [GossipUpdate(record, accuser: Self.id(1))]) == [])
        #expect(bench.machine.own.incarnation == 1)
        #expect(bench.receive(.incarnationPersisted(516)) == [.observe(.refuted(incarnation: 501))])
        #expect(bench.machine.own.incarnation == 501)
    }

    @Test func `a member that another declares unreachable still gets time to refute`() {
        var bench = Self.bench(others: 6)
        let verdict = GossipUpdate(Self.member(3, .unreachable), accuser: Self.id(1))
        #expect(
            Self.observed(bench.hear(.updates(source: Self.id(1)), from: 1, [verdict])) == [
                .suspected(Self.member(3, .suspect), by: Self.id(1))
            ])
        let deadline = bench.now.advanced(by: .seconds(4))
        #expect(bench.machine.table[Self.id(3)]?.suspicion?.deadline == deadline)
        let refutation = GossipUpdate(Self.member(3, incarnation: 2))
        #expect(
            Self.observed(bench.hear(.updates(source: Self.id(1)), from: 1, [refutation])) == [
                .alive(Self.member(3, incarnation: 2))
            ])
        #expect(Self.observed(bench.hear(.updates(source: Self.id(1)), from: 1, [verdict])) == [])
    }

    @Test
    func `without Lifeguard unreachable records apply at once, and suspicions neither shrink nor reach the suspect`() {
        var bench = Self.bench(others: 6, .swim)
        let suspicion = GossipUpdate(Self.member(3, .suspect), accuser: Self.id(1))
        _ = bench.hear(.updates(source: Self.id(1)), from: 1, [suspicion])
        let deadline = bench.machine.table[Self.id(3)]?.suspicion?.deadline
        #expect(deadline == bench.now.advanced(by: .seconds(4)))
        _ = bench.hear(
            .updates(source: Self.id(1)), from: 1, [GossipUpdate(Self.member(3, .suspect), accuser: Self.id(2))])
        #expect(bench.machine.table[Self.id(3)]?.suspicion?.deadline == deadline)
        bench.machine.queue.removeAll()
        let ping = GossipDatagram.Message.ping(sequence: 9, source: Self.id(3), target: Self.own, digest: 0)
        #expect(Self.sends(bench.hear(ping, from: 3)).first?.datagram.updates == [])
        let verdict = GossipUpdate(Self.member(4, .unreachable), accuser: Self.id(1))
        #expect(
            Self.observed(bench.hear(.updates(source: Self.id(1)), from: 1, [verdict])) == [
                .unreachable(Self.member(4, .unreachable))
            ])
    }

    @Test func `the first further accusers are disseminated, and each one shortens the suspicion`() {
        var bench = Self.bench(others: 8)
        func accuse(_ accuser: Int) -> GossipUpdate {
            GossipUpdate(Self.member(3, .suspect), accuser: Self.id(accuser))
        }
        var last = Instant.distantFuture
        for accuser in [1, 2, 4, 5] {
            bench.machine.queue.removeAll()
            _ = bench.hear(.updates(source: Self.id(1)), from: 1, [accuse(accuser), accuse(accuser)])
            #expect(bench.machine.queue.contains(Self.id(3)))
            guard let deadline = bench.machine.table[Self.id(3)]?.suspicion?.deadline else {
                Issue.record("no suspicion")
                return
            }
            #expect(deadline < last)
            last = deadline
        }
        bench.machine.queue.removeAll()
        _ = bench.hear(.updates(source: Self.id(1)), from: 1, [accuse(6)])
        #expect(bench.machine.queue.isEmpty)
    }

    @Test(arguments: [true, false])
    func `timers that fire far too late are restarted before a member is declared unreachable`(isNoticed: Bool) {
        var configuration = GossipConfiguration()
        configuration.pauseTolerance = isNoticed ? .seconds(1) : nil
        var bench = Self.bench(others: 5, configuration)
        let suspicion = GossipUpdate(Self.member(3, .suspect), accuser: Self.id(1))
        _ = bench.hear(.updates(source: Self.id(1)), from: 1, [suspicion])
        bench.now = bench.now.advanced(by: .seconds(600))
        let effects = bench.expire()
        #expect(Self.observed(effects).contains { if case .wokeLate = $0 { true } else { false } } == isNoticed)
        #expect(bench.machine.member(Self.id(3))?.status == (isNoticed ? .suspect : .unreachable))
        // The refutation was waiting unread in the socket.
        let refutation = GossipUpdate(Self.member(3, incarnation: 2))
        _ = bench.hear(.updates(source: Self.id(3)), from: 3, [refutation])
        #expect(bench.machine.member(Self.id(3))?.status == .alive)
    }

    @Test func `a verdict that comes late in a suspicion ends it, and is not taken for a pause of this process`() {
        var configuration = GossipConfiguration()
        configuration.pauseTolerance = .seconds(1)
        var bench = Self.bench(others: 8, configuration)
        _ = bench.hear(
            .updates(source: Self.id(1)), from: 1, [GossipUpdate(Self.member(3, .suspect), accuser: Self.id(1))])
        // Later than the shortest suspicion, earlier than the longest, and without another timer that is due.
        bench.machine.removeDeadline(for: .period)
        bench.now = bench.now.advanced(by: .seconds(15))
        #expect(bench.machine.nextDeadline.map { $0 > bench.now } == true)
        _ = bench.hear(
            .updates(source: Self.id(1)), from: 1, [GossipUpdate(Self.member(3, .unreachable), accuser: Self.id(1))])
        let effects = bench.expire()
        #expect(Self.observed(effects) == [.unreachable(Self.member(3, .unreachable))])
    }

    @Test func `an alive record with an earlier incarnation never revives a member, whichever member sends it`() {
        for status in [GossipMember.Status.unreachable, .left] {
            var bench = Self.bench(others: 3, .swim)
            let end = GossipUpdate(Self.member(2, status, incarnation: 10), accuser: Self.id(1))
            _ = bench.hear(.updates(source: Self.id(1)), from: 1, [end])
            bench.machine.queue.removeAll()
            let alive = GossipUpdate(Self.member(2, incarnation: 2))
            let pushPull = PushPullID(rawValue: 1)
            for sender in [Self.id(2), Self.id(3)] {
                let state = GossipState(cluster: .test, sender: sender, members: [alive])
                #expect(bench.receive(.pushPullAnswered(state)) == [])
                let answer = bench.receive(.pushPullRequested(state, pushPull))
                #expect(answer == [.answerPushPull(pushPull, bench.machine.state)])
            }
            #expect(bench.hear(.updates(source: Self.id(3)), from: 3, [alive]) == [])
            #expect(bench.machine.member(Self.id(2)) == end.member)
            #expect(bench.machine.queue.isEmpty)
            // A record with the next incarnation does.
            _ = bench.hear(.updates(source: Self.id(2)), from: 2, [GossipUpdate(Self.member(2, incarnation: 11))])
            #expect(bench.machine.member(Self.id(2))?.status == .alive)
        }
    }

    @Test func `a member that returns after it was unreachable gets a push-pull`() {
        var bench = Self.bench(others: 2)
        _ = bench.hear(
            .updates(source: Self.id(1)), from: 1, [GossipUpdate(Self.member(9, .unreachable), accuser: Self.id(1))])
        _ = bench.hear(.updates(source: Self.id(1)), from: 1, [GossipUpdate(Self.member(9, incarnation: 2))])
        let calls = bench.expire().compactMap { if case .pushPull(_, let address) = $0 { address } else { nil } }
        #expect(calls == [Self.address(9)])
    }

    @Test func `a full table rejects new members, unless one that left can be replaced`() {
        var configuration = GossipConfiguration()
        configuration.memberLimit = 3
        var bench = Self.bench(others: 3, configuration)
        let joining = GossipUpdate(Self.member(9))
        #expect(Self.observed(bench.hear(.updates(source: Self.id(1)), from: 1, [joining])) == [.full(Self.id(9))])
        let gone = GossipUpdate(Self.member(2, .left))
        let effects = bench.hear(.updates(source: Self.id(1)), from: 1, [gone, joining])
        #expect(
            Self.observed(effects) == [.left(Self.member(2, .left)), .dropped(Self.id(2)), .joined(Self.member(9))])
        #expect(bench.machine.members.count == 3)
    }

    @Test func `a member that gets no replies asks a seed in every period`() {
        var bench = Self.bench(others: 1)
        _ = bench.receive(.join(seeds: [Self.address(50)]))
        // Until long after the first 30 periods, in which unknown seeds are asked anyway.
        while bench.now < .zero.advanced(by: .seconds(300)) { _ = bench.expire() }
        #expect(bench.machine.member(Self.id(1))?.status == .unreachable)
        var asked = 0
        let end = bench.now.advanced(by: .seconds(100))
        while bench.now < end {
            asked += bench.expire().count { effect in
                if case .pushPull(_, to: Self.address(50)) = effect { true } else { false }
            }
        }
        // Although the probes have failed, the periods are not longer than usual.
        #expect(asked >= 99)
    }

    @Test func `a member that suspects all others asks three seeds a second, although its periods are longer`() {
        var bench = Self.bench(others: 1)
        _ = bench.receive(.join(seeds: (50..<60).map { Self.address($0) }))
        var effects: [GossipEffect] = []
        while bench.machine.member(Self.id(1))?.status == .alive { effects = bench.expire() }
        #expect(bench.machine.health.score == 1)
        #expect(effects.count { if case .pushPull = $0 { true } else { false } } == 6)
    }

    @Test func `an unknown member that pings gets a push-pull`() {
        var bench = Self.bench(others: 1)
        let ping = GossipDatagram.Message.ping(sequence: 9, source: Self.id(5), target: Self.own, digest: 0)
        _ = bench.hear(ping, from: 5)
        #expect(bench.expire().contains(.pushPull(bench.machine.state, to: Self.address(5))))
    }

    @Test func `a leaving member takes a higher incarnation, and stops once it was announced`() {
        var bench = Self.bench(others: 1)
        #expect(bench.receive(.leave) == [])
        #expect(bench.machine.own.status == .left)
        #expect(bench.machine.own.incarnation == 2)
        var announcements = 0
        while bench.machine.isTakingPart {
            announcements +=
                Self.sends(bench.expire()).filter { $0.datagram.updates.contains(GossipUpdate(bench.machine.own)) }
                .count
        }
        // At most λ · ⌈log10 3⌉ = 4 times, or until the timeout.
        #expect((3...4).contains(announcements))
        #expect(bench.now <= .zero.advanced(by: .seconds(5)))
        #expect(bench.machine.nextDeadline == nil)
        #expect(bench.receive(.leave) == [])
    }

    @Test func `a member that is alone or never joined leaves at once`() {
        var alone = Self.bench(others: 0)
        #expect(alone.receive(.leave) == [.observe(.departed)])
        var idle = Bench(machine: SWIM(id: Self.own, address: Self.ownAddress, cluster: .test, seed: 1))
        #expect(idle.receive(.leave) == [.observe(.departed)])
    }

    @Test func `metadata over the limit is ignored, and unchanged metadata is not published`() {
        var bench = Self.bench(others: 1)
        _ = bench.receive(.metadataChanged(ByteBuffer(repeating: 0, count: 513)))
        _ = bench.receive(.metadataChanged(ByteBuffer()))
        #expect(bench.machine.own.incarnation == 1)
        _ = bench.receive(.metadataChanged(ByteBuffer(string: "x")))
        #expect(bench.machine.own.incarnation == 2)
        #expect(bench.machine.own.metadata == ByteBuffer(string: "x"))
    }
}
