import Causality
import ClusterMessages
import Coordinator
import Gossip
import NodeControl
import ReplicaSync
import Ring
import StateMachines

/// A generator of messages of every form, with small and large numbers, and short and long texts.
struct MessageGenerator {
    private var random: SeededGenerator

    init(seed: UInt64) {
        random = SeededGenerator(seed: seed)
    }

    /// Returns one message of every type.
    mutating func messages() -> [any Message] {
        [
            request(), response(), failure(), replicaRequest(), replicaResponse(), handoffRequest(), handoffResponse(),
            exchange(), pushPullReply(), query(), statistics(), formationNote(),
        ]
    }

    mutating func request() -> KeyRequest {
        coin() ? .get(GetRequest(key: key(), options: options())) : .put(put())
    }

    mutating func response() -> KeyResponse {
        switch random.below(4) {
        case 0: .found(object())
        case 1: .absent
        case 2: .written(dot: dot(), object: coin() ? object() : nil)
        default: .failed(failure())
        }
    }

    mutating func failure() -> RequestFailure {
        let outcome: RequestFailure.Outcome = coin() ? .unknown : .notApplied
        return switch random.below(14) {
        case 9, 10: .denied(text(below: 200))
        case 11: coin() ? .timeIsDisputed : .valueIsStructured
        case 12: .full(text(below: 200), outcome: outcome)
        case 8: .unattainable(coin() ? .pr : .dw, required: count(), replicas: count())
        case 0:
            .unavailable(
                required: count(), available: count(), missing: list(below: 5) { $0.missing() }, outcome: outcome)
        case 1:
            .timeout(
                required: count(), available: count(), missing: list(below: 5) { $0.missing() }, outcome: outcome)
        case 2: .busy(retryAfterMilliseconds: count())
        case 3: .tooLarge(limit: count())
        case 4: .tooManySiblings(limit: count())
        case 5: .preconditionFailed
        case 6: .invalid(text(below: 200))
        default: .storage(text(below: 200), outcome: outcome)
        }
    }

    mutating func missing() -> MissingMember { MissingMember(id: node(), name: text(below: 10)) }

    mutating func replicaRequest() -> PeerRequest {
        switch random.below(6) {
        case 4: .time
        case 0: .read(key: key(), view: view())
        case 1: .store(key: key(), object: object(), purpose: .write(view()))
        case 2: .store(key: key(), object: object(), purpose: .fallback)
        case 3: .store(key: key(), object: object(), purpose: .repair)
        default:
            .coordinate(
                .plain(put()), view: view(), lease: coin() ? WriteLease(start: time(), duration: Int64(count())) : nil)
        }
    }

    mutating func replicaResponse() -> PeerResponse {
        switch random.below(9) {
        case 6: .tooLate(time())
        case 7: .time(time())
        case 0: .copy(coin() ? object() : nil)
        case 1: .stored(durable: coin())
        case 2: .coordinated(response(), at: coin() ? time() : nil)
        case 3: .differentView(epoch())
        case 4: .busy
        case 5: .damaged
        default: .failed
        }
    }

    mutating func time() -> NodeTime {
        NodeTime(bootID: number(), instant: Instant(nanoseconds: Int64(truncatingIfNeeded: number())))
    }

    mutating func handoffRequest() -> HandoffRequest {
        switch random.below(12) {
        case 0:
            .pull(
                PullRequest(
                    partitions: partitions(), from: number(), byteLimit: count(),
                    known: coin() ? KnownEntries(offered(), through: number()) : KnownEntries(), epoch: epoch()
                ).with(placement: coin() ? number() : nil))
        case 1: .offer(OfferRequest(partition: partition(), entries: offered(), epoch: epoch()))
        case 2: .inspect(.digests(partitions(), groupSize: 1), epoch: epoch())
        case 3: .inspect(.cells(.all(of: 64), Int(random.below(300))..<300, seed: number()), epoch: epoch())
        case 4: .inspect(.list(partitions(), from: number(), limit: Int(random.below(4097))), epoch: epoch())
        case 5: .inspect(coin() ? .missing(offered()) : .load(offered(), byteLimit: count()), epoch: epoch())
        case 6: .direct(coin() ? .compare : .resume, epoch: epoch())
        case 7: .reap(.poll(ReapGeneration(number() >> 2), since: number()), epoch: epoch())
        case 8: .reap(coin() ? .confirm(offered()) : .drop(offered()), epoch: epoch())
        case 9:
            .offerDigest(
                OfferDigest(
                    partition: partition(), tokens: 0...number(), entryCount: Int(random.below(4097)), digest: number(),
                    epoch: epoch()))
        case 10:
            .bulk(
                BulkRequest(
                    partitions: partitions(),
                    step: coin() ? .begin(storedCount: count()) : .read(0..<number(), byteLimit: count()),
                    epoch: epoch()))
        default: .deliver(entries: entries(), epoch: epoch())
        }
    }

