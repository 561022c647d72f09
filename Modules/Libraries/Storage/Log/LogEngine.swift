import Hashing
import StateMachines
import Synchronization

/// The engine that nodes use: an append-only log of segments, and an index of it in memory.
///
/// A batch is one vectored write and one sync. A read is a lookup in the index and one positional read, whose checksums
/// are verified; an absent key costs no read. The documentation of this module describes the format, recovery and
/// compaction.
///
/// The writer's state and the index have a mutex each. That of the index is never held during a call to the disk.
public final class LogEngine: StorageEngine {
    /// The sizes and thresholds of an engine's log.
    public struct Configuration: Sendable {
        /// The size of a segment in bytes: 4 KiB to 1 GiB, and at most a quarter of the reserve. A larger batch gets
        /// its own segment.
        public var segmentByteCount = 64 << 20
        /// The number of bytes that are filled with zeros ahead of the log's end, so that most syncs change no
        /// metadata. Writes wait for these bytes, and replicas need them at nearly the same time, so a quorum does not
        /// hide a long wait.
        public var preallocationByteCount = 512 << 10
        /// The mean size of recent batches, in bytes, from which they get no zeros ahead of them: it costs more to
        /// write their blocks twice than to sync the length of the file.
        public var largeBatchByteCount = 16 << 10
        /// The bytes of the disk that new values leave free, for operations that empty a full store (``SpaceUse``).
        /// With `nil`, this is the size of the file system divided by ``reserveDivisor``, within ``reserveLimits``.
        public var reservedByteCount: Int?
        /// The default reserve is the size of the file system divided by this number, within ``reserveLimits``.
        public static let reserveDivisor = 32
        /// The limits of the default reserve, in bytes.
        public static let reserveLimits = 4 << 20...256 << 20
        /// The ratio of log bytes to live bytes above which compaction works. Must be above 1. Unless it is set, the
        /// ratio is 2.5 while half of the disk is free.
        public var compactionThreshold = 1.6 {
            didSet { roomyThreshold = max(compactionThreshold, Self.leastThreshold) }
        }
        private(set) var roomyThreshold: Double = 2.5
        fileprivate static let leastThreshold: Double = 1.05
        /// The seed of the nonces, together with the segment's number and the sequence number. Use a random number if
        /// the stored values come from others: somebody who knows a nonce can make a value that passes for a record.
        public var seed: UInt64 = 0
        /// Returns the state of a value that was stored by a release before 0.2, which did not ask for it. Without
        /// this, such a value counts as lasting.
        public var earlierState: (@Sendable (Space, ByteBuffer) -> ValueState)?
        /// Returns the smaller value that replaces an expired one, or `nil` if it stays as it is. The time, in seconds
        /// since 1970, is one at which the value had expired. Without this, values never shrink.
        public var shrink: (@Sendable (Space, ByteBuffer, _ endedBy: UInt32) -> ByteBuffer?)?

        /// The number of drops that the index takes in any case. Further ones are only counted, so that a drop frees
        /// its key's memory at once.
        package var indexedDropCount: Int = 4096
        /// The most segments that are open at a time.
        package var openSegmentLimit: Int = 512
        /// The size up to which a stop writes a checkpoint in any case, and that beyond which it never does, in bytes.
        package var closingCheckpointByteCounts: ClosedRange<Int> = 1 << 20...256 << 20

        /// Creates the default configuration.
        public init() {}

        /// The most bytes that stay buffered, whatever the durability is. After a crash, a start has to rewrite them in
        /// one batch, and so needs a multiple of this in memory.
        static let unsyncedByteLimit: Int = 2 << 20

        /// The least garbage in a segment or in the checkpoint for which an idle store rewrites it, in bytes.
        var idleGarbageByteCount: Int { max(segmentByteCount / 256, 1 << 10) }

        func state(of value: ByteBuffer?, in space: Space) -> ValueState {
            guard let value, let earlierState else { return .lasting }
            return earlierState(space, value)
        }
    }

