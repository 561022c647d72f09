import Causality
import Coordinator
import KeyQueries
import Ring
import StateMachines
import Testing

extension Message {
    fileprivate func isRead(from bytes: [UInt8]) -> Bool { Self.decoded(bytes) == self }

    /// Returns the encoding of what a decoder of this type makes of some bytes.
    fileprivate func recoding(_ bytes: some Collection<UInt8>) -> [UInt8]? { Self.decoded(bytes)?.bytes }

    fileprivate var comesBack: Bool { isRead(from: bytes) }
}

@Suite("The messages of key queries")
struct MessageTests {
    @Test(arguments: Samples.all.indices) func `a message has its golden bytes, and is read from them`(index: Int) {
        let (message, golden) = Samples.all[index]
        #expect(message.bytes == bytes(golden))
        #expect(message.isRead(from: bytes(golden)))
    }

    @Test(arguments: Samples.all.indices) func `every truncation is rejected, and so is a further byte`(index: Int) {
        let message = Samples.all[index].message
        let good = message.bytes
        #expect(good.indices.filter { message.recoding(good[..<$0]) != nil } == [])
        #expect(message.recoding(good + [0]) == nil)
    }

    @Test(arguments: Samples.all.indices) func `an unknown extension field is skipped`(index: Int) {
        let message = Samples.all[index].message
        #expect(message.isRead(from: message.bytes + bytes("f0 0002 abcd")))
    }

    @Test func `the known copies of a scan are an extension field of whole hashes`() {
        var scan = RangeScan(
            partitions: .all(of: 8), range: KeyRange(prefix: Samples.a), isReversed: false, includesValues: true,
            limit: 1)
        let plain = MemberQuestion.scan(scan, epoch: .zero).bytes
        scan.known = [1, 2]
        let question = MemberQuestion.scan(scan, epoch: .zero)
        #expect(question.bytes == plain + bytes("31 0010 0000000000000001 0000000000000002") && question.comesBack)
        for field in ["31 0000", "31 0009 0000000000000001 02"] {
            #expect(question.recoding(plain + bytes(field)) == nil)
        }
        scan.known = Array(repeating: 7, count: RangeScan.knownLimit)
        #expect(MemberQuestion.scan(scan, epoch: .zero).comesBack)
        scan.known.append(7)
        #expect(!MemberQuestion.scan(scan, epoch: .zero).comesBack)
    }

    @Test(arguments: Samples.all.indices)
    func `changed bytes are rejected, or are the only encoding of another message`(index: Int) {
        let message = Samples.all[index].message
        var generator = SeededGenerator(seed: UInt64(index))
        let good = message.bytes
        for _ in 0..<10 * good.count {
            var changed = good
            for _ in 0...generator.below(3) {
                let byte = generator.chance(1, in: 2) ? generator.below(4) : generator.below(256)
                changed[Int(generator.below(UInt64(good.count)))] = UInt8(byte)
            }
            // If the message is shorter now, extension fields follow it.
            guard let again = message.recoding(changed), !changed.starts(with: again) else { continue }
            Issue.record("\(changed) is read as \(again)")
        }
    }

    @Test func `the largest values survive encoding`() {
        let key = ByteBuffer(repeating: 0xff, count: RequestLimits.keyBytes)
        let position = LogPosition(boot: .max, sequence: .max, search: LogPosition.Search(end: .max, token: .max))
        let cursor = with(Samples.cursor) {
            $0.sources = (0..<ChangeCursor.sourceLimit).map {
                .init(member: UInt64($0), position: position, doubt: .lost)
            }
            $0.deliveries = Array(
                repeating: .init(of: key, hash: .max, dueReports: 255), count: ChangeCursor.deliveryLimit)
            $0.scope = ChangeCursor.Scope(of: ChangesRequest(prefix: key))
        }
        let request = RangeRequest(prefix: key, start: key, end: key, after: RangeCursor(key: key, changes: nil))
        let scan = RangeScan(
            partitions: .all(of: 1 << 16), range: request.range, isReversed: false, includesValues: true, limit: 1000)
        let messages: [any Message] = [
            KeyQuery.range(request), KeyQuery.changes(ChangesRequest(cursor: cursor, wait: ChangesRequest.waitLimit)),
            MemberQuestion.scan(scan, epoch: .zero), ChannelMessage(channel: key, payload: key),
            QueryAnswer.range(with(ListedRange(time: .max)) { $0.entries = [KeyState(key: key, object: Object())] }),
            QueryAnswer.failed(
                .unavailable(
                    required: 2, available: 1, missing: [MissingMember(id: .zero, name: "n")], outcome: .notApplied)),
        ]
        #expect(messages.indices.filter { !messages[$0].comesBack } == [])
    }

    @Test func `what exceeds a limit is rejected`() {
        let long = ByteBuffer(repeating: 1, count: RequestLimits.keyBytes + 2)
        let (sources, deliveries) = (Samples.cursor.sources, Samples.cursor.deliveries)
        let cursors = [
            with(Samples.cursor) { $0.sources = Array(repeating: sources[0], count: ChangeCursor.sourceLimit + 1) },
            with(Samples.cursor) {
                $0.deliveries = Array(repeating: deliveries[0], count: ChangeCursor.deliveryLimit + 2)
            },
            with(Samples.cursor) { $0.generation = ReapGeneration(.max) },
        ]
        let messages: [any Message] =
            cursors.map { KeyQuery.changes(ChangesRequest(cursor: $0)) } + [
                KeyQuery.range(RangeRequest(prefix: long)), ChannelMessage(channel: long, payload: Samples.a),
                MemberQuestion.read(LogRead(from: .now, prefix: Samples.a, limit: 1001)),
                MemberAnswer.tail(Array(repeating: Samples.a, count: 16_385), Samples.position),
            ]
        #expect(messages.indices.filter { messages[$0].recoding(messages[$0].bytes) != nil } == [])
    }

    @Test func `a wait for a key cannot cross the wire`() {
        let query = KeyQuery.key(KeyWait(GetRequest(key: Samples.a), until: .hasValue, for: .zero))
        #expect(KeyQuery.decoded(query.bytes) == nil)
        #expect(QueryAnswer.decoded(QueryAnswer.key(nil, time: 0).bytes) == nil)
    }
}
