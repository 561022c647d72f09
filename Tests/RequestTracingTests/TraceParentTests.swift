import RequestTracing
import StateMachines
import Testing

private let trace = "4bf92f3577b34da6a3ce929d0e0e4736"
private let span = "00f067aa0ba902b7"

@Suite struct TraceParentTests {
    @Test(arguments: [
        ("00-\(trace)-\(span)-01", 1), ("00-\(trace)-\(span)-00", 0), ("00-\(trace)-\(span)-03", 3),
        ("00-\(trace)-\(span)-fe", 2), ("01-\(trace)-\(span)-01", 1),
        ("cc-\(trace)-\(span)-01-what-the-future-brings", 1),
    ])
    func `a valid field is read, and written in version 00`(text: String, flags: Int) throws {
        let parent = try #require(TraceParent(text))
        #expect(parent.traceID == trace && parent.spanID == span && parent.isSampled == (flags & 1 == 1))
        #expect(parent.description == "00-\(trace)-\(span)-0\(flags)")
    }

    @Test(arguments: [
        "", "---", "00-\(trace)-\(span)", "00-\(trace)-\(span)-", "00-\(trace)-\(span)-1", "00-\(trace)-\(span)-001",
        "00-\(trace)-\(span)-01-", "00-\(trace)-\(span)-01-more", "01-\(trace)-\(span)-01.more",
        "ff-\(trace)-\(span)-01", "0-\(trace)-\(span)-01", "0g-\(trace)-\(span)-01", "00-\(trace)-\(span)-+1",
        "00-\(trace.uppercased())-\(span)-01", "00-\(trace)0-\(span)-01", "00-\(trace)-\(span.dropLast())-01",
        "00-\(trace.dropLast(2))é-\(span)-01", "00-00000000000000000000000000000000-\(span)-01",
        "00-\(trace)-0000000000000000-01", "00-\(trace)-\(span)-01, 00-\(trace)-\(span)-01",
    ])
    func `an invalid field is rejected`(text: String) {
        #expect(TraceParent(text) == nil)
    }

    @Test func `new IDs are valid, and a child stays in the trace of its parent`() {
        var generator = SeededGenerator(seed: 1)
        for _ in 0..<200 {
            let root = TraceParent(childOf: nil, using: &generator)
            let child = TraceParent(childOf: root, using: &generator)
            #expect(TraceParent(root.description) == root)
            #expect(child.traceID == root.traceID && child.spanID != root.spanID && child.isSampled)
        }
    }
}