    let fileSystem: any FileSystem
    let directory: String
    let configuration: Configuration
    let reserve: SpaceReserve
    let files: SegmentFiles
    let catalog: Mutex<Catalog>
    let writer: Mutex<Writer>
    /// It is held during calls to the disk, but never by the writer.
    let tables: Mutex<SegmentTables> = Mutex(SegmentTables())
    /// The value of ``lossSequence``, for readers.
    let loss: Atomic<UInt64>
    /// See ``ObjectReader/hastenCompaction(_:)``.
    let isHastened: Atomic<Bool> = Atomic(false)

    /// What was found when the store was opened.
    public let recovery: RecoveryReport

    /// Opens the store in a directory, and creates both if they do not exist.
    ///
    /// Damage does not prevent the start: ``recovery`` reports it. Throws ``StorageFailure/locked(_:)`` if the
    /// directory is in use, and ``StorageFailure/unsupported(_:)`` if a later version wrote the store in a new format.
    /// O(keys + bytes in the log after the last checkpoint).
    public init(
        _ fileSystem: any FileSystem, directory: String, configuration: Configuration = Configuration()
    ) throws(StorageFailure) {
        self.fileSystem = fileSystem
        self.directory = directory
        try fileSystem.createDirectory(directory)
        let lock = try fileSystem.lock(directory)
        let total = configuration.reservedByteCount == nil ? try fileSystem.space(directory).total : 0
        reserve = SpaceReserve(configured: configuration.reservedByteCount, total: total)
        var configuration = configuration
        configuration.segmentByteCount = min(
            max(configuration.segmentByteCount, 4 << 10), 1 << 30, reserve.segmentLimit ?? .max)
        configuration.preallocationByteCount = max(configuration.preallocationByteCount, 4 << 10)
        if configuration.compactionThreshold < Configuration.leastThreshold {
            configuration.compactionThreshold = Configuration.leastThreshold
        }
        self.configuration = configuration
        var recovery = Recovery(fileSystem, directory: directory, configuration)
        files = recovery.files
        var writer = try recovery.run()
        writer.lock = lock
        self.recovery = recovery.report
        loss = Atomic(recovery.lossSequence)
        catalog = Mutex(recovery.catalog)
        self.writer = Mutex(writer)
        try self.writer.withLock { (writer: inout sending Writer) throws(StorageFailure) in
            try markInUse(&writer)
        }
    }

    /// Writes to disk that the store is in use, so that a stop without ``close()`` is recognized at the next start.
    private func markInUse(_ writer: inout Writer) throws(StorageFailure) {
        do throws(StorageFailure) {
            try saveManifest(&writer)
        } catch .closed {
            throw .closed
        } catch  where recovery.isNew {
            // Without the file, a later start would take what is stored until then for all that there ever was.
            throw error
        } catch {
            // The store can be read even if the disk is full or fails. The next append tries again, in a new segment.
            writer.active = nil
            return
        }
        try? rewriteUnsyncedTails(&writer)
    }

    /// The size of a segment (``StorageEngine/batchByteLimit``).
    public var batchByteLimit: Int { configuration.segmentByteCount }

    /// Refuses all further writes, and changes no file any more, because the directory is not this engine's now.
    package func stopWriting() {
        writer.withLock { $0.isReadOnly = true }
        catalog.withLock { $0.isReadOnly = true }
    }

    /// The current counts and sizes of the engine.
    public var statistics: StorageStatistics {
        catalog.withLock { $0.statistics }
    }

    /// Makes the next start report an unclean stop (``StorageEngine/denyCleanStop()``).
    public func denyCleanStop() {
        writer.withLock { $0.hasRefused = true }
    }

