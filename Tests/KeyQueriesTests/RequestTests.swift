import Coordinator
import KeyQueries
import StateMachines
import Testing

@Suite("Requests for ranges and changes")
struct RequestTests {
    private let long = ByteBuffer(repeating: 1, count: RequestLimits.keyBytes + 1)

    private func keys(of request: RangeRequest) -> [String] {
        ["a", "b", "b1", "b2", "b2\0", "b3", "b4", "c"].filter { request.range.contains(ByteBuffer(string: $0)) }
    }

    @Test func `the prefix, the bounds and the cursor all narrow a range`() {
        var request = RangeRequest(prefix: Samples.b)
        #expect(keys(of: request) == ["b", "b1", "b2", "b2\0", "b3", "b4"])
        (request.start, request.end) = (ByteBuffer(string: "b1"), ByteBuffer(string: "b4"))
        #expect(keys(of: request) == ["b1", "b2", "b2\0", "b3"])
        request.after = RangeCursor(key: ByteBuffer(string: "b2"), changes: nil)
        #expect(keys(of: request) == ["b2\0", "b3"])
        request.isReversed = true
        #expect(keys(of: request) == ["b1"])
    }

    @Test func `a cursor from another listing does not widen a range`() {
        for (key, isReversed) in [(ByteBuffer(), false), (ByteBuffer(string: "z"), true)] {
            let request = RangeRequest(
                prefix: Samples.b, isReversed: isReversed, after: RangeCursor(key: key, changes: nil))
            #expect(request.range == KeyRange(prefix: Samples.b))
        }
    }

    @Test func `a cursor continues only the keys that it was returned for`() throws {
        func request(_ text: String) -> ChangesRequest {
            var request = ChangesRequest(prefix: ByteBuffer(string: text.replacing("!", with: "")))
            request.isExact = text.hasSuffix("!")
            return request
        }
        // An exclamation mark stands for a single key.
        let all = ["", "a", "a!", "ab", "ab!", "b"]
        for (first, valid) in [("", all), ("a", ["a", "a!", "ab", "ab!"]), ("a!", ["a!"]), (nil, all)] {
            var cursor = Samples.cursor
            cursor.scope = first.map { ChangeCursor.Scope(of: request($0)) }
            let read = try #require(ChangeCursor(text: cursor.text))
            let accepted = all.filter { text in with(request(text)) { $0.cursor = read }.flaw == nil }
            #expect(read == cursor && accepted == valid)
        }
        #expect(RangeRequest(prefix: Samples.b, after: RangeCursor(key: Samples.a, changes: nil)).flaw != nil)
    }

    @Test func `requests at the limits are valid`() {
        let queries: [KeyQuery] = [
            .range(RangeRequest()), .range(RangeRequest(start: Samples.a, end: Samples.a, limit: 1)),
            .changes(ChangesRequest()), .changes(ChangesRequest(wait: .seconds(600), limit: 1)),
        ]
        #expect(queries.compactMap(\.flaw) == [])
    }

    @Test func `requests beyond the limits have a flaw`() {
        let ranges = [
            RangeRequest(limit: 0), RangeRequest(limit: 1001), RangeRequest(prefix: long), RangeRequest(start: long),
            RangeRequest(end: long), RangeRequest(start: Samples.b, end: Samples.a, isReversed: true),
        ]
        let changes = [
            ChangesRequest(limit: 0), ChangesRequest(limit: 1001), ChangesRequest(prefix: long),
            ChangesRequest(wait: .nanoseconds(-1)), ChangesRequest(wait: .seconds(601)),
        ]
        #expect((ranges.map(KeyQuery.range) + changes.map(KeyQuery.changes)).filter { $0.flaw == nil } == [])
    }
}