    mutating func offered() -> [OfferRequest.Entry] {
        list(below: 40) { OfferRequest.Entry(token: $0.number(), hash: $0.number()) }
    }

    mutating func handoffResponse() -> HandoffResponse {
        switch random.below(12) {
        case 0:
            .pulled(
                PulledBatch(
                    entries: entries(), next: coin() ? number() : nil, refused: partitions(), damaged: damaged(),
                    bytesLeft: number()))
        case 1: .wanted(Set(list(below: 60) { Int($0.random.below(4096)) }).sorted())
        case 2: .delivered
        case 3: .differentView(epoch())
        case 4: .busy
        case 5: .inspected(.digests(list(below: 9) { $0.number() }, entryCount: count()))
        case 6:
            .inspected(
                .cells(offered().map { Cell(sum: $0, checksum: 1, count: -2) }, digest: number(), entryCount: count()))
        case 7: .inspected(.listed(offered(), next: coin() ? number() : nil))
        case 8: .inspected(coin() ? .missing([1, 300]) : .loaded(entries(), count: 7))
        case 9: .bulk(.ranges(list(below: 5) { 0..<$0.number() }, byteCount: number()))
        case 10: .bulk(.batch(EncodedEntries(entries()), next: number()))
        default: .failed
        }
    }

    mutating func exchange() -> MembershipExchange {
        MembershipExchange(
            configuration: RingConfiguration(
                partitions: 1 << Int(random.below(17)), replicas: 1 + Int(random.below(16)))
                ?? .standard,
            membership: Membership(
                list(below: 6) { draw in
                    Member(
                        id: draw.node(), name: draw.text(below: 40), host: draw.text(below: 200), port: 7400,
                        httpPort: 7401, zone: draw.text(below: 40), weight: 1 + UInt32(draw.random.below(10_000)),
                        state: draw.coin() ? .up : .joining, holdings: draw.partitions(),
                        version: 1 + draw.random.below(Member.versionLimit),
                        directive: Directive(epoch: 2, kind: .leave, weight: draw.coin() ? 7 : nil))
                }))
    }

    mutating func pushPullReply() -> PushPullReply {
        guard coin() else { return .refused(coin() ? .notTakingPart : .wrongCluster) }
        let updates = list(below: 6) { draw in
            GossipAddress(host: "10.0.0.\(draw.random.below(256))", port: 7400).flatMap { address in
                GossipMember(
                    id: draw.node(), address: address, incarnation: draw.random.below(1 << 62),
                    status: GossipMember.Status.allCases[Int(draw.random.below(4))],
                    metadata: draw.bytes(below: 100)
                ).map { GossipUpdate($0, accuser: draw.coin() ? draw.node() : nil) }
            }
        }
        return .state(
            GossipState(cluster: ClusterTag(rawValue: 7), sender: node(), members: updates.compactMap(\.self)))
    }

    mutating func query() -> ClusterRequest {
        switch random.below(6) {
        case 0: .cluster
        case 1: .ring
        case 2: .plan(key())
        case 3: .commit(key())
        case 4: .list(ListRequest(prefix: key(), cursor: number(), limit: Int(random.below(1001))))
        default: .locate(key: key())
        }
    }

    mutating func statistics() -> NodeStatistics {
        var statistics = NodeStatistics(
            keys: number(), bytes: number(), hintsPending: number(),
            transfers: list(below: 8) { draw in
                TransferProgress(
                    from: draw.node(), to: draw.node(), partition: draw.partition(), bytes: draw.number(),
                    bytesTotal: draw.number(), millisecondsLeft: draw.coin() ? draw.number() : nil)
            })
        // With two extension fields, a message that is cut between them would be another one.
        if coin() {
            statistics.damagedRecords = number()
        } else if coin() {
            if coin() { statistics.readRepairs = number() } else { statistics.quarantinedKeys = number() }
        } else {
            statistics.partitionSizes = list(below: 8) { $0.number() }
        }
        return statistics
    }

    mutating func formationNote() -> FormationNote {
        FormationNote(
            expected: 2 + Int(random.below(63)),
            configuration: RingConfiguration(partitions: 1 << Int(random.below(17)), clusterID: number()) ?? .standard,
            member: Member(id: node(), name: text(below: 40), host: "h", port: 7400, holdings: partitions()),
            promise: coin() ? newNode() : nil, followedClusterID: number(), contacts: list(below: 5) { $0.newNode() })
    }

