import Causality
import ClusterClient
import Coordinator
import StateMachines
import Testing

@Suite struct ResultContextTests {
    @Test func `the contexts of a key whose coordinators have often crashed can be sent back`() {
        let key = ByteBuffer(string: "a")
        let node = NodeID(high: 7, low: 7)
        var object = Object()
        var dots: [Dot] = []
        for epoch in 1...UInt64(1100) {
            let actor = ActorID(node: node, epoch: epoch)
            dots.append(object.write(.tombstone, timestamp: .zero, seeing: .everythingHere, as: actor))
        }
        let put = PutRequest(key: key, content: .tombstone, seeing: .seen(object.context))
        for token in [ReadResult(object, key: key, wall: 0).context, WriteResult(dots[1099], of: put).context] {
            #expect(token.context.entryCount <= 1024 && token.context.contains(dots[1099]))
        }
    }
}
