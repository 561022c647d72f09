public import Causality
import PlantedBugs
public import Ring
package import StateMachines
import Synchronization

/// The objects and hints of one node, in a storage engine. It merges copies from other replicas, gives each client's
/// write its dot, and commits operations in groups.
///
/// One thread owns it. It passes each waiting operation to ``prepare(_:wall:)``, and then calls ``commit()``: one batch
/// in the engine, and one sync. An operation sees the earlier ones of its batch. A prepared object may be sent to other
/// replicas before the commit, but it must not be acknowledged.
///
/// Invariants:
/// - A stored object is the merge of everything that was stored under its key, so its context only grows, until
///   it is dropped or reaped.
/// - A dot is issued only once (``KeyEpoch``), even if writes are lost: epochs are reserved durably before they are
///   used.
/// - A drop is a compare-and-drop: it never removes a state that the caller has not seen.
/// - After a batch could not be stored, no client's write is accepted until one as large is. Until then, this node's
///   copies may lack writes that other replicas have, so limits that are checked against these copies would not hold.
public final class ObjectStore {
    /// The configuration of a store.
    public struct Configuration: Sendable {
        /// Whether commits wait for the disk.
        public var durability: Durability
        /// The limits that clients' writes must not exceed.
        public var limits: SiblingLimits
        /// The maximum number of hints. Beyond it, whole partitions are marked.
        public var hintLimit: Int
        /// The default ``hintLimit``.
        public static let standardHintLimit = 1_000_000
        /// The division of the tokens into partitions, which are marked as a whole if there are too many hints.
        public var tokenSpace: TokenSpace
        /// Whether no client's write is accepted before ``acceptWrites()``. A node that has peers first asks them
        /// whether its data was rolled back.
        public var rejectsWritesAtStart: Bool

        /// Creates a configuration from its parts.
        public init(
            durability: Durability = .sync, limits: SiblingLimits = SiblingLimits(),
            hintLimit: Int = Self.standardHintLimit, tokenSpace: TokenSpace, rejectsWritesAtStart: Bool = false
        ) {
            self.durability = durability
            self.rejectsWritesAtStart = rejectsWritesAtStart
            self.limits = limits
            self.hintLimit = hintLimit
            self.tokenSpace = tokenSpace
        }
    }

    /// Reads objects on any thread.
    public let reader: ObjectReader

    let engine: any StorageEngine
    let configuration: Configuration
    let identity: IdentityFile
    /// A record with an earlier epoch may lack dots that were issued, so it needs a fresh one before its next dot.
    var epochFloor: UInt64
    var epochs: EpochAllocator
    /// Whether no client's write is accepted yet (``Configuration/rejectsWritesAtStart``).
    var isHoldingBack: Bool
    /// The actor for further dots, if it is not on disk yet.
    var actorToTake: NodeID?
    var clock = HybridLogicalClock()
    var batch = WriteBatch()
    /// The buffer in which objects are encoded for hashing.
    var scratch = ByteBuffer()

    /// The index of the batch's last operation on each object. The objects are not kept, because few are needed again,
    /// and freeing thousands after the commit would miss the processor's caches for each.
    var pending: [ByteBuffer: Int] = [:]
    /// The objects that the batch will store in the quarantine.
    var pendingQuarantine: [ByteBuffer: Object] = [:]
    /// The hints of the batch. If it fails, their partitions are marked.
    var hintsInBatch: [(recipient: NodeID, token: UInt64)] = []
    /// The engine's keys of these hints. Only looked up, never iterated.
    var hintKeysInBatch: Set<ByteBuffer> = []
    /// The marked partitions, and how often each was marked since the start. At most owners × partitions.
    var marks: [MarkKey: UInt64]
    /// The marks of the batch.
    var marksInBatch: [MarkKey] = []
    /// The marks of failed batches. Every commit tries to store them again.
    var unwrittenMarks: Set<MarkKey> = []
    /// The failure of a batch, until one as large is stored. In the meantime, no client's write is accepted.
    public internal(set) var failing: StorageFailure?
    /// Whether the disk had too little space for a client's write when this was last checked. Such writes are rejected,
    /// but nothing has failed.
    public internal(set) var isOutOfRoom = false
    /// How many damaged or lost copies were rebuilt from another replica's copy. A rebuilt copy may lack writes that
    /// only a third replica has, until it is repaired.
    public internal(set) var rebuiltCopies = 0 {
        didSet { reader.shared.incidents.add(1, ordering: .releasing) }
    }
    /// The generation that the batch will store, and whether that ends a suspension.
    var generationInBatch: ReapGeneration?
    var endsSuspension = false
    /// The sequence numbers at which the last few generations have begun, oldest first.
    var generationStarts: [(generation: ReapGeneration, sequence: UInt64)] = []
    /// Tells the simulator's checkers of each copy that the store is about to give up.
    package var willRemove: ((_ key: ByteBuffer, Object, Removal) -> Void)?
    /// The size of the largest failed batch in the log. A full disk may still have space for a smaller one.
    var failedByteCount = 0
    /// The size of the last value that a client wrote. If it was rejected, ``checkFreeSpace()`` looks for space for as
    /// much.
    var lastByteCount = 0
    /// Whether a write was rejected because of ``failing``. The next commit then checks whether the disk works again.
    var isProbeDue = false
    /// The last record of a probe. With it, the next probe does not have to read from a disk that may fail.
    var probeSequence: UInt64?
    /// Partitions that were marked in place of the hints of a failed batch, and not returned to the caller yet.
    var partitionsOfLostHints: [DirtyPartition] = []

