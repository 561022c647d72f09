import Causality
import ClusterMessages
import Coordinator
import Gossip
import NodeControl
import RPCFraming
import ReplicaSync
import Ring
import StateMachines
import Testing
import ZlibDeflate

/// The bytes of every case of every message. A change of one of these is a change of the protocol: old nodes will not
/// understand it, so it needs a new protocol version.
@Suite struct GoldenMessageTests {
    // A node, a key, an object with one value, and a view of a ring, with their bytes.
    static let node = NodeID(high: 0xa1, low: 0xa2)
    static let nodeBytes = "00000000000000a1 00000000000000a2"
    static let key = ByteBuffer(string: "key")
    static let keyBytes = "03 6b6579"
    static let dot = Dot(actor: ActorID(node: node, epoch: 5), counter: 300)
    static let dotBytes = nodeBytes + "05 ac02"
    static let context = CausalContext([dot])
    /// An actor without contiguous dots, and one dot after a gap of 298.
    static let contextBytes = "01" + nodeBytes + "05 00 01 aa02"
    static let object: Object = {
        var object = Object()
        object.write(
            .value(ByteBuffer(string: "v"), contentType: "t"), timestamp: HybridTimestamp(milliseconds: 1, counter: 2),
            seeing: .everythingHere, as: ActorID(node: node, epoch: 5))
        return object
    }()
    static let objectBytes = "01 01" + nodeBytes + "05 01 00 01 00 0000000000010002 01 01 74 01 76"
    static let epoch = RingEpoch(measure: 0xe1, digest: 0xe2)
    static let epochBytes = "00000000000000e1 00000000000000e2"
    static let time = NodeTime(bootID: 0xd1, instant: Instant(nanoseconds: 0xd2))
    static let timeBytes = "00000000000000d1 00000000000000d2"
    static let view = PlacementView(epoch: epoch, fingerprint: 0xf1)
    static let viewBytes = epochBytes + "00000000000000f1"
    static let holdings: PartitionSet = {
        var set = PartitionSet.none(of: 8)
        set.insert(PartitionID(index: 1))
        set.insert(PartitionID(index: 4))
        return set
    }()
    static let holdingsBytes = "43 12"

    private func expect<Subject: Message>(
        _ message: Subject, _ golden: String..., sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let golden = bytes(golden.joined())
        #expect(encoded(message.encode) == golden, sourceLocation: sourceLocation)
        #expect(try Subject.decoded(golden) == message, sourceLocation: sourceLocation)
    }

    /// Expects the bytes of a message without its extension fields, and the value that a reader decodes from them.
    private func expectPlain<Subject: Message>(
        _ message: Subject, _ golden: String..., read: Subject, sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        let golden = bytes(golden.joined())
        #expect(encoded(message.encodePlain) == golden, sourceLocation: sourceLocation)
        #expect(try Subject.decoded(golden) == read, sourceLocation: sourceLocation)
    }

    @Test func `requests`() throws {
        try expect(KeyRequest.get(GetRequest(key: Self.key)), "01 20", Self.keyBytes)
        try expect(
            KeyRequest.get(
                GetRequest(
                    key: Self.key,
                    options: RequestOptions(
                        read: .count(16), write: .one, primaryRead: .quorum, primaryWrite: .all,
                        durableWrite: .count(1),
                        sloppy: false, timeout: 1000))),
            "01 5f 10 20 21 22 01 e807", Self.keyBytes)
        try expect(KeyRequest.get(GetRequest(key: Self.key, options: .local)), "01 23 23 23", Self.keyBytes)
        let value = Sibling.Content.value(ByteBuffer(string: "v"), contentType: "t")
        try expect(KeyRequest.put(PutRequest(key: Self.key, content: value)), "02 20", Self.keyBytes, "01 01 74 01 76")
        try expect(KeyRequest.put(PutRequest(key: Self.key, content: .tombstone)), "02 20", Self.keyBytes, "00")
        try expect(
            KeyRequest.put(
                PutRequest(
                    key: Self.key, content: value, seeing: .seen(Self.context),
                    precondition: .unchanged(since: CausalContext()), expiry: .at(milliseconds: 9), returnsObject: true)
            ),
            "02 20", Self.keyBytes, "1f 0000000000000009", Self.contextBytes, "00 01 74 01 76")
        try expect(
            KeyRequest.put(PutRequest(key: Self.key, content: .tombstone, expiry: .after(milliseconds: 9))),
            "02 20", Self.keyBytes, "40 0000000000000009")
        try expect(
            KeyRequest.put(PutRequest(key: Self.key, content: .tombstone, precondition: .absent)),
            "02 20", Self.keyBytes, "20")
        try expect(
            KeyRequest.put(
                PutRequest(key: Self.key, content: .tombstone, seeing: .seen(.init()), precondition: .present)),
            "02 20", Self.keyBytes, "32 00")
    }

