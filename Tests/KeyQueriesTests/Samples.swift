import Causality
import Coordinator
import KeyQueries
import Ring
import StateMachines

/// What the messages have in common, so that each test is written once for all of them.
protocol Message: Equatable, Sendable {
    func encode(into buffer: inout ByteBuffer)
    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure)
}

extension KeyQuery: Message {}
extension QueryAnswer: Message {}
extension MemberQuestion: Message {}
extension MemberAnswer: Message {}
extension ChannelMessage: Message {}
extension RedisQuestion: Message {}
extension RedisAnswer: Message {}

extension Message {
    var bytes: [UInt8] {
        var buffer = ByteBuffer()
        encode(into: &buffer)
        return Array(buffer.readableBytesView)
    }

    /// Decodes a message from the middle of a buffer, as from a frame.
    static func decoded(_ bytes: some Collection<UInt8>) -> Self? {
        var buffer = ByteBuffer(bytes: [9, 9, 9] + bytes)
        buffer.moveReaderIndex(forwardBy: 3)
        return try? Self(decoding: &buffer)
    }
}

/// Returns the bytes of hexadecimal digits; spaces are ignored.
func bytes(_ hexadecimal: String) -> [UInt8] {
    let digits = hexadecimal.compactMap(\.hexDigitValue)
    return stride(from: 0, to: digits.count, by: 2).map { UInt8(digits[$0] << 4 | digits[$0 + 1]) }
}

/// Messages of every form with their bytes. If the bytes have to change, released programs cannot read them.
enum Samples {
    static let (a, b, c) = (ByteBuffer(string: "a"), ByteBuffer(string: "b"), ByteBuffer(string: "c"))
    static let position = LogPosition(boot: 0xb1, sequence: 300)
    static let searching = LogPosition(boot: 0xb2, sequence: 5, search: LogPosition.Search(end: 6, token: 0x70))
    static let epoch = RingEpoch(measure: 1, digest: 2)
    static let emptyCursor = ChangeCursor(clusterID: 0xc1, generation: .first, formerMembers: 0)
    static let cursor = with(ChangeCursor(clusterID: 0xc1, generation: ReapGeneration(3), formerMembers: 4)) {
        $0.set(ChangeCursor.Source(member: 0xa1, position: position, doubt: .none))
        $0.set(ChangeCursor.Source(member: 0xa2, position: searching, doubt: .lost))
        $0.deliveries = [with(ChangeCursor.Delivery(of: a, hash: 0xd1, dueReports: 2)) { $0.key = 0x0102_0304 }]
    }
    static let state = KeyState(
        key: a,
        object: Object(
            Sibling(
                dot: Dot(actor: ActorID(node: NodeID(high: 1, low: 2), epoch: 3), counter: 1),
                timestamp: HybridTimestamp(rawValue: 9), content: .value(b, contentType: "t"))))

    private static let positionBytes = "00000000000000b1 ac02 00"
    private static let searchingBytes = "00000000000000b2 05 01 06 0000000000000070"
    private static let epochBytes = "0000000000000001 0000000000000002"
    private static let emptyCursorBytes = "00000000000000c1 00 00 00 00"
    static let cursorBytes =
        "00000000000000c1 03 04 02 00000000000000a1 00 \(positionBytes) 00000000000000a2 02 \(searchingBytes)"
        + "01 01020304 00000000000000d1 02"
    private static let stateBytes =
        "0161 01 01 0000000000000001 0000000000000002 03 01 00 01 00 0000000000000009 01 0174 0162"

    static let all: [(message: any Message, bytes: String)] = queries + answers + questions + memberAnswers + channels

    private static let queries: [(any Message, String)] = [
        (KeyQuery.range(RangeRequest()), "01 00 00 00 00 00 00 e807 00 20"),
        (
            KeyQuery.range(
                RangeRequest(
                    prefix: a, start: b, end: c, isReversed: true, beginsFeed: true, limit: 7,
                    after: RangeCursor(key: b, changes: cursor), options: RequestOptions(sloppy: false, timeout: 5))),
            "01 0161 010162 010163 01 00 01 07 01 010162 01 \(cursorBytes) 40 05"
        ),
        (KeyQuery.range(RangeRequest(includesValues: true, beginsFeed: true)), "01 00 00 00 00 01 01 e807 00 20"),
        (KeyQuery.changes(with(ChangesRequest()) { $0.isRepeated = true }), "02 00 00 00 e807 00 01"),
        (
            KeyQuery.changes(
                with(ChangesRequest(prefix: a, cursor: cursor, wait: .seconds(1), limit: 7)) { $0.isExact = true }),
            "02 0161 01 \(cursorBytes) 8094ebdc03 07 01 00"
        ),
    ]

