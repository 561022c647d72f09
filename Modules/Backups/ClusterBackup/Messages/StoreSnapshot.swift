import Causality
import StateMachines
import Storage

/// The store of one member at one time.
package struct StoreSnapshot: Equatable, Sendable {
    /// The reap generation that the store had before the snapshot.
    package var generation: ReapGeneration
    /// Whether the store knows of neither damaged nor lost records.
    package var isSound: Bool
    /// The segments, oldest first.
    package var segments: [SealedSegment]
    /// Whether the segments may have objects with a register.
    package var hasRegisters = false
    /// Whether the segments may have objects of groups.
    package var hasGroups: Bool = false

    /// The size of the segments in bytes.
    package var byteCount: Int { segments.reduce(0) { $0 + $1.byteCount } }

    /// Returns the members whose snapshots must not be in one backup with the others, sorted.
    ///
    /// They are two generations behind, so they may have a value whose tombstone the others have reaped. Nothing in the
    /// backup would show that it was deleted.
    package static func outdated(among snapshots: [NodeID: StoreSnapshot], of cluster: ClusterDescription) -> [NodeID] {
        let highest = snapshots.values.reduce(cluster.generation) { max($0, $1.generation) }
        return snapshots.filter { !$0.value.generation.overlaps(highest) }.keys.sorted()
    }
}

extension StoreSnapshot {
    func encode(into buffer: inout ByteBuffer) {
        buffer.writeVarint(generation.number)
        buffer.writeBool(isSound)
        buffer.writeList(segments) { $0.encode(into: &$1) }
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        generation = try buffer.decodeGeneration()
        isSound = try buffer.decodeBool("soundness")
        segments = try buffer.decodeList(
            limit: SealedSegment.countLimit, "segment count", SealedSegment.init(decoding:))
        guard zip(segments, segments.dropFirst()).allSatisfy({ $0.number < $1.number }) else {
            throw .invalid("segment order")
        }
    }
}
