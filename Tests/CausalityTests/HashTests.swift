import Hashing
import StateMachines
import Testing

@testable import Causality

@Suite struct HashTests {
    static let key = ByteBuffer(string: "key")

    @Test func `the hash covers the length-prefixed key, the context and the dots`() {
        let clock: [UInt8] = [1] + EncodingTests.nodeA + [1, 2, 0, 1, 1]
        let object = Object([("a", 2, ["value"])])
        let expected = ([3, 0x6b, 0x65, 0x79] + clock).withUnsafeBytes { Murmur3.hash128($0).0 }
        #expect(object.hash(key: Self.key) == expected)
    }

    @Test func `key, context and dots change the hash; values and expiry do not`() {
        let object = Object([("a", 2, ["value"])])
        let hash = object.hash(key: Self.key)
        #expect(object.hash(key: ByteBuffer(string: "kez")) != hash)
        #expect(Object([("a", 2, [])]).hash(key: Self.key) != hash)
        #expect(Object([("a", 3, ["value"])]).hash(key: Self.key) != hash)
        #expect(Object([("a", 2, ["value", "older"])]).hash(key: Self.key) != hash)
        #expect(Object([("a", 2, ["other"])]).hash(key: Self.key) == hash)
    }

    @Test func `an object covers every copy with the hash before its last write, and is all of their merge`() {
        // Each dot is unknown, replaced or a sibling.
        let objects = [dot("a", 1), dot("a", 2), dot("a", 3), dot("b", 1), dot("b", 2)].reduce([Object()]) {
            objects, dot in
            let states = [
                Object(), Object(context: CausalContext([dot]), siblings: []),
                Object(Sibling(dot: dot, timestamp: .zero, content: .tombstone)),
            ]
            return objects.flatMap { object in
                states.map { state in
                    var merged = object
                    merged.merge(state)
                    return merged
                }
            }
        }
        let copies = Dictionary(uniqueKeysWithValues: objects.map { ($0.hash(key: Self.key), $0) })
        var matches = 0
        for object in objects {
            guard let hash = object.hashBeforeLastWrite(key: Self.key) else { continue }
            var copy = copies[hash]
            copy?.merge(object)
            #expect(copy == object)
            matches += 1
        }
        #expect(matches == 2 * 3 + 4)
    }
}
