import Ring
import StateMachines

/// A store of records, whose keys and values are bytes that it does not interpret. An `ObjectStore` keeps its objects
/// in one.
///
/// Any number of threads can read at the same time, and they never wait for the disk of a write. Writes
/// (``append(_:durability:)``, ``sync()``, ``compactStep(budget:)``, ``checkpoint()``, ``snapshot(into:)``,
/// ``close()``) are meant for one thread; if several threads call them, they wait for each other. Every engine passes
/// the same conformance tests.
public protocol StorageEngine: AnyObject, Sendable {
    /// Returns the newest record of a key, or `nil` if the index has none. Throws ``StorageFailure/damaged`` if the
    /// record does not match its checksums. An absent key costs no disk read, a present one costs one.
    func get(_ space: Space, token: UInt64, key: ByteBuffer) throws(StorageFailure) -> Record?

    /// Returns the record if it is in memory; otherwise, says that ``get(_:token:key:)`` would block.
    func getIfCached(_ space: Space, token: UInt64, key: ByteBuffer) throws(StorageFailure) -> CachedRead

    /// Writes a batch with one vectored write, and one sync if `durability` asks for it. If this returns, reads see the
    /// batch; if it throws, they see nothing of it.
    ///
    /// After ``StorageFailure/outcomeUnknown(_:)``, the batch may be there after the next start; after any other
    /// failure, it is not. The first operation gets the returned sequence number, and each further one the next.
    @discardableResult
    func append(_ batch: WriteBatch, durability: Durability) throws(StorageFailure) -> UInt64

    /// Returns whether a batch of `byteCount` bytes leaves as much of the disk free as its use requires. This is an
    /// estimate, which may be wrong by the time of the write. It is cheap enough to call for every operation.
    func hasRoom(for byteCount: Int, _ use: SpaceUse) -> Bool

    /// The size up to which batches suit the engine, in bytes. It accepts larger ones, but compacting them takes more
    /// space.
    var batchByteLimit: Int { get }

    /// Makes every buffered batch durable.
    func sync() throws(StorageFailure)

    /// Returns the entries of a token range in the order of (token, sequence): at most `limit`, starting after `cursor`
    /// if there is one. Never touches the disk; O(log keys + limit).
    func scan(_ space: Space, tokens: ClosedRange<UInt64>, after cursor: ScanCursor?, limit: Int) -> [IndexEntry]

    /// Reads the records of these entries in the order in which they lie on the disk, and returns them in the order of
    /// the entries. A record is `nil` if it has been replaced or dropped since, or is damaged.
    func read(_ entries: [IndexEntry], in space: Space) throws(StorageFailure) -> [Record?]

    /// Returns whether a record counts as damaged because the disk fails to read it. Unlike one with a wrong checksum,
    /// it may be readable again later.
    func isGivenUp(_ entry: IndexEntry, in space: Space) -> Bool

    /// Starts to load the records of these entries into memory, and does not wait for them.
    func prefetch(_ entries: [IndexEntry], in space: Space)

    /// Loads the parts of the objects' index that have these tokens into the processor's caches. In a large index, this
    /// is several times as fast as one miss after another. Call it with a few dozen, just before they are used.
    func prefetchIndex(_ tokens: [UInt64])

    /// Divides the log as it is now into at most `count` ranges of positions, of about the same size. Returns none if
    /// the engine has no log.
    func logRanges(count: Int) -> [Range<UInt64>]

    /// Reads about `byteLimit` bytes from the start of a range of the log. Returns the records of ``Space/objects`` in
    /// them that are the newest of their key and have a wanted token, and the rest of the range, which is shorter.
    ///
    /// This is many times as fast as reading small records one by one, but it is not complete: it leaves out records
    /// that are larger than the limit, that compaction has moved out of the range, or that follow damage in their
    /// segment. Any range is valid, so it may come from another node.
    func readLog(
        _ range: Range<UInt64>, byteLimit: Int, recordLimit: Int, where isWanted: (_ token: UInt64) -> Bool
    ) throws(StorageFailure) -> (records: [Record], rest: Range<UInt64>)

    /// Returns how many records a token range has, and their size in bytes. O(1) for the whole space, otherwise
    /// O(records).
    func usage(of space: Space, tokens: ClosedRange<UInt64>) -> SpaceUsage

    /// Returns a summary of the objects in each partition. Never touches the disk. The first call takes O(keys). Then
    /// the index keeps the summaries up to date, and calls with the same token space take O(1).
    func summaries(in space: TokenSpace) -> [PartitionSummary]

