import Causality
import Coordinator
import Hashing
import Ring
import StateMachines
import Storage
import Testing

@testable import NodeRequests

/// Writes that another node coordinates, while that node stops and goes on.
@Suite struct ForwardingTests {
    /// A node of three, and a write whose first coordinator is another one.
    private struct Sender: ~Copyable {
        var shard: RequestShard
        var now = Instant.zero
        var effects = Effects<RequestEffect>()
        let put: PutRequest
        let coordinator: NodeID

        var owners: [NodeID] {
            shard.view.ring.ownerIDs(of: shard.view.ring.partition(of: Token(key: put.key)))
        }

        init(shard: RequestShard, put: PutRequest, coordinator: NodeID) {
            self.shard = shard
            self.put = put
            self.coordinator = coordinator
        }

        static func make(
            members: UInt64 = 3, seeing: WriteContext = .everythingHere, precondition: Precondition = .none,
            configuration: ShardConfiguration = ShardConfiguration()
        ) throws -> Sender {
            let ring = try #require(RingConfiguration(partitions: 32, replicas: 3))
            func makeRing(_ holdings: (NodeID) -> PartitionSet) -> HashRing {
                let records = (1...members).map { number in
                    let id = NodeID(high: 0, low: number)
                    return Member(
                        id: id, name: "\(number)", host: "10.0.0.\(number)", port: 7400, state: .up,
                        holdings: holdings(id), softwareVersion: Member.ownSoftwareVersion, bootID: number)
                }
                return HashRing(Membership(records), configuration: ring)
            }
            let placement = makeRing { _ in .none(of: 32) }
            let hashRing = makeRing { id in
                placement.partitions.reduce(into: PartitionSet.none(of: 32)) { held, partition in
                    if placement.ownerIDs(of: partition).contains(id) { held.insert(partition) }
                }
            }
            let own = NodeID(high: 0, low: 1)
            let view = ClusterView(ring: hashRing, own: own, unreachable: [])
            let key = try #require(
                (0..<64).lazy.map { ByteBuffer(string: "key-\($0)") }.first { key in
                    let owners = view.ring.ownerIDs(of: view.ring.partition(of: Token(key: key)))
                    return members == 3 ? owners.first != own : !owners.contains(own)
                })
            return Sender(
                shard: RequestShard(configuration: configuration, view: view),
                put: PutRequest(
                    key: key, content: .value(ByteBuffer(string: "1"), contentType: ""), seeing: seeing,
                    precondition: precondition),
                coordinator: view.ring.ownerIDs(of: view.ring.partition(of: Token(key: key)))[0])
        }

        mutating func receive(_ event: RequestEvent) -> [RequestEffect] {
            shard.receive(event, at: now, into: &effects)
            return effects.takeAll()
        }

        /// Lets time pass, with all alarms in between.
        mutating func wait(_ duration: Duration) -> [RequestEffect] {
            let end = now.advanced(by: duration)
            var all: [RequestEffect] = []
            while let next = shard.nextDeadline, next <= end {
                now = max(next, now)
                shard.expire(at: now, into: &effects)
                all += effects.takeAll()
            }
            now = end
            return all
        }

        mutating func submit(client: UInt64 = 1) -> [RequestEffect] {
            receive(.request(.put(put), from: .client(client)))
        }

