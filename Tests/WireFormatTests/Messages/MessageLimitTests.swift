import Causality
import ClusterMessages
import Coordinator
import NodeControl
import RPCFraming
import ReplicaSync
import Ring
import StateMachines
import Testing

@Suite struct MessageLimitTests {
    private typealias Golden = GoldenMessageTests

    @Test func `a page can have 4096 keys, because those of one token stay together`() throws {
        var page = KeyPage(next: nil)
        page.keys = Array(repeating: ByteBuffer(string: "k"), count: 4096)
        var bytes = encoded { ListResponse.success(page).encode(into: &$0) }
        #expect(try ListResponse(decoding: &bytes).get().keys.count == 4096)
        page.keys.append(ByteBuffer(string: "k"))
        bytes = encoded { ListResponse.success(page).encode(into: &$0) }
        #expect(throws: DecodingFailure.tooLarge("keys of a page", limit: 4096)) { try ListResponse(decoding: &bytes) }
    }

    @Test func `a key has 1 to 4096 bytes in every message`() throws {
        for (count, failure) in [
            (0, DecodingFailure.invalid("key")), (1, nil), (4096, nil), (4097, .tooLarge("key", limit: 4096)),
        ] {
            let key = ByteBuffer(repeating: 7, count: count)
            expect(KeyRequest.get(GetRequest(key: key)), failure)
            expect(KeyRequest.put(PutRequest(key: key, content: .tombstone)), failure)
            expect(PeerRequest.read(key: key, view: Golden.view), failure)
            expect(PeerRequest.store(key: key, object: Golden.object, purpose: .repair), failure)
            expect(
                HandoffRequest.deliver(entries: [TransferEntry(key: key, object: Object())], epoch: .zero), failure)
            expect(ClusterRequest.locate(key: key), failure)
        }
    }

    @Test func `existing objects can be larger than clients may write`() {
        var object = Object()
        for node in UInt64(1)...100 {
            object.write(
                .value(ByteBuffer(repeating: 1, count: 200_000), contentType: ""), timestamp: .zero,
                seeing: .seen(CausalContext()), as: ActorID(node: NodeID(high: 0, low: node), epoch: 1))
        }
        #expect(object.siblings.count == 100)
        expect(PeerRequest.store(key: Golden.key, object: object, purpose: .repair), nil)
        expect(PeerResponse.copy(object), nil)
        expect(HandoffRequest.deliver(entries: [TransferEntry(key: Golden.key, object: object)], epoch: .zero), nil)
    }

    @Test func `an invalid number of replicas is rejected, not changed into another`() {
        for count: UInt8 in [0, 17, 32, 33, 34, 35, 255] {
            let options = RequestOptions(read: .count(count))
            expect(KeyRequest.get(GetRequest(key: Golden.key, options: options)), .invalid("number of replicas"))
        }
    }

