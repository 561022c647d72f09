import Causality
import Coordinator
import Hashing
import NodeRequests
import Ring
import StateMachines
import Storage
import StoreFixture
import Testing
import VirtualDisk

@Suite struct HashReadTests {
    private static let key = ByteBuffer(string: "key")
    private static let token = Token(key: key).value
    private static let ids = (1...3).map { NodeID(high: 0, low: UInt64($0)) }
    private static let object: Object = {
        var object = Object()
        object.write(
            .value(ByteBuffer(string: "MARK"), contentType: ""), timestamp: .zero, seeing: .everythingHere,
            as: ActorID(node: ids[1], epoch: 1))
        return object
    }()
    private static let hash = object.hash(key: key)

    /// A read at the first of three nodes, and what it has done so far.
    private final class Read {
        var shard: RequestShard
        var load = CallID.ignored
        var sent: [(call: CallID, hash: UInt64?)] = []
        var known: [KnownCopy?] = []
        var replies: [KeyResponse] = []

        init(_ size: QuorumSize = .quorum) throws {
            let members = ids.map { id in
                Member(id: id, name: "\(id.low)", host: "h", port: 7400, state: .up, holdings: .all(of: 32))
            }
            let ring = HashRing(Membership(members), configuration: try #require(RingConfiguration(partitions: 32)))
            shard = RequestShard(
                configuration: ShardConfiguration(), view: ClusterView(ring: ring, own: ids[0], unreachable: []))
            handle(.request(.get(GetRequest(key: key, options: RequestOptions(read: size))), from: .client(1)))
        }

        /// Passes an event, or else the next alarm.
        func handle(_ event: RequestEvent?) {
            var effects = Effects<RequestEffect>()
            if let event {
                shard.receive(event, at: .zero, into: &effects)
            } else {
                shard.expire(at: shard.nextDeadline ?? .zero, into: &effects)
            }
            for effect in effects.takeAll() {
                if case .load(let call, _, _, let copy) = effect { (load, known) = (call, known + [copy]) }
                if case .send(.read(_, _, _, let hash), _, let call) = effect { sent.append((call, hash)) }
                if case .reply(let response, _) = effect { replies.append(response) }
            }
        }
    }

    @Test func `the other replica gets the hash of the own copy, and its agreement completes the read`() throws {
        let read = try Read()
        #expect(read.sent.isEmpty)
        read.handle(.loaded(read.load, .success(Self.object)))
        try #require(read.sent.map(\.hash) == [Self.hash] && read.replies.isEmpty)
        read.handle(.replicaResponse(read.sent[0].call, .same))
        #expect(read.replies == [.found(Self.object)] && read.shard.workCount == 0)
    }

    @Test(arguments: [false, true]) func `if the own store is slow or damaged, both others send their copies`(
        isSlow: Bool
    ) throws {
        let read = try Read()
        read.handle(isSlow ? nil : .loaded(read.load, .failure(.damaged)))
        #expect(read.sent.map(\.hash) == [nil, nil])
        for (call, _) in read.sent { read.handle(.replicaResponse(call, .copy(Self.object))) }
        #expect(read.replies == [.found(Self.object)])
    }

    @Test func `agreement with a hash that was not sent is a failure`() throws {
        let read = try Read()
        read.handle(.loaded(read.load, .success(nil)))
        read.handle(.replicaResponse(try #require(read.sent.first).call, .same))
        #expect(read.replies.isEmpty && read.sent.map(\.hash) == [nil, nil])
    }

    @Test func `a read of all replicas has no hash`() throws {
        #expect(try Read(.all).sent.map(\.hash) == [nil, nil])
    }

    @Test func `the hash and the agreement have their bytes on the wire`() throws {
        let request = PeerRequest.read(key: Self.key, view: PlacementView(epoch: .zero, fingerprint: 1), knownHash: 7)
        var (question, answer) = (ByteBuffer(), ByteBuffer())
        request.encode(into: &question)
        PeerResponse.same.encode(into: &answer)
        #expect(Array(question.readableBytesView.suffix(11)) == [30, 0, 8, 0, 0, 0, 0, 0, 0, 0, 7])
        #expect(Array(answer.readableBytesView) == [12])
        #expect(try PeerRequest(decoding: &question) == request)
        #expect(try PeerResponse(decoding: &answer, to: .read) == .same)
    }

    @Test func `a read can have a generation, a trace and a hash`() throws {
        let request = PeerRequest.read(
            key: Self.key, view: PlacementView(epoch: .zero, fingerprint: 1), generation: ReapGeneration(9),
            knownHash: 7)
        var (bytes, trace) = (ByteBuffer(), TraceCarrier?.none)
        var carrier = TraceCarrier()
        carrier["a"] = "b"
        request.encode(into: &bytes, trace: carrier)
        #expect(try PeerRequest(decoding: &bytes, trace: &trace) == request && trace != nil)
    }

    @Test(arguments: [true, false]) func `a replica compares hashes only under the membership of the reader`(
        isSame: Bool
    ) throws {
        let replica = try Read()
        let ring = replica.shard.view.ring
        let fingerprint = ring.replicas(of: ring.partition(of: ring.tokenSpace.token(of: Self.key))).fingerprint
        let view = PlacementView(epoch: isSame ? ring.epoch : .zero, fingerprint: fingerprint)
        replica.handle(
            .replicaRequest(.read(key: Self.key, view: view, knownHash: 7), from: .connection(1, requestID: 1)))
        #expect(replica.known == [nil, isSame ? KnownCopy(hash: 7, forgettings: 0) : nil])
    }

    @Test(arguments: ["damage", "loss", "suspension", "forgetting"])
    func `a store agrees without its disk, unless it has a doubt`(doubt: String) throws {
        let disk = VirtualFileSystem()
        let fixture = try StoreFixture(on: disk, durability: .sync)
        let (store, known) = (fixture.store, KnownCopy(hash: Self.hash, forgettings: 0))
        _ = store.prepare(.merge(token: Self.token, key: Self.key, object: Self.object), wall: 1)
        try store.commit()
        let calls = disk.callCount
        #expect(store.reader.has(known, at: Self.token) && disk.callCount == calls)
        #expect(!store.reader.has(KnownCopy(hash: Self.hash ^ 1, forgettings: 0), at: Self.token))

        switch doubt {
        case "damage":
            for offset in 64..<256 { disk.flipBits(1, in: "data/store/segment-0000000001.log", at: offset) }
            #expect(throws: StorageFailure.damaged) { try store.reader.read(token: Self.token, key: Self.key) }
        case "loss": try fixture.engine.assumeLoss()
        case "suspension": _ = store.prepare(.reaping(.suspend), wall: 1)
        default: #expect(store.reader.voidsFirstVote())
        }
        #expect(!store.reader.has(known, at: Self.token))
    }
}
