import Causality
import Testing

@Suite("The example of Causality")
struct CausalityExample {
    @Test("A merge keeps a concurrent write, and a token names its own write")
    func merge() throws {
        let (key, bytes, wall) = (ByteBuffer(string: "cart"), ByteBuffer(string: #"["milk"]"#), UInt64(1000))
        let actor = ActorID(node: NodeID(high: 0, low: 1), epoch: 1)
        var (clock, otherCopy) = (HybridLogicalClock(), Object())
        otherCopy.write(
            .value(ByteBuffer(string: "eggs"), contentType: ""), timestamp: .zero, seeing: .everythingHere,
            as: ActorID(node: NodeID(high: 0, low: 2), epoch: 1))
        // example: causality
        var cart = Object()
        let put = cart.write(
            .value(bytes, contentType: "application/json"), timestamp: clock.now(wall: wall), seeing: .everythingHere,
            as: actor)
        let token = ContextToken(WriteContext.everythingHere.following(put), key: key).text  // for the client

        otherCopy.merge(cart)  // in any order, any number of times
        let siblings = otherCopy.liveSiblings(at: wall)  // one value, or several that are concurrent
        let last = otherCopy.latest(at: wall)  // for clients that want only one value
        // end
        #expect(siblings.count == 2 && last?.dot == put)
        #expect(try ContextToken(text: token, key: key).context.contains(put))
    }
}