    @Test(arguments: [4, 8, 16] as [UInt8])
    func `PR, PW and DW cannot be local`(bit: UInt8) {
        #expect(throws: DecodingFailure.invalid("number of replicas")) {
            try KeyRequest.decoded(ByteBuffer(bytes: [1, bit, 35, 1, 107]))
        }
    }

    @Test func `a local PR, PW or DW is written as a majority, which every node reads`() {
        let options = RequestOptions(primaryRead: .local, primaryWrite: .local, durableWrite: .local)
        #expect(encoded(options.encode) == bytes("3c 21 21 21"))
    }

    @Test func `a negative timeout decodes as zero`() throws {
        let request = GetRequest(key: Golden.key, options: RequestOptions(timeout: -5))
        #expect(try KeyRequest.decoded(encoded(KeyRequest.get(request).encode)).options.timeout == 0)
    }

    @Test func `texts and lists of a failure are truncated at their limits`() throws {
        let long = RequestFailure.invalid(String(repeating: "é", count: 1000))
        #expect(try RequestFailure.decoded(encoded(long.encode)) == .invalid(String(repeating: "é", count: 512)))
        let nodes = (0..<100).map {
            MissingMember(id: NodeID(high: 1, low: $0), name: String(repeating: "n", count: 64))
        }
        let many = RequestFailure.unavailable(required: 1, available: -1, missing: nodes, outcome: .unknown)
        #expect(
            try RequestFailure.decoded(encoded(many.encode))
                == .unavailable(required: 1, available: 0, missing: Array(nodes.prefix(64)), outcome: .unknown))
        let widest = RequestFailure.unavailable(
            required: .max, available: .max, missing: nodes, outcome: .unknown)
        #expect(encoded(widest.encode).readableBytes <= RequestFailure.encodedByteLimit)
        #expect(
            encoded(RequestFailure.storage(String(repeating: "x", count: 2000), outcome: .unknown).encode).readableBytes
                <= RequestFailure.encodedByteLimit)
    }

    @Test func `lists have limits, and memory is not allocated by the count that they claim`() {
        let entry = OfferRequest.Entry(token: 1, hash: 2)
        func offer(_ count: Int) -> HandoffRequest {
            .offer(
                OfferRequest(
                    partition: PartitionID(index: 1), entries: Array(repeating: entry, count: count), epoch: .zero))
        }
        expect(offer(4096), nil)
        expect(offer(4097), .tooLarge("keys of an offer", limit: 4096))
        let entries = Array(repeating: TransferEntry(key: Golden.key, object: Golden.object), count: 4097)
        expect(HandoffRequest.deliver(entries: Array(entries.dropLast()), epoch: .zero), nil)
        expect(HandoffRequest.deliver(entries: entries, epoch: .zero), .tooLarge("batch entries", limit: 4096))
        expect(HandoffResponse.wanted(Array(0..<4096)), nil)
        expect(HandoffResponse.wanted(Array(0..<4097)), .tooLarge("wanted indices", limit: 4096))
        expect(HandoffResponse.wanted([4096]), .tooLarge("wanted index", limit: 4095))
    }

    @Test func `a query limits the work and the memory that it asks for`() {
        func cells(of partitions: Int, _ range: Range<Int>) -> HandoffRequest {
            .inspect(.cells(.all(of: partitions), range, seed: 0), epoch: .zero)
        }
        expect(cells(of: 128, 0..<16_384), nil)
        expect(cells(of: 256, 0..<1), .tooLarge("partitions to encode", limit: 128))
        expect(cells(of: 1, 16_380..<16_385), .tooLarge("cells", limit: 4))
        expect(
            HandoffRequest.inspect(.list(.all(of: 1), from: 0, limit: 4097), epoch: .zero),
            .tooLarge("entries to list", limit: 4096))
    }

    @Test func `wanted indices must be ascending`() {
        for places in [[1, 0], [1, 1], [-1, 0]] {
            expect(HandoffResponse.wanted(places), .invalid("order of wanted indices"))
        }
    }

    @Test func `statistics have at most 64 transfers`() throws {
        let transfer = TransferProgress(
            from: .zero, to: .zero, partition: PartitionID(index: 0), bytes: 0, bytesTotal: 0, millisecondsLeft: nil)
        let statistics = NodeStatistics(
            keys: 0, bytes: 0, hintsPending: 0, transfers: Array(repeating: transfer, count: 65))
        #expect(try NodeStatistics.decoded(encoded(statistics.encode)).transfers.count == 64)
    }

    @Test func `the sizes of partitions are left out if they take more than 64 KiB`() throws {
        var statistics = NodeStatistics(keys: 0, bytes: 0, hintsPending: 0)
        for (count, read) in [(32_767, 32_767), (32_768, 0)] {
            statistics.partitionSizes = Array(repeating: 300, count: count)
            #expect(try NodeStatistics.decoded(encoded(statistics.encode)).partitionSizes.count == read)
        }
    }

    @Test func `the absence of an expiry has only one encoding`() {
        for (put, failure) in [
            ("04 0000000000000000", "expiry"), ("40 0000000000000000", "time to live"),
            ("44 0000000000000001", "expiry"),
        ] {
            #expect(throws: DecodingFailure.invalid(failure)) {
                try KeyRequest.decoded(bytes("02 20" + Golden.keyBytes + put))
            }
        }
    }

    @Test func `decoded values share the memory of the received buffer`() throws {
        let value = ByteBuffer(repeating: 9, count: 100)
        let request = KeyRequest.put(PutRequest(key: Golden.key, content: .value(value, contentType: "")))
        let received = encoded(request.encode)
        guard case .put(let put) = try KeyRequest.decoded(received), case .value(let slice, _) = put.content else {
            Issue.record("not a put of a value")
            return
        }
        #expect(address(of: slice) == address(of: received) + received.readableBytes - 100)
    }

    private func address(of buffer: ByteBuffer) -> Int {
        buffer.withUnsafeReadableBytes { Int(bitPattern: $0.baseAddress) }
    }

    private func expect<Subject: Message>(
        _ message: Subject, _ failure: DecodingFailure?, sourceLocation: SourceLocation = #_sourceLocation
    ) {
        do throws(DecodingFailure) {
            let decoded = try Subject.decoded(encoded(message.encode))
            #expect(failure == nil && decoded == message, sourceLocation: sourceLocation)
        } catch {
            #expect(error == failure, sourceLocation: sourceLocation)
        }
    }

    @Test func `a node's frame has room for a full handoff batch and for the longest reply to a status query`() {
        // A batch is accompanied by the header and a set of partitions, and incompressible entries grow a little.
        let around = 1 << 20
        #expect(TransferEntry.batchByteLimit + around <= FrameHeader.nodeLengthLimit)
        #expect(ClusterRequest.answerByteLimit + around <= FrameHeader.nodeLengthLimit)
    }

    @Test func `what nine coordinators have let clients write under one key still fits into a handoff`() throws {
        var object = Object()
        for index in 0..<9 {
            let value = ByteBuffer(repeating: UInt8(index), count: SiblingLimits().objectBytes)
            _ = object.write(
                .value(value, contentType: ""), expiry: 0, timestamp: HybridTimestamp(milliseconds: 1),
                seeing: .seen(CausalContext()), as: ActorID(node: NodeID(high: 1, low: UInt64(index)), epoch: 1))
        }
        let entry = TransferEntry(key: ByteBuffer(string: "key"), object: object)
        var bytes = ByteBuffer()
        HandoffRequest.deliver(entries: [entry], epoch: .zero).encode(into: &bytes)
        #expect(bytes.readableBytes <= FrameHeader.nodeLengthLimit)
        #expect(bytes.readableBytes > 72 << 20, "so much is not compressed")
        let isSame: Bool = try HandoffRequest(decoding: &bytes) == .deliver(entries: [entry], epoch: .zero)
        #expect(isSame)
    }
}
