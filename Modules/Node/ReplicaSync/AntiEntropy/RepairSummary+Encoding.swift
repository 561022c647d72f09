import Ring
import StateMachines

// Whether repairs are paused, in one byte. Then varints: pending comparisons, the age plus 1 or 0 for none, repaired
// keys, the scrub's percent and passes, and the number of divergent partitions, each with its index and its keys. Last,
// the number of divergent tokens, and 8 bytes for each.

extension RepairSummary {
    /// The maximum number of partitions that are encoded, so that they fit into an extension field.
    private static let partitionLimit = 8000

    package func encode(into buffer: inout ByteBuffer) {
        let partitions = divergentKeys.sorted { $0.key < $1.key }.prefix(Self.partitionLimit)
        let age = ageMilliseconds.map { $0 + 1 } ?? 0
        buffer.writeInteger(UInt8(isPaused ? 1 : 0))
        for number in [pendingComparisons, age, repairedKeys, scrubPercent, scrubPasses, partitions.count] {
            buffer.writeNumber(number)
        }
        for (partition, count) in partitions {
            buffer.writeVarint(UInt64(partition.index))
            buffer.writeNumber(count)
        }
        buffer.writeNumber(divergentTokens.count)
        for token in divergentTokens { buffer.writeInteger(token) }
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        self.init()
        isPaused = try buffer.decodeFlag("paused")
        pendingComparisons = try buffer.decodeCount(limit: Int(UInt16.max), "pending comparisons")
        let age = try buffer.decodeNumber("age of comparisons")
        ageMilliseconds = age == 0 ? nil : age - 1
        repairedKeys = try buffer.decodeNumber("repaired keys")
        scrubPercent = try buffer.decodeCount(limit: 99, "percent of the scrub")
        scrubPasses = try buffer.decodeNumber("passes of the scrub")
        for _ in 0..<(try buffer.decodeCount(limit: Self.partitionLimit, "divergent partitions")) {
            let partition = try PartitionID(decoding: &buffer)
            divergentKeys[partition] = try buffer.decodeNumber("divergent keys")
        }
        for _ in 0..<(try buffer.decodeCount(limit: Self.tokenLimit, "divergent tokens")) {
            divergentTokens.append(try buffer.decodeInteger("token"))
        }
    }
}
