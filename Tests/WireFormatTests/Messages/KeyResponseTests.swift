import Causality
import Coordinator
import StateMachines
import Testing
import WireFormat

/// What the types inside a node become on the wire, for this release and for earlier ones.
@Suite struct KeyResponseTests {
    private static let dot = Dot(actor: ActorID(node: NodeID(high: 1, low: 2), epoch: 1), counter: 3)
    private static let value = ByteBuffer(string: "v")
    private static let object = Object(Sibling(dot: dot, timestamp: .zero, content: .value(value, contentType: "")))

    private func sent(_ response: KeyResponse, isExtended: Bool = true) -> ByteBuffer {
        encoded { response.encode(into: &$0, isExtended: isExtended) }
    }

    @Test(arguments: [
        (KeyFailure.denied("no"), "denied: no"), (.unsupported(.atomicOperations, "no"), "atomic operations: no"),
        (.unsupported(.keyQueries, "no"), "ordered listings and feeds: no"),
        (.valueIsStructured, "the value is a collection of the Redis port"), (.invalid("no"), "no"),
    ])
    func `a failure keeps its released text, by which it is known without its code`(failure: KeyFailure, text: String)
        throws
    {
        var (withCode, again, without) = (
            sent(.failed(failure)), sent(.failed(failure)), sent(.failed(failure), isExtended: false)
        )
        #expect(try Response(decoding: &withCode) == .failed(.invalid(text)))
        #expect(
            try [KeyResponse(decoding: &again), KeyResponse(decoding: &without)] == [
                .failed(failure), .failed(failure),
            ])
    }

    @Test(arguments: [
        (KeyFailure.invalid("no"), "00"), (.denied("no"), "01"), (.unsupported(.atomicOperations, "no"), "02"),
        (.unsupported(.keyQueries, "no"), "03"), (.timeIsDisputed, "04"), (.valueIsStructured, "05"),
        (.full("no", outcome: .unknown), "06"),
    ])
    func `each code keeps its byte, which follows the released form`(failure: KeyFailure, code: String) {
        var expected = encoded { Response.failed(RequestFailure(failure)).encode(into: &$0, isExtended: false) }
        #expect(sent(.failed(failure), isExtended: false) == expected)
        expected.writeImmutableBuffer(bytes("1c 0001" + code))
        #expect(sent(.failed(failure)) == expected)
    }

    @Test func `the code decides, not the text`() throws {
        let response = KeyResponse.failed(.invalid("denied: says a user"))
        var direct = sent(response)
        var forwarded = encoded { PeerResponse.coordinated(response, at: nil).encode(into: &$0, isExtended: true) }
        #expect(try KeyResponse(decoding: &direct) == response)
        #expect(try PeerResponse(decoding: &forwarded, to: .forward) == .coordinated(response, at: nil))
    }

    @Test(arguments: [
        (AtomicOperation(.increment(1)), KeyResponse.returned(value, dot: dot)),
        (AtomicOperation(.program(value)), .returned(ByteBuffer(), dot: nil)),
        (AtomicOperation(.delete, returning: .oldValue), .returned(value, contentType: "t", dot: dot)),
        (AtomicOperation(.delete, returning: .oldValue), .absent),
        (AtomicOperation(.delete, returning: .object), .written(dot: dot, object: object)),
        (AtomicOperation(.none), .found(object)),
        (CountedDelete.operation, .found(object)),
    ])
    func `the response to an atomic operation comes back`(operation: AtomicOperation, response: KeyResponse) throws {
        var bytes = sent(response)
        #expect(try KeyResponse(decoding: &bytes).answering(operation) == response)
    }

    @Test(arguments: [
        (PeerResponse.copy(object), PeerResponse.Question.read), (.nonVotingCopy(object), .read),
        (.nonVotingCopy(nil), .read), (.storedButUnseen, .write), (.coordinated(.absent, at: nil), .forward),
        (.tooLate(NodeTime(bootID: 1, instant: .zero)), .forward),
        (.farewell(NodeTime(bootID: 1, instant: .zero)), .none),
        (.busy, .write), (.lacksRoom, .write),
        (.coordinated(.failed(.full("no", outcome: .notApplied)), at: nil), .forward),
    ])
    func `a peer's response is read by its question`(response: PeerResponse, question: PeerResponse.Question) throws {
        var bytes = encoded { response.encode(into: &$0, isExtended: true) }
        #expect(try PeerResponse(decoding: &bytes, to: question) == response)
    }
}
