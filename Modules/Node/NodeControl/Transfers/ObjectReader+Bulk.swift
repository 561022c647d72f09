import Causality
import Hashing
import ReplicaSync
import Ring
import StateMachines
import Storage

/// The holder's part of a bulk copy.
extension ObjectReader {
    /// The average size of records in bytes from which reading each on its own is about as fast.
    private static let largeRecordByteCount = 16 << 10
    /// The largest number of bytes to read for each byte that is wanted. At this ratio, reading the log costs about as
    /// much processor time as reading records of 1 KiB one by one.
    private static let readAmplificationLimit = 12
    /// The requesting node may already have one in this number of entries.
    private static let entriesPerStoredEntry = 32

    func bulkResponse(to request: BulkRequest, in space: TokenSpace) throws(StorageFailure) -> BulkResponse {
        switch request.step {
        case .begin(let storedCount):
            let wanted = summaries(in: space).enumerated().lazy
                .filter { request.partitions.contains(PartitionID(index: UInt32($0.offset))) }.map(\.element)
            let (records, bytes) = wanted.reduce((0, 0)) { ($0.0 + $1.records, $0.1 + $1.bytes) }
            let gains =
                bytes < records * Self.largeRecordByteCount && logByteCount <= bytes * Self.readAmplificationLimit
                && storedCount <= records / Self.entriesPerStoredEntry
            // Without a gain, it declines.
            return .ranges(gains ? logRanges(count: BulkRequest.rangeLimit) : [], byteCount: UInt64(bytes))
        case .read(let range, let byteLimit):
            // Before the objects, so that they are not older than their generation says.
            let generation = generation
            let byteLimit = min(max(byteLimit, 0), HandoffLimits.batchBytes)
            var entries = EncodedEntries(reserving: byteLimit)
            let rest = try readLog(range, byteLimit: byteLimit, entryLimit: HandoffLimits.batchEntries) { token in
                request.partitions.contains(space.partition(of: token))
            } _: { key, object in
                entries.append(key: key, encodedObject: object, generation: generation)
            }
            return .batch(entries, next: rest.lowerBound)
        }
    }
}
