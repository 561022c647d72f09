import StateMachines

/// What the engine knows about one segment.
struct SegmentState: Sendable {
    let number: UInt32
    let nonce: UInt64
    var file: any StorageFile
    /// The offset up to which the segment is written.
    var end: Int
    /// The offset from which on batches may not be on disk, or `nil` if all are.
    var unsynced: Int?
    /// Bytes of records that are the newest of their key, and of drops that are still needed.
    var liveBytes = 0
    /// The part of them that belongs to values that expire.
    var endingBytes = 0
    /// When these values expire.
    var ends = EndingBytes()
    /// They count as live bytes.
    var unindexed: UnindexedDrops = UnindexedDrops()
    /// The headers of the batches that compaction has written since the start. Another copy would have them again.
    var copiedHeaderBytes: Int = 0
    var condition = SegmentCondition.sound
    /// Whether a read has failed, and that was reported.
    var hasFailedReads = false
    /// Its objects whose keys the start could not compare with that of a newer one, by their sequence numbers. They
    /// look like keys that other replicas lack, and keep tombstones from being reaped, until compaction has decided.
    var twins: [UInt64: (token: UInt64, newerKey: ByteBuffer)] = [:]
    /// How often compaction could not read it. Compaction tries it again, after more and more of its other choices.
    var refusals = 0
    var nextTry = 0

    /// Whether compaction should save its intact records before anything else.
    var needsRescue: Bool { condition.isDamaged || hasFailedReads || !twins.isEmpty }

    var isTroubled: Bool { needsRescue || condition != .sound }

    /// Returns the entry of the manifest. If the segment is being written, `durable` is how far it is on disk, so that
    /// a start does not take damage before that offset for a torn write.
    func manifestEntry(writtenUpTo durable: Int? = nil) -> Manifest.Segment {
        Manifest.Segment(
            number: number, nonce: nonce,
            end: durable != nil || condition == .unread(isOpenEnded: true) ? 0 : UInt64(end),
            isDamaged: condition.isDamaged,
            unsynced: (unsynced ?? durable).map(UInt64.init))
    }

    /// Returns how many of the live bytes a compaction would not copy, because their values have expired by this time.
    func endedBytes(by time: UInt32) -> Int {
        endingBytes == 0 ? 0 : min(endingBytes, ends.byteCount(endedBy: time))
    }
}
