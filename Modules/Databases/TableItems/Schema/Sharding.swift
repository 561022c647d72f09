import StateMachines

/// The division of the 32-bit hashes of partition keys into equal ranges, the shards.
package struct Sharding: Equatable, Sendable {
    /// That of all data which does not name another one. All data that release 0.5 has stored has it.
    package static let standard: Sharding = Sharding(count: 64)
    package static let widest: Sharding = Sharding(count: 256)

    /// A power of two.
    package let count: Int

    package init(count: Int) {
        precondition(count.nonzeroBitCount == 1, "the number of shards is \(count), and not a power of two")
        self.count = count
    }

    package var shards: [Int] { Array(0..<count) }

    package func shard(ofHash hash: Int) -> Int { (hash * count) >> 32 }
}

extension Sharding: Packable {
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        count = try buffer.decodeCount(limit: Self.widest.count, "shards")
        guard count.nonzeroBitCount == 1 else { throw .invalid("shards") }
    }

    package func encode(into buffer: inout ByteBuffer) { count.encode(into: &buffer) }
}
