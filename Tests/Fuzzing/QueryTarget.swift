import Causality
import Coordinator
import Hashing
import KeyQueries
import Ring
import StateMachines

extension KeyQuery: Message {}
extension MemberQuestion: Message {}
extension MemberAnswer: Message {}
extension ChannelMessage: Message {}
extension RedisQuestion: Message {}
extension RedisAnswer: Message {}
extension QueryAnswer: Message {
    /// A failure is always written with its extension fields, and is also read without them.
    var isCanonical: Bool { if case .failed = self { false } else { true } }
}

extension FuzzTarget {
    /// The messages of ordered listings, feeds and channels, and the texts of their cursors.
    static func queries() -> FuzzTarget {
        let key: ByteBuffer = ByteBuffer(string: "users/17")
        let position: LogPosition = LogPosition(boot: 1, sequence: 300, search: LogPosition.Search(end: 400, token: 2))
        var cursor: ChangeCursor = ChangeCursor(clusterID: 7, generation: ReapGeneration(3), formerMembers: 1)
        cursor.set(ChangeCursor.Source(member: 5, position: position, doubt: .reaped))
        cursor.deliveries = [ChangeCursor.Delivery(of: key, hash: 9, dueReports: 2)]
        let next: RangeCursor = RangeCursor(key: key, changes: cursor)
        let states: [KeyState] = MessageGenerator.samples(3) { KeyState(key: key, object: $0.object()) }

        var (range, changes): (ListedRange, ListedChanges) = (ListedRange(time: 1), ListedChanges(cursor: cursor))
        (range.entries, range.next, range.changes, changes.changes) = (states, next, cursor, states)
        range.missing = MessageGenerator.samples(2) { $0.missing() }
        var scanned: ScannedRange = ScannedRange(generation: .first)
        (scanned.entries, scanned.last, scanned.damage) = (states, key, [ScannedRange.Damage(token: 1, key: key)])
        var page: LogPage = LogPage(position: position, generation: .first)
        page.reports = [LogPage.Report(key: key, hash: 9, position: position)]
        var scan: RangeScan = RangeScan(
            partitions: .all(of: 8), range: KeyRange(prefix: key), isReversed: true, includesValues: true, limit: 10)
        scan.known = [9]

        let queries: FuzzTarget = message([
            KeyQuery.range(RangeRequest(prefix: key, start: key, end: key, after: next)),
            .changes(ChangesRequest(prefix: key, cursor: cursor, wait: .seconds(30))),
        ])
        let failures: [QueryAnswer] = MessageGenerator.samples(8) { .failed($0.failure()) }
        return FuzzTarget(oneOf: [
            FuzzTarget(seeds: queries.seeds) { input in
                queries.run(input)
                guard let query = try? KeyQuery.decoded(input), query.flaw == nil, case .range(let request) = query
                else { return }
                require(!request.range.start.precedes(request.prefix), "\(request) reaches beyond its prefix")
            },
            message([QueryAnswer.range(range), .changes(changes), .resync("reason")] + failures),
            message([
                MemberQuestion.scan(scan, epoch: .zero), .read(LogRead(from: .after(position), prefix: key, limit: 10)),
                .tail(after: position, isForFeeds: true),
            ]),
            message([MemberAnswer.scanned(scanned), .read(page), .tail([key], position), .differentView(.zero), .busy]),
            message([ChannelMessage(channel: key, payload: key)]),
            message([RedisQuestion.channels(prefix: key), .subscribers(of: [key]), .patterns, .host, .candidate]),
            message([RedisAnswer([RedisAnswer.Entry(name: key, count: 2)])]),
            FuzzTarget(texts: [cursor.text, next.text], run: readCursor),
            // The bytes of a cursor, which get a valid checksum.
            FuzzTarget(seeds: [cursor.text, next.text].compactMap(Base64.url.decode)) { input in
                var bytes: ByteBuffer = ByteBuffer(bytes: input.readableBytesView.dropLast(4))
                bytes.writeInteger(UInt32(truncatingIfNeeded: Checksum.of(bytes, seed: 0)))
                readCursor(Base64.url.encode(bytes))
            },
        ])
    }

    @Sendable private static func readCursor(_ text: String) {
        let texts: [String] = [ChangeCursor(text: text)?.text, RangeCursor(text: text)?.text].compactMap(\.self)
        require(texts == [] || texts == [text], "\(text) is read as \(texts)")
    }
}