        /// Answers the question for the coordinator's time.
        mutating func reportTime(_ effects: [RequestEffect]) throws -> [RequestEffect] {
            guard case .send(.time, let node, let call)? = effects.first else {
                Issue.record("the coordinator is not asked for its time: \(effects)")
                return []
            }
            #expect(node == coordinator)
            return receive(.replicaResponse(call, .time(NodeTime(bootID: 9, instant: now))))
        }
    }

    private func response(in effects: [RequestEffect]) -> KeyResponse? {
        for case .reply(let response, _) in effects { return response }
        return nil
    }

    @Test(
        arguments: [
            (QuorumSize.all, nil, .all), (.one, nil, .one), (.all, .one, .one), (.count(0), nil, .count(1)),
            (.count(17), nil, .count(16)),
        ] as [(QuorumSize, QuorumSize?, QuorumSize)])
    func `a forwarded write has its own W, or else that of the node that has received it`(
        ofNode: QuorumSize, ofRequest: QuorumSize?, sent: QuorumSize
    ) throws {
        var configuration = ShardConfiguration()
        configuration.write = ofNode
        var sender = try Sender.make(configuration: configuration)
        var put = sender.put
        put.options.write = ofRequest
        let effects = try sender.reportTime(sender.receive(.request(.put(put), from: .client(1))))
        guard case .send(.coordinate(let forwarded, _, _), _, _)? = effects.first else {
            Issue.record("\(effects)")
            return
        }
        #expect(forwarded.options.write == sent)
    }

    @Test func `a write is sent once the coordinator has reported its time, and the next one at once`() throws {
        var sender = try Sender.make()
        let first = try sender.reportTime(sender.submit())
        guard case .send(.coordinate(_, _, let lease?), sender.coordinator, let call)? = first.first else {
            Issue.record("\(first)")
            return
        }
        #expect(lease.start.bootID == 9 && lease.duration == ShardConfiguration().leaseDuration)
        sender.now = sender.now.advanced(by: .milliseconds(5))
        let written = KeyResponse.failed(.preconditionFailed)
        let time = NodeTime(bootID: 9, instant: sender.now)
        #expect(response(in: sender.receive(.replicaResponse(call, .coordinated(written, at: time)))) == written)

        guard case .send(.coordinate(_, _, let next?), _, _)? = sender.submit().first else {
            Issue.record("the coordinator is asked for its time again")
            return
        }
        #expect(next.start == time)
        #expect(sender.wait(.milliseconds(31)).isEmpty)
        guard case .send(.time, _, _)? = sender.submit(client: 2).first else {
            Issue.record("an old time is used")
            return
        }
    }

    @Test(arguments: [false, true])
    func `a farewell passes a write on, unless its connection was lost before`(wasLost: Bool) throws {
        var sender = try Sender.make()
        _ = try sender.reportTime(sender.submit())
        if wasLost {
            #expect((sender.receive(.lost(sender.coordinator)) + sender.receive(.reached(sender.coordinator))).isEmpty)
        }
        let other = NodeTime(bootID: 10, instant: sender.now)
        #expect(sender.receive(.replicaResponse(.farewell, .farewell(other))).isEmpty)
        let effects = sender.receive(.replicaResponse(.farewell, .farewell(NodeTime(bootID: 9, instant: sender.now))))
        #expect(effects.isEmpty == wasLost && response(in: effects) == nil)
        guard case .send(.time, sender.coordinator, _)? = sender.submit(client: 2).first else {
            Issue.record("a write is sent to a node that has stopped")
            return
        }
    }

    @Test func `if a coordinator does not report its time, another node takes over, and later writes avoid it`() throws
    {
        var sender = try Sender.make(seeing: .seen(CausalContext()))
        guard case .send(.time, _, let question)? = sender.submit().first else {
            Issue.record("the coordinator is not asked for its time")
            return
        }
        let next = sender.wait(.milliseconds(300))
        let others = next.compactMap { effect -> NodeID? in
            switch effect {
            case .send(_, let node, _): node
            case .store(_, .write): sender.shard.view.own
            default: nil
            }
        }
        #expect(others.count == 1 && others.first != sender.coordinator)
        for case .send(_, let node, _) in sender.submit(client: 2) {
            #expect(node != sender.coordinator)
        }
        // It replies after all.
        let time = NodeTime(bootID: sender.coordinator.low, instant: sender.now)
        _ = sender.receive(.replicaResponse(question, .time(time)))
        guard case .send(.time, sender.coordinator, _)? = sender.submit(client: 3).first else {
            Issue.record("the coordinator is still avoided")
            return
        }
    }

    @Test func `while one node is silent and the others are slow, the first that replies gets the write`() throws {
        var sender = try Sender.make(members: 5)
        var questions: [(node: NodeID, call: CallID)] = []
        var effects = sender.submit()
        while questions.count < 3 {
            for case .send(.time, let node, let call) in effects { questions.append((node, call)) }
            effects = sender.wait(.milliseconds(100))
        }
        // The second node replies when the third one is asked.
        let (node, call) = questions[1]
        effects = sender.receive(.replicaResponse(call, .time(NodeTime(bootID: node.low, instant: sender.now))))
        guard case .send(.coordinate, node, let sent)? = effects.first else {
            Issue.record("the write is not sent: \(effects)")
            return
        }
        // The others reply too late: the write has its coordinator.
        for (node, call) in [questions[0], questions[2]] {
            #expect(
                sender.receive(.replicaResponse(call, .time(NodeTime(bootID: node.low, instant: sender.now)))).isEmpty)
        }
        let written = KeyResponse.failed(.preconditionFailed)
        let time = NodeTime(bootID: node.low, instant: sender.now)
        #expect(response(in: sender.receive(.replicaResponse(sent, .coordinated(written, at: time)))) == written)
    }

    @Test func `if a coordinator stops after it has received a write, the outcome is unknown after its lease`() throws {
        var sender = try Sender.make()
        _ = try sender.reportTime(sender.submit())
        #expect(response(in: sender.wait(.milliseconds(600))) == nil)
        guard case .failed(.unavailable(_, _, _, .unknown))? = response(in: sender.wait(.milliseconds(200))) else {
            Issue.record("no response")
            return
        }
        #expect(sender.shard.workCount == 0)
    }

    @Test func `a coordinator that is running and slow has until the deadline`() throws {
        var sender = try Sender.make()
        _ = try sender.reportTime(sender.submit())
        var answered: KeyResponse?
        while answered == nil {
            let effects = sender.wait(.milliseconds(300))
            answered = response(in: effects)
            sender.now = sender.now.advanced(by: .milliseconds(1))
            for case .send(.time, _, let call) in effects {
                _ = sender.receive(.replicaResponse(call, .time(NodeTime(bootID: 9, instant: sender.now))))
            }
        }
        #expect(sender.now >= Instant.zero.advanced(by: .nanoseconds(ShardConfiguration().timeout)))
        guard case .failed(.timeout(_, _, _, .unknown))? = answered else {
            Issue.record("\(String(describing: answered))")
            return
        }
    }

    @Test func `if the connection is lost, the response waits until the coordinator cannot apply the write`() throws {
        var sender = try Sender.make()
        _ = try sender.reportTime(sender.submit())
        #expect(response(in: sender.receive(.lost(sender.coordinator))) == nil)
        #expect(response(in: sender.wait(.milliseconds(600))) == nil)
        #expect(response(in: sender.wait(.milliseconds(80))) != nil)
    }

    @Test func `a write that is too late is sent again with a longer lease`() throws {
        var sender = try Sender.make()
        var effects = try sender.reportTime(sender.submit())
        var durations: [Int64] = []
        while case .send(.coordinate(_, _, let lease), sender.coordinator, let call)? = effects.first,
            durations.count < 9
        {
            durations.append(lease?.duration ?? 0)
            sender.now = sender.now.advanced(by: .milliseconds(1))
            effects = sender.receive(.replicaResponse(call, .tooLate(NodeTime(bootID: 9, instant: sender.now))))
        }
        #expect(durations.count == 5 && durations[0] == 600_000_000 && durations[1] == 2_400_000_000)
        #expect(durations[2] > 4_000_000_000, "the lease ends with the deadline")
        #expect(!effects.isEmpty && response(in: effects) == nil, "another node takes over")
    }

    @Test func `a lease that counts from an old reading of the clock is longer by its age`() throws {
        let view = try Sender.make().shard.view
        let request = PutRequest(key: ByteBuffer(string: "key"), content: .tombstone)
        let put = ReceivedPut(
            .plain(request), of: .client(1), under: view, began: .zero, deadline: .zero.advanced(by: .seconds(5)))
        var work = ForwardWork(put: put, plan: ReplicaPlan(view: view, token: put.token, down: DownNodes()), current: 0)
        var (clocks, leases) = (CoordinatorClocks(), [Int64?]())
        clocks.record(NodeTime(bootID: 9, instant: .zero), of: work.coordinator, sent: .zero, at: .zero)
        for age in [10, 500] {
            var context = ShardContext(
                configuration: ShardConfiguration(), view: view, down: DownNodes(),
                now: .zero.advanced(by: .milliseconds(age)),
                forgettings: 0, isStopping: false, busyReporter: BusyReporter(), effects: Effects())
            _ = work.send(as: CallID.ignored.slot, lateCount: 0, clocks, &context)
            for case .send(.coordinate(_, _, let lease), _, _) in context.effects.takeAll() {
                leases.append(lease?.duration)
            }
        }
        #expect(leases == [600_000_000, 1_100_000_000])
    }

    @Test func `if only a question for the time cannot be sent, no other node coordinates the write`() throws {
        var sender = try Sender.make()
        _ = try sender.reportTime(sender.submit())
        let effects = sender.wait(.milliseconds(300))
        guard case .send(.time, sender.coordinator, let call)? = effects.first else {
            Issue.record("the coordinator is not asked again: \(effects)")
            return
        }
        #expect(sender.receive(.notSent(call)).isEmpty)
        #expect(response(in: sender.wait(.seconds(1))) != nil)
    }

    @Test func `a write with a precondition waits for a slow holder, and does not go to a fallback`() throws {
        var sender = try Sender.make(members: 5, precondition: .absent)
        var asked: [NodeID] = []
        var effects = sender.submit()
        while sender.now < Instant.zero.advanced(by: .seconds(4)) {
            for case .send(.time, let node, _) in effects { asked.append(node) }
            #expect(response(in: effects) == nil)
            effects = sender.wait(.milliseconds(100))
        }
        #expect(Set(asked) == Set(sender.owners) && asked.count > 3)
    }

    /// The age of the lease's start in milliseconds, the boot ID in it, and whether the write is applied.
    private static let leases: [(Int64, UInt64, Bool)] = [(599, 9, true), (601, 9, false), (0, 8, false)]

    @Test(arguments: leases)
    func `a coordinator applies a write only within its lease`(age: Int64, bootID: UInt64, isApplied: Bool) throws {
        var sender = try Sender.make(seeing: .seen(CausalContext()))
        var configuration = ShardConfiguration()
        configuration.bootID = 9
        sender.shard = RequestShard(configuration: configuration, view: sender.shard.view)
        sender.now = Instant(nanoseconds: 1_000_000_000)
        let ring = sender.shard.view.ring
        let replicas = ring.replicas(of: ring.partition(of: Token(key: sender.put.key)))
        let start = sender.now.advanced(by: .milliseconds(-age))
        let lease = WriteLease(start: NodeTime(bootID: bootID, instant: start), duration: 600_000_000)
        let effects = sender.receive(
            .replicaRequest(
                .coordinate(
                    .plain(sender.put), view: PlacementView(epoch: ring.epoch, fingerprint: replicas.fingerprint),
                    lease: lease),
                from: .connection(1, requestID: 2)))
        switch effects.first {
        case .store(let call, .write(let write))?:
            #expect(isApplied && write.latest == start.advanced(by: .milliseconds(600)))
            // It waited for the disk until then.
            guard case .answerPeer(.tooLate, _)? = sender.receive(.prepared(call, .refused(.tooLate))).first else {
                Issue.record("the sender does not learn that the write was too late")
                return
            }
        case .answerPeer(.tooLate(let time), _)?:
            #expect(!isApplied && time == NodeTime(bootID: 9, instant: sender.now))
        default:
            Issue.record("\(effects)")
        }
    }
}
