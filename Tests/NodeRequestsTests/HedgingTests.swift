import Causality
import Coordinator
import NodeRequests
import Ring
import StateMachines
import Storage
import Testing

/// Tests of reads that ask further replicas only if the first ones are slow.
@Suite struct HedgingTests {
    private static let ids = (1...3).map { NodeID(high: 0, low: UInt64($0)) }

    /// A shard on the first of three nodes, which all hold every partition.
    private struct Run: ~Copyable {
        var shard: RequestShard
        var effects = Effects<RequestEffect>()
        var now = Instant.zero

        init(isHedging: Bool = true) throws {
            var configuration = ShardConfiguration()
            configuration.isHedging = isHedging
            let members = HedgingTests.ids.map { id in
                Member(
                    id: id, name: "\(id.low)", host: "10.0.0.\(id.low)", port: 7400, state: .up, holdings: .all(of: 32))
            }
            let ring = HashRing(Membership(members), configuration: try #require(RingConfiguration(partitions: 32)))
            shard = RequestShard(
                configuration: configuration,
                view: ClusterView(ring: ring, own: HedgingTests.ids[0], unreachable: []))
        }

        mutating func receive(_ event: RequestEvent) -> Output {
            shard.receive(event, at: now, into: &effects)
            return Output(effects.takeAll())
        }

        mutating func wait(_ duration: Duration) -> Output {
            now = now.advanced(by: duration)
            shard.expire(at: now, into: &effects)
            return Output(effects.takeAll())
        }

        mutating func get(_ options: RequestOptions = RequestOptions(), key: String = "key") -> Output {
            receive(.request(.get(GetRequest(key: ByteBuffer(string: key), options: options)), from: .client(1)))
        }

        /// Begins a read of a majority, which asks another node once the local store has returned a copy.
        mutating func read(finding copy: Object?, key: String = "key") throws -> Output {
            let began = get(key: key)
            try #require(began.loads.count == 1 && began.sent.isEmpty)
            return receive(.loaded(began.loads[0], .success(copy)))
        }
    }

    /// The relevant effects of a shard.
    private struct Output {
        var loads: [CallID] = []
        var sent: [CallID] = []
        var asked: [NodeID] = []
        var replies: [KeyResponse] = []
        var hedges = 0
        var repairs = 0

        init(_ effects: [RequestEffect]) {
            for effect in effects {
                switch effect {
                case .load(let call, _, _, _): loads.append(call)
                case .send(.read, let node, let call):
                    sent.append(call)
                    asked.append(node)
                case .send(.store, _, _): repairs += 1
                case .reply(let response, _): replies.append(response)
                case .observe(.hedged): hedges += 1
                default: break
                }
            }
        }
    }

    @Test func `the reads of one moment ask the same node, and later ones all nodes`() throws {
        var run = try Run()
        var partners: Set<NodeID> = []
        for moment in 0..<16 {
            var asked: [NodeID] = []
            for number in 0..<16 { asked += try run.read(finding: nil, key: "\(moment)-\(number)").asked }
            #expect(asked.count == 16 && Set(asked).count == 1)
            partners.formUnion(asked)
            run.now = run.now.advanced(by: .milliseconds(1))
        }
        #expect(partners == Set(Self.ids.dropFirst()))
    }

    private static let object: Object = {
        var object = Object()
        object.write(
            .tombstone, timestamp: HybridTimestamp(milliseconds: 1), seeing: .everythingHere,
            as: ActorID(node: ids[0], epoch: 1))
        return object
    }()

    @Test func `a read asks the local store and one other replica, and finishes with these two answers`() throws {
        var run = try Run()
        let began = try run.read(finding: Self.object)
        try #require(began.sent.count == 1 && began.replies.isEmpty)
        let end = run.receive(.replicaResponse(began.sent[0], .same))
        #expect(end.replies == [.found(Self.object)])
        #expect(end.repairs == 0 && end.sent.isEmpty)
        #expect(run.shard.workCount == 0)
        #expect(run.wait(.seconds(1)).hedges == 0)
    }

    @Test func `a slow read asks the third replica, and uses its answer`() throws {
        var run = try Run()
        let began = try run.read(finding: nil)
        let due = try #require(run.shard.nextDeadline)
        let hedged = run.wait(.nanoseconds(run.now.nanoseconds(to: due)))
        #expect(hedged.hedges == 1)
        #expect(hedged.sent.count == 1)
        #expect(run.receive(.replicaResponse(hedged.sent[0], .copy(nil))).replies == [.absent])
        _ = run.receive(.replicaResponse(began.sent[0], .copy(nil)))
        #expect(run.shard.workCount == 0)
    }

    @Test func `a replica that fails or disagrees about the partition is replaced at once`() throws {
        for isLost in [true, false] {
            var run = try Run()
            let began = try run.read(finding: nil)
            let response = isLost ? PeerResponse.failed : .differentView(.zero)
            let next = run.receive(.replicaResponse(began.sent[0], response))
            #expect(next.sent.count == 1)
            #expect(next.hedges == 0)
            #expect(run.receive(.replicaResponse(next.sent[0], .copy(nil))).replies == [.absent])
            #expect(run.wait(.seconds(10)).replies.isEmpty)
            // The confirmation ends with its first alarm after the get that has taken over.
            #expect(run.wait(.milliseconds(300)).replies.isEmpty)
            #expect(run.shard.workCount == 0)
        }
    }

    @Test func `a read of all replicas asks all at once, and so does every read without hedging`() throws {
        var run = try Run()
        let all = run.get(RequestOptions(read: .all))
        #expect(all.loads.count + all.sent.count == 3)
        #expect(run.wait(.milliseconds(200)).hedges == 0)
        var off = try Run(isHedging: false)
        let began = off.get()
        #expect(began.loads.count + began.sent.count == 3)
        #expect(off.wait(.milliseconds(200)).hedges == 0)
    }

    @Test func `the delay converges to the 95th percentile of the answer times`() {
        let seed: UInt64 = 95
        var generator = SeededGenerator(seed: seed)
        var delay = HedgeDelay(within: 1_000_000...300_000_000)
        for mean in [5_000_000, 50_000_000, 3_000_000] as [UInt64] {
            var late = 0
            for read in 0..<24_000 {
                // The distribution is uniform up to twice the mean, so the percentile is known.
                let isLate = generator.below(2 * mean) >= UInt64(delay.delay)
                delay.record(inTime: isLate ? 0 : 1, late: isLate ? 1 : 0)
                late += read >= 4_000 && isLate ? 1 : 0
            }
            #expect((900...1_150).contains(late), "\(late) of 20,000, mean \(mean), seed \(seed)")
            #expect((17 * mean / 10...2 * mean).contains(UInt64(delay.delay)))
        }
    }

    @Test func `the delay stays within its bounds`() {
        var delay = HedgeDelay(within: 1_000_000...300_000_000)
        for _ in 0..<10_000 { delay.record(inTime: 1, late: 0) }
        #expect(delay.delay == 1_000_000)
        for _ in 0..<10_000 { delay.record(inTime: 0, late: 1) }
        #expect(delay.delay == 300_000_000)
    }
}
