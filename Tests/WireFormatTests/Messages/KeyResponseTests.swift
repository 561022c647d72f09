import Causality
import Coordinator
import StateMachines
import Testing

/// The responses and failures that have no tag of their own.
@Suite struct KeyResponseTests {
    private static let dot = Dot(actor: ActorID(node: NodeID(high: 1, low: 2), epoch: 1), counter: 3)
    private static let value = ByteBuffer(string: "v")
    private static let object = Object(Sibling(dot: dot, timestamp: .zero, content: .value(value, contentType: "")))

    private func sent(_ response: KeyResponse) -> ByteBuffer { encoded(response.encode) }

    /// Clients of release 0.8 recognize the failures by these texts, and nodes by these codes.
    @Test(
        arguments: [
            (RequestFailure.invalid("no"), "no", "00"), (.denied("no"), "denied: no", "01"),
            (
                .timeIsDisputed,
                "no expiry can be set, because the members' clocks disagree and too few can be compared: correct the "
                    + "wrong clock, or start the members that are down (toystore status names them)", "04"
            ),
            (.valueIsStructured, "the value is a collection of the Redis port", "05"),
        ] as [(RequestFailure, String, String)])
    func `a failure without a tag is an invalid one with its text and its code`(
        failure: RequestFailure, text: String, code: String
    ) throws {
        var expected = bytes("05 07")
        expected.writePrefixed(text)
        #expect(try KeyResponse.decoded(expected) == .failed(.invalid(text)), "the text alone decides nothing")
        expected.writeImmutableBuffer(bytes("1c 0001" + code))
        #expect(sent(.failed(failure)) == expected)
        #expect(try KeyResponse.decoded(expected) == .failed(failure))
    }

    @Test func `a lack of room is a failure of the storage with a code`() throws {
        let (response, golden) = (
            KeyResponse.failed(.full("no", outcome: .unknown)), bytes("05 08 01 02 6e6f 1c 0001 06")
        )
        #expect(try sent(response) == golden && KeyResponse.decoded(golden) == response)
    }

    @Test(arguments: ["02", "03"]) func `a feature that a member of release 0.8 misses is an invalid request`(
        code: String
    ) throws {
        #expect(try RequestFailure.decoded(bytes("07 02 6e6f 1c 0001" + code)) == .invalid("no"))
    }

    @Test func `a code of a later release leaves a failure what its tag says`() throws {
        #expect(try RequestFailure.decoded(bytes("07 02 6e6f 1c 0001 7f")) == .invalid("no"))
        #expect(try RequestFailure.decoded(bytes("08 00 02 6e6f 1c 0001 7f")) == .storage("no", outcome: .notApplied))
    }

    @Test func `what an operation returns is the only value of an object`() {
        #expect(sent(.returned(Self.value, dot: Self.dot)) == sent(.written(dot: Self.dot, object: Self.object)))
        let first = Dot(actor: ActorID(node: .zero, epoch: 1), counter: 1)
        let carrier = Object(Sibling(dot: first, timestamp: .zero, content: .value(Self.value, contentType: "")))
        #expect(sent(.returned(Self.value, dot: nil)) == sent(.found(carrier)))
    }

    @Test func `a copy without a vote and a farewell have the tags of other answers`() {
        func sent(_ response: PeerResponse) -> ByteBuffer { encoded(response.encode) }
        let time = NodeTime(bootID: 1, instant: .zero)
        #expect(sent(.nonVotingCopy(nil)) == bytes("05 02"))
        #expect(sent(.nonVotingCopy(Self.object)) == sent(.coordinated(.found(Self.object), at: nil)))
        #expect(sent(.farewell(time)) == sent(.tooLate(time)))
    }

    @Test func `a member of the previous release reports unseen writes with a copy`() throws {
        var copy = encoded(PeerResponse.copy(Self.object).encode)
        #expect(try PeerResponse(decoding: &copy, to: .write) == .storedButUnseen)
    }

    @Test func `the code decides, not the text`() throws {
        let response = KeyResponse.failed(.invalid("denied: says a user"))
        var direct = sent(response)
        var forwarded = encoded { PeerResponse.coordinated(response, at: nil).encode(into: &$0) }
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
        var bytes = encoded { response.encode(into: &$0) }
        #expect(try PeerResponse(decoding: &bytes, to: question) == response)
    }
}