    /// The size of the batch so far. The caller commits before it gets too large.
    public internal(set) var batchByteCount = 0
    /// The size up to which the batch is known to fit on the disk.
    private var confirmedRoom = 0

    /// This node's copy of a key, as the next operation of the batch finds it.
    struct LocalCopy {
        var object: Object?
        /// The epoch of this node's record of the key (``KeyEpoch``), or 0 if there is none.
        var epoch: UInt64
        /// The sequence number of the record, or `nil` if there is none or it is in the batch.
        var sequence: UInt64?
        /// Whether this counts as all that was stored here. It does not if the copy is damaged or may be lost.
        var isKnown = true
        /// Whether neither the engine nor the batch has a record of the key.
        var isNew = false
    }

    /// Opens the store of a node, on an open engine and with the identity of its data directory.
    ///
    /// Unless the last stop was clean and nothing is damaged, every key gets a fresh epoch before its next dot, because
    /// an unsynced dot may have been sent before it was lost. This applies to a key until it gets one, even after
    /// further clean stops.
    public init(
        engine: any StorageEngine, identity: IdentityFile, configuration: Configuration
    ) throws(StorageFailure) {
        self.engine = engine
        self.identity = identity
        self.configuration = configuration
        isHoldingBack = configuration.rejectsWritesAtStart
        reader = ObjectReader(engine: engine)
        epochs = EpochAllocator(resumingAt: identity.identity.epochBound)
        let recovery = engine.recovery
        if recovery.isNew, identity.identity.epochBound > 1 {
            // The node has had a store before.
            try engine.assumeLoss()
        }
        let isTrusted =
            recovery.isNew && identity.identity.epochBound <= 1
            || (recovery.wasClean && !recovery.isDamaged && recovery.bytesCut == 0)
        epochFloor = isTrusted ? identity.identity.epochFloor : epochs.firstOfThisRun
        if PlantedBug.uncleanStopKeepsEpochs.isPlanted { epochFloor = identity.identity.epochFloor }
        if PlantedBug.cleanStopTrustsAll.isPlanted, isTrusted { epochFloor = 1 }
        marks = try Self.readMarks(from: engine)
        // The first call reads the whole index, which would stall requests later.
        _ = engine.summaries(in: configuration.tokenSpace)
        loadGeneration()
        reserveEpochs()
        // A store opens even if it cannot write.
        try? mergeOverlookedObjects()
    }

    /// The tokens and partitions of keys.
    public var tokenSpace: TokenSpace { configuration.tokenSpace }

    /// How many tokens to pass to ``prefetch(_:)`` at a time.
    public static let prefetchCount = TokenIndex.prefetchCount

    /// Speeds up the operations on these objects that are prepared next (``StorageEngine/prefetchIndex(_:)``).
    public func prefetch(_ tokens: [UInt64]) {
        engine.prefetchIndex(tokens)
    }

    /// Adds an operation to the batch.
    ///
    /// - Parameter wall: The wall time in milliseconds since 1970. It is used for timestamps and expiry, never for
    ///   causality.
    public func prepare(_ operation: consuming StoreOperation, wall: UInt64) -> PreparedOperation {
        do throws(StorageFailure) {
            switch consume operation {
            case .write(let write):
                return try self.write(write, wall: wall)
            case .merge(let token, let key, let object, let generation):
                if let refusal = refusal(ofCopyFrom: generation) { return .refused(refusal) }
                return try merge(object, token: token, key: key, wall: wall)
            case .hint(let recipient, let token, let key):
                return addHint(recipient: recipient, token: token, key: key)
            case .dropHint(let recipient, let token, let key, let sequence):
                return dropHint(recipient: recipient, token: token, key: key, sequence: sequence)
            case .dropIfUnchanged(let token, let hash):
                return try dropIfUnchanged(token: token, hash: hash)
            case .clearDirty(let dirtyPartition):
                clearDirty(dirtyPartition)
                return .accepted
            case .reaping(let operation):
                return try perform(operation, wall: wall)
            }
        } catch {
            return .refused(.storage(error))
        }
    }