    private static let answers: [(any Message, String)] = [
        (QueryAnswer.range(ListedRange(time: 9)), "01 0000000000000009 00 00 00 00"),
        (
            QueryAnswer.range(
                with(ListedRange(time: 9)) {
                    ($0.entries, $0.next, $0.changes) = ([state], RangeCursor(key: a, changes: nil), emptyCursor)
                    $0.missing = [MissingMember(id: NodeID(high: 1, low: 2), name: "n")]
                }),
            "01 0000000000000009 01 \(stateBytes) 01 010161 00 01 \(emptyCursorBytes) 01 \(epochBytes) 016e"
        ),
        (
            QueryAnswer.changes(
                with(ListedChanges(cursor: cursor)) { ($0.changes, $0.hasMore, $0.time) = ([state], true, 9) }),
            "02 \(cursorBytes) 0000000000000009 01 01 \(stateBytes)"
        ),
        (QueryAnswer.resync("why"), "03 03776879"),
        (QueryAnswer.failed(.busy(retryAfterMilliseconds: 5)), "04 03 05"),
    ]

    private static let questions: [(any Message, String)] = [
        (
            MemberQuestion.scan(
                RangeScan(
                    partitions: .all(of: 8), range: KeyRange(start: a, end: b), isReversed: true, includesValues: false,
                    limit: 1000), epoch: epoch), "01 23 0161 010162 01 00 e807 \(epochBytes)"
        ),
        (MemberQuestion.read(LogRead(from: .now, prefix: a, limit: 7)), "02 00 0161 07"),
        (MemberQuestion.read(LogRead(from: .beginning, prefix: a, limit: 7)), "02 01 0161 07"),
        (MemberQuestion.read(LogRead(from: .after(searching), prefix: a, limit: 7)), "02 02 \(searchingBytes) 0161 07"),
        (MemberQuestion.tail(after: nil, isForFeeds: true), "03 00 01"),
        (MemberQuestion.tail(after: position, isForFeeds: false), "03 01 \(positionBytes) 00"),
    ]

    private static let memberAnswers: [(any Message, String)] = [
        (
            MemberAnswer.scanned(
                with(ScannedRange(generation: ReapGeneration(3))) {
                    ($0.entries, $0.last, $0.epoch) = ([state], c, epoch)
                    $0.damage = [ScannedRange.Damage(token: 5, key: nil), ScannedRange.Damage(token: 6, key: b)]
                }),
            "01 03 \(epochBytes) 010163 02 0000000000000005 00 0000000000000006 010162 01 \(stateBytes)"
        ),
        (
            MemberAnswer.read(
                with(LogPage(position: position, generation: ReapGeneration(3))) {
                    ($0.isAtEnd, $0.doubt, $0.epoch) = (false, .reaped, epoch)
                    $0.reports = [LogPage.Report(key: a, hash: 0xd1, position: searching)]
                }),
            "02 \(positionBytes) 03 \(epochBytes) 00 01 01 0161 00000000000000d1 \(searchingBytes)"
        ),
        (MemberAnswer.tail([a, b], position), "03 01 02 0161 0162 \(positionBytes)"),
        (MemberAnswer.tail([], position), "03 01 00 \(positionBytes)"),
        (MemberAnswer.tail(nil, position), "03 00 \(positionBytes)"),
        (MemberAnswer.differentView(epoch), "04 \(epochBytes)"),
        (MemberAnswer.busy, "05"),
        (MemberAnswer.failed, "06"),
    ]

    private static let channels: [(any Message, String)] = [
        (ChannelMessage(channel: a, payload: b), "0161 0162"),
        (RedisQuestion.channels(prefix: a), "01 0161"), (RedisQuestion.subscribers(of: [a, b]), "02 02 0161 0162"),
        (RedisQuestion.patterns, "03"), (RedisQuestion.host, "04"),
        (RedisQuestion.script(digest: a), "05 0161"), (RedisQuestion.flushScripts, "06"),
        (RedisQuestion.candidate, "09"),
        (RedisAnswer([RedisAnswer.Entry(name: a, count: 3)]), "01 01 0161 03"),
        (RedisAnswer(Array(repeating: RedisAnswer.Entry(name: a, count: 1), count: 1 << 17)), "00"),
    ]
}

/// Returns a value after a change.
func with<Value>(_ value: Value, _ change: (inout Value) -> Void) -> Value {
    var value = value
    change(&value)
    return value
}
