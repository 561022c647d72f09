import Causality
import Coordinator
import NodeControl
import StateMachines
import Testing

@Suite struct SiblingReadTests {
    /// A minus stands for a tombstone. The value `old` has expired.
    @Test(
        arguments: [
            ("a", nil), ("a -", nil), ("- -", nil), ("old old a", nil), ("a b", .distinct), ("a bb", .distinct),
            ("a b a", .duplicated),
        ] as [(String, SiblingRead?)])
    func `only the values that a client gets count as siblings`(values: String, expected: SiblingRead?) {
        var object = Object()
        for value in values.split(separator: " ") {
            object.write(
                value == "-" ? .tombstone : .value(ByteBuffer(substring: value), contentType: ""),
                expiry: value == "old" ? 5 : 0, timestamp: HybridTimestamp(milliseconds: 1),
                seeing: .seen(CausalContext()), as: ActorID(node: NodeID(high: 1, low: 1), epoch: 1))
        }
        #expect(SiblingRead(of: object, at: 10) == expected)
    }
}