    @Test func `responses`() throws {
        try expect(KeyResponse.found(Self.object), "01", Self.objectBytes)
        try expect(KeyResponse.absent, "02")
        try expect(KeyResponse.written(dot: Self.dot, object: nil), "03", Self.dotBytes)
        try expect(KeyResponse.written(dot: Self.dot, object: Self.object), "04", Self.dotBytes, Self.objectBytes)
        try expect(KeyResponse.failed(.preconditionFailed), "05 06")
    }

    @Test func `failures`() throws {
        let unavailable = RequestFailure.unavailable(
            required: 3, available: 2, missing: [MissingMember(id: Self.node, name: "n2")], outcome: .notApplied)
        try expect(unavailable, "01 00 03 02 01", Self.nodeBytes, "04 0014 01", Self.nodeBytes, "02 6e32")
        try expectPlain(
            unavailable, "01 00 03 02 01", Self.nodeBytes,
            read: .unavailable(
                required: 3, available: 2, missing: [MissingMember(id: Self.node, name: "")], outcome: .notApplied))
        let timeout = RequestFailure.timeout(
            required: 2, available: 1, missing: [MissingMember(id: Self.node, name: "")], outcome: .unknown)
        try expect(timeout, "02 01 02 01 04 0012 01", Self.nodeBytes, "00")
        try expectPlain(timeout, "02 01 02 01", read: .timeout(required: 2, available: 1, outcome: .unknown))
        let unattainable = RequestFailure.unattainable(.pr, required: 15, replicas: 3)
        let text = encoded { $0.writePrefixed(unattainable.description) }
        #expect(
            encoded(unattainable.encodePlain)
                == encoded { buffer in
                    buffer.writeInteger(UInt8(7))
                    buffer.writeImmutableBuffer(text)
                })
        #expect(encoded(unattainable.encode).readableBytesView.suffix(6).elementsEqual([5, 0, 3, 2, 15, 3]))
        #expect(try RequestFailure.decoded(encoded(unattainable.encode)) == unattainable)
        try expect(RequestFailure.busy(retryAfterMilliseconds: 300), "03 ac02")
        try expect(RequestFailure.tooLarge(limit: 1 << 20), "04 808040")
        try expect(RequestFailure.tooManySiblings(limit: 64), "05 40")
        try expect(RequestFailure.preconditionFailed, "06")
        try expect(RequestFailure.invalid("no"), "07 02 6e6f", "1c 0001 00")
        try expectPlain(RequestFailure.invalid("no"), "07 02 6e6f", read: .invalid("no"))
        try expect(ListResponse.failure(.invalid("no")), "02", "07 02 6e6f")
        try expect(RequestFailure.storage("é", outcome: .unknown), "08 01 02 c3a9")
    }

    @Test func `replica requests`() throws {
        try expect(PeerRequest.read(key: Self.key, view: Self.view), "01", Self.viewBytes, Self.keyBytes)
        try expect(
            PeerRequest.store(key: Self.key, object: Self.object, purpose: .write(Self.view)),
            "02", Self.viewBytes, Self.keyBytes, Self.objectBytes)
        try expect(
            PeerRequest.store(key: Self.key, object: Self.object, purpose: .fallback),
            "03", Self.keyBytes, Self.objectBytes)
        try expect(
            PeerRequest.store(key: Self.key, object: Self.object, purpose: .repair),
            "04", Self.keyBytes, Self.objectBytes)
        try expect(
            PeerRequest.coordinate(.plain(PutRequest(key: Self.key, content: .tombstone)), view: Self.view, lease: nil),
            "05", Self.viewBytes, "20", Self.keyBytes, "00")
        let lease = WriteLease(start: Self.time, duration: 0x0203)
        try expect(
            PeerRequest.coordinate(
                .plain(PutRequest(key: Self.key, content: .tombstone)), view: Self.view, lease: lease),
            "06", Self.viewBytes, Self.timeBytes, "0000000000000203", "20", Self.keyBytes, "00")
        try expect(PeerRequest.time, "07")
    }

    @Test func `replica responses`() throws {
        try expect(PeerResponse.copy(Self.object), "01", Self.objectBytes)
        try expect(PeerResponse.copy(nil), "02")
        try expect(PeerResponse.stored(durable: true), "03")
        try expect(PeerResponse.stored(durable: false), "04")
        let written = KeyResponse.written(dot: Self.dot, object: nil)
        try expect(PeerResponse.coordinated(written, at: nil), "05 03", Self.dotBytes)
        try expect(PeerResponse.coordinated(written, at: Self.time), "09", Self.timeBytes, "03", Self.dotBytes)
        try expectPlain(
            PeerResponse.coordinated(written, at: Self.time), "05 03", Self.dotBytes,
            read: .coordinated(written, at: nil))
        try expect(PeerResponse.tooLate(Self.time), "0a", Self.timeBytes)
        try expect(PeerResponse.time(Self.time), "0b", Self.timeBytes)
        try expect(PeerResponse.differentView(Self.epoch), "06", Self.epochBytes)
        try expect(PeerResponse.busy, "07")
        try expect(PeerResponse.storedButUnseen, "07 26 0000")
        try expect(PeerResponse.same, "0c")
        try expect(PeerResponse.lacksRoom, "08 1b 0000")
        try expect(PeerResponse.failed, "08")
        try expect(PeerResponse.damaged, "08 06 0000")
        try expectPlain(PeerResponse.damaged, "08", read: .failed)
    }

    @Test func `handoff requests`() throws {
        var pull = PullRequest(partitions: Self.holdings, from: 0xb1, byteLimit: 300, epoch: Self.epoch)
        try expect(
            HandoffRequest.pull(pull), "01", Self.epochBytes, "00000000000000b1 ac02", Self.holdingsBytes)
        pull.known = KnownEntries([OfferRequest.Entry(token: 0xb2, hash: 0xb3)], through: 0xb4)
        try expect(
            HandoffRequest.pull(pull), "01", Self.epochBytes, "00000000000000b1 ac02", Self.holdingsBytes,
            "0b 0019 00000000000000b4 01 00000000000000b2 00000000000000b3")
        pull.placement = 0xb5
        try expect(
            HandoffRequest.pull(pull), "01", Self.epochBytes, "00000000000000b1 ac02", Self.holdingsBytes,
            "0b 0019 00000000000000b4 01 00000000000000b2 00000000000000b3", "18 0008 00000000000000b5")
        try expect(
            HandoffRequest.offer(
                OfferRequest(
                    partition: PartitionID(index: 300), entries: [OfferRequest.Entry(token: 0xb1, hash: 0xb2)],
                    epoch: Self.epoch)),
            "02", Self.epochBytes, "ac02 01 00000000000000b1 00000000000000b2")
        try expect(
            HandoffRequest.offerDigest(
                OfferDigest(
                    partition: PartitionID(index: 300), tokens: 0xb1...0xb2, entryCount: 5, digest: 0xb3,
                    epoch: Self.epoch)),
            "07", Self.epochBytes, "ac02 05 00000000000000b1 00000000000000b2 00000000000000b3")
        try expectBatch(HandoffRequest.deliver(entries: Self.entries, epoch: Self.epoch), "03", Self.epochBytes)
    }

    @Test func `bulk copies`() throws {
        var request = BulkRequest(partitions: Self.holdings, step: .begin(storedCount: 300), epoch: Self.epoch)
        try expect(HandoffRequest.bulk(request), "08", Self.epochBytes, Self.holdingsBytes, "01 ac02")
        request.step = .read(0xb1..<0xb2, byteLimit: 300)
        let range = "00000000000000b1 00000000000000b2"
        try expect(HandoffRequest.bulk(request), "08", Self.epochBytes, Self.holdingsBytes, "02", range, "ac02")
        try expect(HandoffResponse.bulk(.ranges([0xb1..<0xb2], byteCount: 300)), "09 01 ac02 01", range)
        try expectBatch(
            HandoffResponse.bulk(.batch(EncodedEntries(Self.entries), next: 0xb1)), "09 02 00000000000000b1")
    }

    @Test func `handoff responses`() throws {
        let last = PulledBatch(entries: Self.entries, next: nil, refused: Self.holdings, bytesLeft: 300)
        try expectBatch(HandoffResponse.pulled(last), "02 ac02", Self.holdingsBytes)
        var batch = last
        batch.next = 0xb1
        try expectBatch(HandoffResponse.pulled(batch), "01 00000000000000b1 ac02", Self.holdingsBytes)
        batch.damaged = Self.holdings
        try expectBatch(
            HandoffResponse.pulled(batch), "01 00000000000000b1 ac02", Self.holdingsBytes, end: "02 0002 4312")
        try expect(HandoffResponse.wanted([0, 300, 4095]), "03 03 00 ac02 ff1f")
        try expect(HandoffResponse.delivered, "04")
        try expect(HandoffResponse.differentView(Self.epoch), "05", Self.epochBytes)
        try expect(HandoffResponse.busy, "06")
        try expect(HandoffResponse.failed, "07")
    }

    @Test func `the messages of anti-entropy`() throws {
        let (entry, entryBytes) = (OfferRequest.Entry(token: 0xb1, hash: 0xc2), "00000000000000b1 00000000000000c2")
        let queries: [(CopyQuery, String)] = [
            (.digests(Self.holdings, groupSize: 2), "01 \(Self.holdingsBytes) 02"),
            (.cells(Self.holdings, 3..<303, seed: 9), "02 \(Self.holdingsBytes) 03 ac02 0000000000000009"),
            (.list(Self.holdings, from: 9, limit: 300), "03 \(Self.holdingsBytes) 0000000000000009 ac02"),
            (.missing([entry]), "04 01 \(entryBytes)"), (.load([entry], byteLimit: 300), "05 01 \(entryBytes) ac02"),
        ]
        for (query, bytes) in queries {
            try expect(HandoffRequest.inspect(query, epoch: Self.epoch), "04", Self.epochBytes, bytes)
        }
        let cell = Cell(sum: entry, checksum: 7, count: -1)
        let reports: [(CopyReport, String)] = [
            (.digests([9], entryCount: 300), "01 ac02 01 0000000000000009"),
            (.cells([cell], digest: 9, entryCount: 300), "02 ac02 0000000000000009 01 \(entryBytes) 00000007 ff"),
            (.listed([entry], next: 9), "03 01 \(entryBytes) 01 0000000000000009"),
            (.listed([], next: nil), "03 00 00"),
            (.missing([0, 16_383]), "04 02 00 ff7f"),
        ]
        for (report, bytes) in reports {
            try expect(HandoffResponse.inspected(report), "08", bytes)
        }
        try expectBatch(HandoffResponse.inspected(.loaded(Self.entries, count: 3)), "08 05 03")
        try expect(HandoffRequest.direct(.pause, epoch: Self.epoch), "05", Self.epochBytes, "02")
        try expect(ClusterRequest.repair(ByteBuffer(string: "{}")), "07 02 7b7d")
        try expect(ClusterRequest.explain(key: Self.key), "08", Self.keyBytes)
        try expect(
            ClusterRequest.routes(after: RingEpoch(measure: 1, digest: 2)), "0c 0000000000000001 0000000000000002")
        try expect(ClusterRequest.explainToken(9), "09 0000000000000009")
        try expect(
            HandoffRequest.inspect(.describe(token: 9), epoch: Self.epoch), "04", Self.epochBytes, "06 0000000000000009"
        )
        let described = CopyReport.described(Self.entries, isDamaged: true, hintRecipients: [NodeID(high: 1, low: 2)])
        try expectBatch(HandoffResponse.inspected(described), "08 06 01 00 01 0000000000000001 0000000000000002")

        var summary = RepairSummary()
        (summary.isPaused, summary.pendingComparisons, summary.ageMilliseconds) = (true, 2, 2)
        (summary.repairedKeys, summary.scrubPercent, summary.scrubPasses) = (4, 5, 6)
        summary.divergentKeys = [PartitionID(index: 7): 8]
        summary.divergentTokens = [9]
        var statistics = NodeStatistics(keys: 0, bytes: 0, hintsPending: 0)
        statistics.repair = summary
        try expect(statistics, "00 00 00 00 0c 0012 01 02 03 04 05 06 01 07 08 01 0000000000000009")
    }

    @Test func `the size on disk and the load of a node`() throws {
        var load = LoadSummary()
        (load.gets, load.puts, load.failures, load.p50Microseconds, load.p99Microseconds) = (1, 2, 3, 4, 300)
        var statistics = NodeStatistics(keys: 0, bytes: 0, hintsPending: 0)
        statistics.load = load
        try expect(statistics, "00 00 00 00 12 0006 01 02 03 04 ac02")
        (statistics.load, statistics.diskBytes) = (nil, 300)
        try expect(statistics, "00 00 00 00 11 0002 ac02")
    }

    @Test func `the backlogs of zones, and the use of local quorums`() throws {
        var statistics = NodeStatistics(keys: 0, bytes: 0, hintsPending: 0)
        statistics.backlogs = [
            ZoneBacklog(zone: "a", writes: 300, seconds: 2, predatesStart: false),
            ZoneBacklog(zone: "b", writes: 3, seconds: 4, predatesStart: true),
        ]
        statistics.usesLocalQuorums = true
        try expect(statistics, "00 00 00 00 28 000b", "01 61 ac02 02 00", "01 62 03 04 01", "29 0001 01")
    }

    @Test func `the requests for databases and tables`() throws {
        var table = DataUsage(.table, name: "key")
        table.requestsPerSecond = 0.3
        table.errorsPerSecond = 0.2
        table.failuresPerSecond = 0.1
        table.p99Microseconds = 300
        var statistics = NodeStatistics(keys: 0, bytes: 0, hintsPending: 0)
        statistics.usage = [DataUsage(.database, name: "7"), table]
        try expect(statistics, "00 00 00 00 20 0011", "00 01 37 00 00 00 00", "01 03 6b6579 03 02 01 ac02")
    }

    @Test func `the messages of reaping`() throws {
        let (entry, entryBytes) = (OfferRequest.Entry(token: 0xb1, hash: 0xc2), "00000000000000b1 00000000000000c2")
        let generation = ReapGeneration(300)
        let requests: [(ReapRequest, String)] = [
            (.poll(generation, since: 9), "01 ac02 09"), (.confirm([entry]), "02 01 \(entryBytes)"),
            (.drop([entry]), "03 01 \(entryBytes)"),
        ]
        for (request, bytes) in requests {
            try expect(HandoffRequest.reap(request, epoch: Self.epoch), "06", Self.epochBytes, bytes)
        }
        try expect(HandoffRequest.inspect(.survey(since: 9), epoch: Self.epoch), "04", Self.epochBytes, "07 09")
        let survey = StoreSurvey(
            generation: generation, condition: .suspended, incidents: 3, sequence: 4, used: Self.holdings)
        try expect(HandoffResponse.inspected(.surveyed(survey)), "08 07 ac02 02 03 04", Self.holdingsBytes)
        let store = PeerRequest.store(key: Self.key, object: Self.object, purpose: .repair, generation: generation)
        try expect(store, "04", Self.keyBytes, Self.objectBytes, "0d 0002 ac02")
        try expect(ClusterRequest.quarantine(ByteBuffer(string: "{}")), "0a 02 7b7d")

        var summary = ReapSummary()
        (summary.generation, summary.isPaused, summary.reapedKeys, summary.quarantinedKeys) = (generation, true, 4, 5)
        summary.blockers = [NodeID(high: 1, low: 2)]
        var statistics = NodeStatistics(keys: 0, bytes: 0, hintsPending: 0)
        statistics.reaping = summary
        try expect(statistics, "00 00 00 00 0e 0018 ac02 01 00 00 04 05 01 0000000000000001 0000000000000002")
    }

    static let entries = [TransferEntry(key: key, object: object)]

    /// Expects a message that ends with the batch of ``entries``, whose compressed bytes depend on the build of zlib.
    private func expectBatch<Subject: Message>(
        _ message: Subject, _ beginning: String..., end: String = "",
        sourceLocation: SourceLocation = #_sourceLocation
    ) throws {
        var rest = encoded(message.encode)
        let golden = bytes(beginning.joined())
        #expect(rest.readSlice(length: golden.readableBytes) == golden, sourceLocation: sourceLocation)
        let batch = try ZlibBatch(decoding: &rest)
        #expect(batch.entries == [bytes(Self.keyBytes + Self.objectBytes)], sourceLocation: sourceLocation)
        #expect(rest == bytes(end), sourceLocation: sourceLocation)
        #expect(try Subject.decoded(encoded(message.encode)) == message, sourceLocation: sourceLocation)
    }

    @Test func `membership exchanges`() throws {
        var exchange = MembershipExchange(
            configuration: try #require(RingConfiguration(clusterID: 0x0102)), clock: 0x0304, commonTime: 0x0506,
            membership: Membership())
        let clocks = "01 0010 00 00 00 00 00 00 03 04 00 00 00 00 00 00 05 06"
        try expect(exchange, "0a 03 00 00 00 00 00 00 01 02 00", clocks)
        try expectPlain(
            exchange, "0a 03 00 00 00 00 00 00 01 02 00",
            read: MembershipExchange(configuration: exchange.configuration, membership: Membership()))
        let member = Member(id: Self.node, name: "n", host: "h", port: 7400, holdings: Self.holdings)
        exchange.membership.merge(member)
        let memberBytes = encoded(member.encode)
        let golden = encoded { buffer in
            buffer.writeImmutableBuffer(bytes("0a 03 00 00 00 00 00 00 01 02 01"))
            buffer.writeImmutableBuffer(memberBytes)
            buffer.writeImmutableBuffer(bytes(clocks))
        }
        #expect(encoded(exchange.encode) == golden)
        #expect(try MembershipExchange.decoded(golden) == exchange)
    }

    @Test func `clusterID notes`() throws {
        let member = Member(id: Self.node, name: "n", host: "h", port: 7400, holdings: Self.holdings)
        let contact = Self.nodeBytes + "01 6e 01 68 1ce8"
        let note = FormationNote(
            expected: 3, configuration: try #require(RingConfiguration(clusterID: 0x0102)), member: member,
            promise: NewNode(member), followedClusterID: 0x0103, contacts: [NewNode(member)])
        let golden = encoded { buffer in
            buffer.writeImmutableBuffer(bytes("03 0a 03 00 00 00 00 00 00 01 02"))
            member.encode(into: &buffer)
            buffer.writeImmutableBuffer(bytes("01" + contact + "00 00 00 00 00 00 01 03 01" + contact))
        }
        #expect(encoded(note.encode) == golden)
        #expect(try FormationNote.decoded(golden) == note)
        var alone = note
        alone.expected = 1
        #expect(throws: DecodingFailure.self) { try FormationNote.decoded(encoded(alone.encode)) }
    }

    @Test func `push-pull replies`() throws {
        let state = GossipState(cluster: ClusterTag(rawValue: 0xc1), sender: Self.node, members: [])
        try expect(PushPullReply.state(state), "01 01 000000c1", Self.nodeBytes, "00")
        try expect(PushPullReply.refused(.notTakingPart), "02 01")
        try expect(PushPullReply.refused(.wrongCluster), "02 02")
    }

    @Test func `requests about the cluster`() throws {
        try expect(ClusterRequest.cluster, "01")
        try expect(ClusterRequest.ring, "02")
        try expect(ClusterRequest.locate(key: Self.key), "03", Self.keyBytes)
        try expect(ClusterRequest.plan(ByteBuffer(string: "{}")), "04 02 7b7d")
        try expect(ClusterRequest.commit(ByteBuffer(string: "{}")), "05 02 7b7d")
        try expect(ClusterRequest.stop, "06")
    }

    @Test func `listings`() throws {
        let prefix = ByteBuffer(string: "p")
        try expect(
            ClusterRequest.list(ListRequest(prefix: prefix, cursor: 9, limit: 300)), "0b 20 01 70 0000000000000009 ac02"
        )
        let page = KeyPage(keys: [prefix], next: 9, missing: [MissingMember(id: NodeID(high: 1, low: 2), name: "p")])
        try expect(
            ListResponse.success(page), "01 0000000000000009 01 01 70 01 0000000000000001 0000000000000002 01 70")
        try expect(ListResponse.failure(.busy(retryAfterMilliseconds: 100)), "02 03 64")
        var scanned = ScannedKeys(generation: ReapGeneration(3))
        (scanned.epoch, scanned.next, scanned.unreadable, scanned.entries) = (Self.epoch, 9, [7], Self.entries)
        try expectBatch(
            HandoffResponse.inspected(.keys(scanned)),
            "08 08 " + Self.epochBytes + " 03 01 0000000000000009 01 0000000000000007")
    }

    @Test func `statistics`() throws {
        var statistics = NodeStatistics(keys: 1, bytes: 300, hintsPending: 2)
        try expect(statistics, "01 ac02 02 00")
        statistics.damagedRecords = 300
        try expect(statistics, "01 ac02 02 00 03 0002 ac02")
        statistics.tombstones = 5
        try expect(statistics, "01 ac02 02 00 03 0002 ac02 07 0001 05")
        (statistics.damagedRecords, statistics.tombstones) = (0, nil)
        statistics.inboundRate = 300
        try expect(statistics, "01 ac02 02 00 08 0002 ac02")
        statistics.partitionsToMove = 7
        try expect(statistics, "01 ac02 02 00 08 0002 ac02 09 0001 07")
        statistics.partitionSizes = [0, 300]
        try expect(statistics, "01 ac02 02 00 08 0002 ac02 09 0001 07 0a 0003 00 ac02")
        (statistics.inboundRate, statistics.partitionsToMove, statistics.partitionSizes) = (nil, 0, [])
        let transfer = TransferProgress(
            from: Self.node, to: .zero, partition: PartitionID(index: 7), bytes: 8, bytesTotal: 9, millisecondsLeft: 300
        )
        statistics.transfers = [transfer, transfer]
        statistics.transfers[1].millisecondsLeft = nil
        let zero = "0000000000000000 0000000000000000"
        try expect(
            statistics, "01 ac02 02 02", Self.nodeBytes, zero, "07 08 09 01 ac02", Self.nodeBytes, zero,
            "07 08 09 00")
    }

    @Test func `a request for statistics`() throws {
        for (request, golden) in [
            (StatisticsRequest(), ""), (StatisticsRequest(wantsPartitionSizes: true), "0a 0000"),
        ] {
            #expect(encoded(request.encode) == bytes(golden))
            var rest = bytes(golden + "c8 0001 07")
            #expect(try StatisticsRequest(decoding: &rest) == request, "an unknown field is skipped")
        }
    }

    @Test func `unknown extension fields are skipped after every message`() throws {
        var generator = MessageGenerator(seed: 5)
        for message in generator.messages() {
            var bytes = encoded(message.encode)
            bytes.writeExtension(ExtensionTag(rawValue: 200)) { $0.writeString("later") }
            #expect(try message.isRead(from: bytes), "\(message)")
        }
    }

    @Test func `frame kinds`() {
        let kinds: [FrameKind] = [.request, .replica, .handoff, .exchange, .pushPull, .query, .statistics]
        #expect(kinds.map(\.rawValue) == Array(16...22))
        #expect(kinds.allSatisfy { $0.isMessage })
    }
}