    /// Syncs, writes a checkpoint if that pays, and marks the stop as clean, unless a batch has failed since the start
    /// (``StorageEngine/close()``).
    public func close() throws(StorageFailure) {
        // No table may be written once another process can have the directory.
        tables.withLock { $0.isClosed = true }
        try writer.withLock { (writer: inout sending Writer) throws(StorageFailure) in
            guard !writer.isClosed else { return }
            discardDraft(&writer)
            defer {
                writer.isClosed = true
                writer.active = nil
                writer.lock = nil
                catalog.withLock { catalog in
                    catalog.isClosed = true
                    catalog.segments = []
                    catalog.takeStock()
                }
                files.closeAll()
            }
            guard !writer.isReadOnly else { return }
            try rewriteUnsyncedTails(&writer)
            try syncActive(&writer)
            do throws(StorageFailure) {
                if isCheckpointDueAtStop(writer) {
                    try writeCheckpoint(budget: .max, &writer)
                } else if let kept = writer.checkpoint, bytesAfterCheckpoint(writer) == 0 {
                    // A start continues the segment in which the checkpoint ends, and this one may be sealed.
                    writer.checkpoint = writer.checkpointAtEndOfLog(number: kept.number)
                }
            } catch {
                discardDraft(&writer)
                // The previous checkpoint and the log after it have the same content. The next start only takes longer.
                guard error == .full else { throw error }
            }
            guard !writer.hasRefused else { return }
            try saveManifest(&writer, isClean: true)
        }
    }

    deinit { files.closeAll() }
}

/// The state that only the writer uses.
struct Writer: Sendable {
    /// The segment that is being written.
    struct Active: Sendable {
        var number: UInt32
        var nonce: UInt64
        var file: any StorageFile
        /// The offset of the next batch.
        var end: Int
        /// The offset up to which everything is on disk.
        var durable: Int
        /// The length of the file, in bytes, including what is reserved for it but not written yet.
        var allocated: Int
        var capacity: Int
    }

    /// The segment that is being compacted, and the offset up to which it has been copied.
    struct Compaction: Sendable {
        var segment: UInt32
        var offset: Int
        /// What is left to read, or `nil` if all batches are read.
        var ranges: LiveRanges?
        /// Whether a part could not be read, which may have had unindexed drops.
        var hasGap: Bool = false
    }

    /// The offset in a segment from which on batches may not be on disk.
    struct UnsyncedTail: Sendable {
        var segment: UInt32
        var offset: Int
    }

    var lock: (any DirectoryLock)?
    var active: Active?
    var nextSegment: UInt32 = 1
    var nextSequence: UInt64 = 1
    var nextCheckpoint: UInt32 = 1
    var checkpoint: Manifest.Checkpoint?
    /// The number of index entries in the checkpoint.
    var checkpointEntryCount = 0
    /// The next checkpoint, while it is being written.
    var draft: CheckpointDraft?
    /// Whether the compaction of an idle store has begun the draft.
    var isShrinkingCheckpoint: Bool = false
    var waiting: WaitingDrops = WaitingDrops()
    /// Whether the last manifest of this process has said that there are unindexed drops.
    var hasAnnouncedDrops: Bool = false
    var compaction: Compaction?
    var planner: CompactionPlanner = CompactionPlanner()
    var unsyncedTails: [UnsyncedTail] = []
    /// The value of ``LogEngine/lossSequence`` to store, without losses that another start may turn out to be able to
    /// read.
    var lossSequence: UInt64 = 0
    var encoder = BatchEncoder()
    /// A moving average, without the copies that an idle store makes.
    var meanBatchByteCount: Int = 0
    /// Whether a batch failed, although peers may know what the layers above made of it, or something else could not be
    /// written. The next start then reports an unclean stop.
    var hasRefused = false
    /// Whether the free space was less than twice the reserve when it was last measured. Compaction then takes any
    /// gain.
    var isShort = false
    /// Whether half of the disk was free then.
    var isRoomy: Bool = false
    /// Whether no batch was appended since ``LogEngine/noteIdle()``.
    var isIdle = false
    /// Whether it is unknown which manifest is on disk, so that further writes might be forgotten.
    var isReadOnly = false
    var isClosed = false

    func checkWritable() throws(StorageFailure) {
        if isClosed { throw .closed }
        if isReadOnly { throw .readOnly }
    }
}