    /// Reclaims space, reading at most about `budget` bytes. Call it again while there is more to do.
    ///
    /// Values that expired (``ValueState/ending(_:)``) at `endedBy` or before, in seconds since 1970, are garbage, and
    /// lose their bytes. With 0, no value has expired.
    @discardableResult
    func compactStep(budget: Int, endedBy time: UInt32) throws(StorageFailure) -> CompactionProgress

    /// Notes that nothing was written for a while. Until the next batch, compaction reclaims garbage that would not be
    /// worth its cost in a busy store.
    func noteIdle()

    /// Writes the index to disk, so that the next start does not have to read the log before this point. O(keys).
    func checkpoint() throws(StorageFailure)

    /// Writes about `budget` bytes of a checkpoint, and returns whether it is complete. The first step fixes its
    /// content, and batches may be appended between the steps. After a failure, the next step begins again.
    ///
    /// Until the end, each batch may copy about 2 KiB of the index for each of its operations.
    func checkpointStep(budget: Int) throws(StorageFailure) -> Bool

    /// The sequence number below which records may have been lost without a trace, or 0 if none were. A key that is not
    /// found, or is found in an older state, may have been among them. This is remembered over restarts.
    var lossSequence: UInt64 { get }

    /// Notes that any record may be missing. Call this if the store is new, but its node had one before.
    func assumeLoss() throws(StorageFailure)

    /// Sets ``lossSequence`` to 0: the lost records have been recovered from other replicas, or given up.
    func forgetLoss() throws(StorageFailure)

    /// Makes the next start report an unclean stop, however this process ends. Call this if something that must be
    /// stored at a start was not.
    func denyCleanStop()

    /// Returns the damage that was found since the last call, once for each file.
    func takeDamage() -> [SegmentDamage]

    /// Copies the store as it is now into a directory that is empty or does not exist, by means of hard links. The copy
    /// can be opened as a store of its own.
    func snapshot(into directory: String) throws(StorageFailure)

    /// Makes everything durable and closes the engine. Every later call throws ``StorageFailure/closed``, except for
    /// this one, which does nothing.
    func close() throws(StorageFailure)

    /// The current counts and sizes of the engine.
    var statistics: StorageStatistics { get }

    /// What was found when the store was opened.
    var recovery: RecoveryReport { get }
}

extension StorageEngine {
    /// Does nothing.
    public func prefetch(_ entries: [IndexEntry], in space: Space) {}

    /// Does nothing.
    public func prefetchIndex(_ tokens: [UInt64]) {}

    /// Writes the whole checkpoint.
    public func checkpointStep(budget: Int) throws(StorageFailure) -> Bool {
        try checkpoint()
        return true
    }

    /// Returns no ranges.
    public func logRanges(count: Int) -> [Range<UInt64>] { [] }

    /// Returns no records, and an empty range.
    public func readLog(
        _ range: Range<UInt64>, byteLimit: Int, recordLimit: Int, where isWanted: (_ token: UInt64) -> Bool
    ) -> (records: [Record], rest: Range<UInt64>) {
        ([], range.upperBound..<range.upperBound)
    }

    /// Does nothing.
    public func noteIdle() {}

    /// Returns `false`.
    public func isGivenUp(_ entry: IndexEntry, in space: Space) -> Bool { false }

    /// Calls ``compactStep(budget:endedBy:)`` with 0: no value has expired.
    @discardableResult
    public func compactStep(budget: Int) throws(StorageFailure) -> CompactionProgress {
        try compactStep(budget: budget, endedBy: 0)
    }

    /// Returns the newest record of a key, or `nil` if there is none or it is damaged.
    func intact(_ space: Space, token: UInt64, key: ByteBuffer) throws(StorageFailure) -> Record? {
        do throws(StorageFailure) {
            return try get(space, token: token, key: key)
        } catch .damaged {
            return nil
        }
    }

    /// Reads as ``read(_:in:)`` does, but a record that the disk fails to read is `nil`, and does not affect the
    /// others.
    func readEach(_ entries: [IndexEntry], in space: Space) throws(StorageFailure) -> [Record?] {
        do throws(StorageFailure) {
            return try read(entries, in: space)
        } catch {
            guard error != .closed else { throw error }
            guard entries.count > 1 else { return [nil] }
            return try entries.map { (entry) throws(StorageFailure) in try readEach([entry], in: space)[0] }
        }
    }

    /// Returns whether the index still has the record with this sequence number.
    func holds(_ sequence: UInt64, of token: UInt64, in space: Space) -> Bool {
        scan(space, tokens: token...token, after: nil, limit: 64).contains { $0.sequence == sequence }
    }
}

