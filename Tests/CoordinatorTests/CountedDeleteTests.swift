import Causality
import Coordinator
import StateMachines
import Testing

@Suite struct CountedDeleteTests {
    private static let key = ByteBuffer(string: "key")
    private static let dot = Dot(actor: ActorID(node: .zero, epoch: 1), counter: 1)
    private static let object = Object(Sibling(dot: dot, timestamp: .zero, content: .value(key, contentType: "")))

    private func tombstone(seeing: WriteContext, if precondition: Precondition) -> CountedDelete.Step {
        .send(.put(PutRequest(key: Self.key, content: .tombstone, seeing: seeing, precondition: precondition)))
    }

    @Test func `a busy key is deleted as it was read, then whatever it has, and at last without a condition`() {
        var delete = CountedDelete(of: Self.key)
        let context = Self.object.context
        let steps = (0..<CountedDelete.attemptLimit).map { attempt in
            if attempt > 0 { #expect(delete.receive(.failed(.preconditionFailed)) { 0 } == .send(delete.first)) }
            return delete.receive(.found(Self.object)) { 0 }
        }
        #expect(steps.first == tombstone(seeing: .seen(context), if: .unchanged(since: context)))
        #expect(steps.dropFirst().dropLast().allSatisfy { $0 == tombstone(seeing: .everythingHere, if: .present) })
        #expect(steps.last == tombstone(seeing: .seen(context), if: .none))
        let end = delete.receive(.written(dot: Self.dot, object: nil)) { 0 }
        #expect(end == .done(.returned(ByteBuffer(string: "1"), dot: Self.dot)))
    }

    @Test func `a value that a later delete hides is deleted, and does not count`() {
        var hidden = Self.object
        hidden.write(
            .tombstone, timestamp: HybridTimestamp(milliseconds: 1), seeing: .seen(CausalContext()), as: Self.dot.actor)
        var delete = CountedDelete(of: Self.key)
        let step = delete.receive(.found(hidden)) { 0 }
        #expect(step == tombstone(seeing: .seen(hidden.context), if: .unchanged(since: hidden.context)))
        let end = delete.receive(.written(dot: Self.dot, object: nil)) { 0 }
        #expect(end == .done(.returned(ByteBuffer(string: "0"), dot: Self.dot)))
    }

    @Test(arguments: [KeyResponse.absent, .found(Object()), .failed(.preconditionFailed)])
    func `a key without a value is not written`(response: KeyResponse) {
        var delete = CountedDelete(of: Self.key)
        #expect(delete.receive(response) { 0 } == .done(.failed(.preconditionFailed)))
    }
}
