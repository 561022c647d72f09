import Causality
import StateMachines
import Storage
import Testing

@Suite struct ClientWriteTests {
    private let write = ClientWrite(
        token: 1, key: ByteBuffer(string: "key"), content: .value(ByteBuffer(string: "value"), contentType: ""),
        seeing: .everythingHere)

    @Test func `a change of a copy leaves the write as it is`() {
        var copy = write
        (copy.token, copy.key, copy.content) = (2, ByteBuffer(string: "other"), .tombstone)
        #expect(copy.token == 2 && copy.key == ByteBuffer(string: "other") && copy.content == .tombstone)
        #expect(write.token == 1 && write.key == ByteBuffer(string: "key") && write.content != .tombstone)
    }

    @Test func `its size includes the context that comes with it`() {
        let dot = Dot(actor: ActorID(node: .zero, epoch: 1), counter: 1)
        let object = Object(Sibling(dot: dot, timestamp: HybridTimestamp(rawValue: 1), content: .tombstone))
        var (recovered, informed) = (write, write)
        (recovered.recovered, informed.stage) = (object, .informed(by: object))
        #expect([write, recovered, informed].map(\.variableByteCount) == [8, 40, 40])
    }
}