/// A number of records, and their size in the log.
public struct SpaceUsage: Hashable, Sendable {
    /// The number of records.
    public var records: Int
    /// Their size in bytes, with keys and framing.
    public var bytes: Int
    /// The number of records that are ``ValueState/deleted``.
    public var deleted: Int
    /// The number of records that are ``ValueState/ending(_:)``, whether or not they have expired.
    public var ending: Int
    /// The number of heads and pages of groups that are not deleted.
    package var closedValues: Int = 0

    /// The number of clients' keys that are not deleted.
    package var keys: Int { records - deleted - closedValues }

    /// Creates a usage with these numbers.
    public init(records: Int = 0, bytes: Int = 0, deleted: Int = 0, ending: Int = 0) {
        self.records = records
        self.bytes = bytes
        self.deleted = deleted
        self.ending = ending
    }

    mutating func count(_ slot: Slot, sign: Int = 1) {
        records += sign
        bytes += sign * slot.byteCount
        if slot.isDeleted { deleted += sign } else if slot.isClosed { closedValues += sign }
        if slot.ends { ending += sign }
    }
}

/// What a step of compaction did.
public struct CompactionProgress: Hashable, Sendable {
    /// Bytes copied forward.
    public var bytesCopied: Int
    /// Bytes given back to the file system.
    public var bytesFreed: Int
    /// Whether there is more to do now.
    public var hasMore: Bool
    /// Whether that should not wait, because the disk runs short of space or a damaged segment has intact records.
    public var isUrgent = false

    /// Creates a progress with these numbers.
    public init(bytesCopied: Int = 0, bytesFreed: Int = 0, hasMore: Bool = false) {
        self.bytesCopied = bytesCopied
        self.bytesFreed = bytesFreed
        self.hasMore = hasMore
    }
}

/// Counts and sizes that describe an engine.
public struct StorageStatistics: Hashable, Sendable {
    /// The number of records in all spaces.
    public var records = 0
    /// Bytes of records that are the newest of their key and have not expired, and of drops that are still needed.
    public var liveBytes = 0
    /// Bytes written to the segments that still exist.
    public var logBytes = 0
    /// The number of segments.
    public var segments = 0
    /// Expired values that compaction has shrunk since the start.
    public var shrunkenValues = 0
    /// How often reads, compaction and recovery have found a damaged record since the start.
    public var corruptRecords = 0
    /// Records that are damaged now and have not been replaced. At most 65,536 are counted.
    public var damagedRecords = 0
    /// Failed writes and syncs since the start.
    public var failedWrites = 0
    /// Whether writes are rejected until the store is opened again.
    public var isReadOnly = false

    /// Creates the statistics of an empty engine.
    public init() {}

    /// Bytes in the log for each live byte; 1 for an empty store.
    public var spaceAmplification: Double {
        liveBytes == 0 ? 1 : Double(logBytes) / Double(liveBytes)
    }
}

/// What was found when a store was opened. Unless the last stop was clean and nothing is damaged, a node writes with
/// new epochs.
public struct RecoveryReport: Hashable, Sendable {
    /// Whether the store was closed with ``StorageEngine/close()``, and everything was found as it was left.
    public var wasClean = true
    /// Whether there was no store before.
    public var isNew = false
    /// Bytes cut off after the last complete batch. They belong to writes that were not acknowledged as durable.
    public var bytesCut = 0
    /// Unreadable regions that held acknowledged records: damage other than a torn tail.
    public var damagedRegions = 0
    /// The size of these regions in bytes, with any intact records in them.
    public var damagedBytes = 0
    /// Segments that the manifest names and that do not exist, or whose header cannot be read.
    public var segmentsLost = 0
    /// Whether the manifest was damaged, and had to be rebuilt from the segments in the directory.
    public var manifestLost = false
    /// Whether damage that was found earlier, by a process that ran before, is still there.
    public var hasKnownDamage = false
    /// Whether the disk failed to read parts of the log. The next start may find records that this one has not.
    public var isPartial = false
    /// Lost records whose heads could be read, at most ``lostLimit``.
    public var lost: [LostRecord] = []
    /// Records read from the log after the end of the checkpoint.
    public var recordsReplayed = 0

    /// The maximum number of lost records that a report names.
    public static let lostLimit = 1024

    /// Creates the report of a start that found nothing wrong.
    public init() {}

    /// Whether acknowledged records may be missing.
    public var isDamaged: Bool { damagedRegions > 0 || segmentsLost > 0 || manifestLost || !lost.isEmpty }
}

/// A record that has a readable head but not a readable value.
public struct LostRecord: Hashable, Sendable {
    /// The space of the record.
    public let space: Space
    /// The token of its key.
    public let token: UInt64
    /// Its key.
    public let key: ByteBuffer

    /// Creates a lost record with this key.
    public init(space: Space, token: UInt64, key: ByteBuffer) {
        self.space = space
        self.token = token
        self.key = key
    }
}
