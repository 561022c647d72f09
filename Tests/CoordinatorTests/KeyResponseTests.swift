import Causality
import Coordinator
import StateMachines
import Testing

@Suite struct KeyResponseTests {
    @Test func `the values that an operation has only read count as read bytes`() {
        let value = ByteBuffer(string: "v")
        let dot = Dot(actor: ActorID(node: .zero, epoch: 1), counter: 1)
        let object = Object(Sibling(dot: dot, timestamp: .zero, content: .value(value, contentType: "")))
        let responses: [KeyResponse] = [.found(object), .returned(value, dot: nil), .absent]
        #expect(responses.map(\.readByteCount) == [1, 1, 0])
    }
}