    /// Stores the batch. When this returns, every operation that was prepared since the last call is stored, and
    /// durable if the configuration asks for it.
    ///
    /// If this throws, each operation may or may not be stored, and its dots may have been sent. Therefore every key
    /// gets a fresh epoch before its next dot, as after an unclean stop. Clients' writes are rejected until a batch or
    /// a probe of the same size is stored; copies from other replicas are still merged. The marks stay in force, and
    /// are stored with the next batch. So are those in place of lost hints (``takePartitionsOfLostHints()``).
    public func commit() throws(StorageFailure) {
        defer {
            (batchByteCount, confirmedRoom) = (0, 0)
            (generationInBatch, endsSuspension) = (nil, false)
            // Most are empty, and even emptying an empty one takes time.
            if !batch.isEmpty { batch.removeAll() }
            if !pending.isEmpty { pending.removeAll(keepingCapacity: true) }
            if !pendingQuarantine.isEmpty { pendingQuarantine = [:] }
            if !hintsInBatch.isEmpty { hintsInBatch.removeAll(keepingCapacity: true) }
            if !hintKeysInBatch.isEmpty { hintKeysInBatch.removeAll(keepingCapacity: true) }
            if !marksInBatch.isEmpty { marksInBatch.removeAll(keepingCapacity: true) }
        }
        if let bound = epochs.reservation() {
            reserve(upTo: bound)
        }
        adoptActor()
        for markKey in unwrittenMarks.sorted() {
            put(markKey)
        }
        let mustProbe = isProbeDue
        isProbeDue = false
        if !batch.isEmpty {
            try append()
        }
        if let generationInBatch { publish(generationInBatch) }
        if mustProbe, failing != nil {
            // No operation depends on the result.
            try? probe()
        }
    }

    private func append() throws(StorageFailure) {
        do {
            // ``prepare(_:wall:)`` has checked the space for each operation's own use.
            batch.use = .maintenance
            batch.attachValues()
            try engine.append(batch, durability: generationInBatch == nil ? configuration.durability : .sync)
            unwrittenMarks.removeAll()
        } catch {
            reader.shared.incidents.add(1, ordering: .releasing)
            failing = error
            failedByteCount = max(failedByteCount, (try? batch.byteCount()) ?? 0)
            abandonEpochs()
            keepMarksOfFailedBatch()
            throw error
        }
        if failing != nil, batch.operations.contains(where: { $0.value != nil }),
            (try? batch.byteCount()) ?? 0 >= failedByteCount
        {
            endFailing()
        }
    }

    private func endFailing() {
        failing = nil
        failedByteCount = 0
    }

    /// The number of records that the batch writes.
    public var batchOperationCount: Int { batch.count }

    /// Whether a commit would write nothing.
    public var isBatchEmpty: Bool { batch.isEmpty && unwrittenMarks.isEmpty && !isProbeDue }

    /// Writes a record without a meaning, as large as the largest failed batch, and drops it, to find out whether the
    /// disk accepts writes again. Does not change the batch.
    public func probe() throws(StorageFailure) {
        let key = ByteBuffer(string: "probe")
        var probe = WriteBatch()
        probe.put(
            .meta, token: 0, key: key, value: ByteBuffer(repeating: 0, count: failedByteCount), hash: 0,
            replacing: probeSequence)
        probe.drop(.meta, token: 0, key: key, replacing: probeSequence)
        // If there is only space for deletes, the store can continue with these.
        probe.use = .delete
        do {
            probeSequence = try engine.append(probe, durability: configuration.durability) + 1
            endFailing()
        } catch {
            failing = error
            throw error
        }
    }

    /// Checks whether the disk has space for clients' writes again, even if there are none at the moment.
    public func checkFreeSpace() {
        if isOutOfRoom { isOutOfRoom = !hasRoom(for: lastByteCount, .write) }
    }

    /// Returns whether the disk has space for `byteCount` more bytes, in addition to the batch.
    func hasRoom(for byteCount: Int, _ use: SpaceUse) -> Bool {
        // The framing of a record takes less than 128 bytes.
        let needed = batchByteCount + byteCount + (batch.count + 1) * 128
        if needed <= confirmedRoom { return true }
        // Each question may be a system call, so a large batch asks for more than it needs.
        if batch.count >= 64, engine.hasRoom(for: 2 * needed, .write) {
            confirmedRoom = 2 * needed
            return true
        }
        return engine.hasRoom(for: needed, use)
    }

    /// The size up to which batches suit the engine, in bytes.
    public var batchByteLimit: Int { engine.batchByteLimit }

    /// Whether records may be missing, so that no partition is certain to be complete.
    public var mayLackRecords: Bool { reader.mayLackRecords }

    /// Notes that the missing records have been recovered or given up.
    public func forgetLoss() throws(StorageFailure) {
        try engine.forgetLoss()
    }

    /// Returns the partitions that were marked since the last call, because a failed commit has lost some of their
    /// hints. They have to be sent to their recipients as all marked ones. Each is named once, in the order in which
    /// they were marked.
    public func takePartitionsOfLostHints() -> [DirtyPartition] {
        defer { partitionsOfLostHints = [] }
        return partitionsOfLostHints
    }

    /// The marks: partitions that have to be sent to a recipient, sorted by recipient and partition.
    public var dirtyPartitions: [DirtyPartition] {
        marks.map { DirtyPartition(recipient: $0.key.recipient, partition: $0.key.partition, generation: $0.value) }
            .sorted { ($0.recipient, $0.partition) < ($1.recipient, $1.partition) }
    }
}