    private mutating func newNode() -> NewNode {
        NewNode(id: node(), name: text(below: 40), host: text(below: 200), port: UInt16(random.below(65_536)))
    }
}

// The parts of messages.
extension MessageGenerator {
    private mutating func put() -> PutRequest {
        let preconditions: [Precondition] = [.none, .absent, .present, .unchanged(since: context())]
        return PutRequest(
            key: key(), content: content(), seeing: coin() ? .everythingHere : .seen(context()),
            precondition: preconditions[Int(random.below(4))], expiry: expiry(), returnsObject: coin(),
            options: options())
    }

    private mutating func expiry() -> Expiry {
        let milliseconds = 1 + (number() >> 1)
        return coin() ? .never : coin() ? .at(milliseconds: milliseconds) : .after(milliseconds: milliseconds)
    }

    private mutating func options() -> RequestOptions {
        var options = RequestOptions(
            read: size(), write: size(), primaryRead: size(), primaryWrite: size(), durableWrite: size(),
            sloppy: coin(), timeout: coin() ? nil : Int64(count()))
        (options.readsLocally, options.writesLocally) = (random.chance(1, in: 5), random.chance(1, in: 5))
        return options
    }

    private mutating func size() -> QuorumSize? {
        let sizes: [QuorumSize?] = [nil, .one, .quorum, .all, .count(1 + UInt8(random.below(16)))]
        return sizes[Int(random.below(5))]
    }

    mutating func object() -> Object {
        var object = Object()
        for _ in 0..<random.below(4) {
            object.write(
                content(), expiry: coin() ? 0 : number(), timestamp: HybridTimestamp(rawValue: number()),
                seeing: coin() ? .everythingHere : .seen(context()), as: actor())
        }
        return object
    }

    private mutating func content() -> Sibling.Content {
        random.chance(1, in: 4) ? .tombstone : .value(bytes(below: 200), contentType: text(below: 30))
    }

    private mutating func context() -> CausalContext {
        CausalContext(list(below: 5) { $0.dot() })
    }

    private mutating func dot() -> Dot {
        Dot(actor: actor(), counter: 1 + random.below(coin() ? 4 : Dot.counterLimit / 2))
    }

    private mutating func actor() -> ActorID { ActorID(node: node(), epoch: 1 + random.below(3)) }

    private mutating func entries() -> [TransferEntry] {
        list(below: 6) { TransferEntry(key: $0.key(), object: $0.object()) }
    }

    private mutating func view() -> PlacementView { PlacementView(epoch: epoch(), fingerprint: number()) }

    private mutating func epoch() -> RingEpoch { RingEpoch(measure: number(), digest: number()) }

    private mutating func partitions() -> PartitionSet {
        let bits = random.below(11)
        var set = PartitionSet.none(of: 1 << Int(bits))
        for _ in 0..<random.below(30) {
            set.insert(PartitionID(index: UInt32(random.below(1 << bits))))
        }
        return set
    }

    private mutating func damaged() -> PartitionSet? {
        let partitions = partitions()
        return partitions.isEmpty ? nil : partitions
    }

    private mutating func partition() -> PartitionID { PartitionID(index: UInt32(random.below(65_536))) }

    private mutating func node() -> NodeID {
        // Few of them, so that contexts and memberships share actors and nodes.
        coin() ? NodeID(high: 0, low: 1 + random.below(3)) : NodeID(from: &random)
    }

    private mutating func key() -> ByteBuffer {
        var key = bytes(below: 30)
        key.writeInteger(UInt8(random.below(256)))
        return key
    }

    private mutating func bytes(below limit: UInt64) -> ByteBuffer {
        ByteBuffer(bytes: list(below: limit) { UInt8($0.random.below(256)) })
    }

    private mutating func text(below limit: UInt64) -> String {
        let characters = Array("abz09 é🧸")
        return String(list(below: limit / 4) { characters[Int($0.random.below(8))] })
    }

    private mutating func number() -> UInt64 { random.next() >> random.below(64) }

    private mutating func count() -> Int { Int(number() >> 1) }

    private mutating func coin() -> Bool { random.chance(1, in: 2) }

    private mutating func list<Element>(
        below limit: UInt64, _ draw: (inout MessageGenerator) -> Element
    ) -> [Element] {
        (0..<random.below(max(limit, 1))).map { _ in draw(&self) }
    }
}

extension PullRequest {
    /// Gives the pull at most one extension field, since a message that is cut between two is valid.
    fileprivate func with(placement: UInt64?) -> PullRequest {
        var request = self
        if known == KnownEntries() { request.placement = placement }
        return request
    }
}
