import Causality
import PlantedBugs
import StateMachines

/// What the next commit of an ``ObjectStore`` will store, and the objects as they will be after it.
struct Batch {
    /// This node's copy of a key, as the next operation of the batch finds it.
    struct LocalCopy {
        var object: Object?
        /// The epoch of this node's record of the key (``KeyEpoch``), or 0 if there is none.
        var epoch: UInt64 = 0
        /// The sequence number of the record, or `nil` if there is none or it is in the batch.
        var sequence: UInt64?
        /// Whether this counts as all that was stored here. It does not if the copy is damaged or may be lost.
        var isKnown = true
        /// Whether neither the engine nor the batch has a record of the key.
        var isNew = false
    }

    /// A key, which is found by its token.
    private struct Name: Hashable {
        let token: UInt64
        let key: ByteBuffer

        func hash(into hasher: inout Hasher) { hasher.combine(token) }
        func _rawHashValue(seed: Int) -> Int { token.spread(by: seed) }
    }

    var records = WriteBatch()
    /// The size of the keys and values so far.
    var byteCount = 0
    /// The objects for the quarantine. One that is discarded is empty.
    var quarantined: [ByteBuffer: Object] = [:]
    /// The hints. If the batch fails, their partitions are marked.
    var hints: [(recipient: NodeID, token: UInt64)] = []
    /// The engine's keys of these hints. Only looked up, never iterated.
    var hintKeys: Set<ByteBuffer> = []
    var marks: [MarkKey] = []
    /// The generation that the store enters.
    var generation: ReapGeneration?
    /// Whether ``generation`` ends a suspension.
    var endsSuspension = false
    /// Whether it has an object with a register.
    var hasRegisters = false
    /// Whether it has an object of a group.
    var hasGroups: Bool = false
    private(set) var groupChanges: GroupChanges = GroupChanges()
    /// Whether an answer depends on it and on all earlier batches being on disk: a vote, a page, or a transfer.
    var needsSync = false

    /// It stays the same for the next batch.
    var memoryPressure: MemoryPressure = .none

    /// See ``ObjectStore/roomWithoutWaiting``.
    var roomWithoutWaiting: Int?
    var mayWait: Bool { roomWithoutWaiting == nil }

    private let reader: ObjectReader
    /// The index of the last operation on each object. The objects are not kept, because few are needed again, and
    /// freeing thousands after the commit would miss the processor's caches for each.
    private var lastOperations: [Name: Int] = [:]
    /// The size up to which the batch is known to fit on the disk.
    private var confirmedRoom = 0

    init(reader: ObjectReader) {
        self.reader = reader
    }

    /// The values that will be stored for objects, or `nil` for those that are dropped.
    var objectValues: [ByteBuffer: ByteBuffer?] {
        Dictionary(uniqueKeysWithValues: lastOperations.map { ($0.key.key, records.value(ofOperation: $0.value)) })
    }

    func changes(_ record: Record) -> Bool { lastOperations[Name(token: record.token, key: record.key)] != nil }

    /// Returns whether a key certainly has no copy after the batch. Never touches the disk.
    func lacks(token: UInt64, key: ByteBuffer) -> Bool {
        lastOperations[Name(token: token, key: key)].map { records.operations[$0].isDrop }
            ?? reader.entries(of: token).isEmpty
    }

    func hasValue(token: UInt64, key: ByteBuffer) -> Bool {
        guard let index = lastOperations[Name(token: token, key: key)] else {
            return reader.entries(of: token).contains { !$0.isDeleted }
        }
        return !records.operations[index].isDrop && records.operations[index].state != .deleted
    }

    /// Returns the copy from the batch, or else from the engine.
    func localCopy(token: UInt64, key: ByteBuffer) throws(StorageFailure) -> LocalCopy {
        if let index = lastOperations[Name(token: token, key: key)] {
            guard var value = records.value(ofOperation: index) else { return LocalCopy() }
            let stored = try? ObjectRecord(decoding: &value)
            return LocalCopy(object: stored?.object, epoch: stored?.epoch ?? 0, isKnown: stored != nil)
        }
        // If the record is damaged or lost, the next write starts a new lifetime of the key.
        let loss = reader.engine.lossSequence
        let found: Record?
        do throws(StorageFailure) {
            found = try storedRecord(token: token, key: key)
        } catch .damaged {
            return LocalCopy(isKnown: false)
        }
        guard let record = found else { return LocalCopy(isKnown: loss == 0, isNew: true) }
        var value = record.value
        guard let stored = try? ObjectRecord(decoding: &value) else {
            return LocalCopy(sequence: record.sequence, isKnown: false)
        }
        return LocalCopy(
            object: stored.object, epoch: stored.epoch, sequence: record.sequence,
            isKnown: ObjectReader.isNewest(stored.object, sequence: record.sequence, loss: loss))
    }

    /// Reads a record. Throws ``StorageFailure/busy`` if that would wait for the disk, and must not.
    private func storedRecord(token: UInt64, key: ByteBuffer) throws(StorageFailure) -> Record? {
        guard !mayWait, let log = reader.logEngine else {
            return try reader.engine.get(.objects, token: token, key: key)
        }
        switch try log.getIfCached(.objects, token: token, key: key, byteLimit: ObjectSize.small) {
        case .found(let record): return record
        case .absent: return nil
        case .wouldBlock where PlantedBug.uncachedCopyIsAbsent.isPlanted: return nil
        case .wouldBlock: throw .busy
        }
    }

    /// Returns the entry of a key's value, if the batch has not changed it, and it is alone under its token. Reads only
    /// the start of the record, to compare the key.
    func entry(ofValueAt token: UInt64, key: ByteBuffer) -> IndexEntry? {
        guard lastOperations[Name(token: token, key: key)] == nil else { return nil }
        let entries = reader.entries(of: token)
        guard entries.count == 1, !entries[0].isDeleted else { return nil }
        return reader.logEngine?.start(of: entries[0])?.key == key ? entries[0] : nil
    }

    /// Returns the sequence number of the key's record if the index shows that `object` has replaced just that state.
    func record(replacedBy object: Object, token: UInt64, key: ByteBuffer) -> UInt64? {
        // Under pressure, the size of the old copy matters. After a loss, the index may lack a newer one.
        guard memoryPressure == .none, reader.engine.lossSequence == 0, let hash = object.hashBeforeLastWrite(key: key),
            lastOperations[Name(token: token, key: key)] == nil
        else { return nil }
        guard let only = reader.onlyRecord(of: token), only.hash == hash || PlantedBug.copyIsOverwrittenUnread.isPlanted
        else { return nil }
        return only.sequence
    }

    /// Returns whether the disk has space for `more` bytes in addition to the batch.
    mutating func hasRoom(for more: Int, _ use: SpaceUse, in part: ReservePart? = nil) -> Bool {
        // The framing of a record takes less than 128 bytes.
        let needed = byteCount + more + (records.count + 1) * 128
        if let room = roomWithoutWaiting { return needed <= room }
        if needed <= confirmedRoom { return true }
        // Each question may be a system call, so a large batch asks for more than it needs.
        if records.count >= 64, reader.engine.hasRoom(for: 2 * needed, .write) {
            confirmedRoom = 2 * needed
            return true
        }
        let spared: Int = part == .work ? reader.logEngine?.reserve.removalByteCount ?? 0 : 0
        return reader.engine.hasRoom(for: needed + spared, use)
    }

    /// Returns whether there is memory to replace a copy with an object of this size.
    func hasMemory(
        for byteCount: @autoclosure () -> Int, replacing copy: LocalCopy, _ use: SpaceUse, in part: ReservePart?
    ) -> Bool {
        guard !memoryPressure.allows(use) else { return true }
        if let part, !PlantedBug.fullMemoryRefusesPages.isPlanted {
            return part == .removal || memoryPressure < .exhausted
        }
        guard !copy.isNew else { return false }
        // Only this engine keeps the values in memory.
        return use == .delete || !(reader.engine is MemoryEngine) || byteCount() <= copy.object?.encodedByteLimit ?? 0
    }

    /// Adds an object, and returns its hash.
    @discardableResult
    mutating func put(
        _ object: Object, epoch: UInt64, token: UInt64, key: ByteBuffer, replacing sequence: UInt64?,
        isNew: Bool = false
    ) -> UInt64 {
        if object.hasRegister { hasRegisters = true }
        let record = ObjectRecord(epoch: epoch, object: object)
        let hash = object.hash(key: key)
        records.put(
            .objects, token: token, key: key, value: ByteBuffer(), hash: hash, state: record.state, replacing: sequence)
        records.operations[records.count - 1].isNew = isNew
        if records.operations[records.count - 1].isClosed {
            hasGroups = true
            groupChanges.note(object, token: token, key: key, in: reader)
            // Whichever way a page arrives, its write may find it here and count this copy.
            if record.state != .deleted { needsSync = true }
        }
        byteCount += key.readableBytes + records.encodeLastValue(byteLimit: record.encodedByteLimit, record.encode)
        lastOperations[Name(token: token, key: key)] = records.count - 1
        if PlantedBug.deleteForgetsTheKey.isPlanted, object.siblings.allSatisfy({ $0.content == .tombstone }) {
            drop(token: token, key: key, replacing: nil)
        }
        return hash
    }

    /// Keeps the object that was added last out of the feeds, if only its register differs from the earlier copy.
    mutating func noteIfUnchanged(_ object: Object, since copy: LocalCopy) {
        guard copy.isKnown, !PlantedBug.promiseIsAChange.isPlanted else { return }
        records.operations[records.count - 1].isChange = !object.looksLike(copy.object ?? Object())
    }

    /// Drops an object.
    mutating func drop(token: UInt64, key: ByteBuffer, replacing sequence: UInt64?, isHandedOver: Bool = false) {
        if ClosedKeys.contains(key) {
            groupChanges.note(nil, token: token, key: key, isHandedOver: isHandedOver, in: reader)
        }
        records.drop(.objects, token: token, key: key, replacing: sequence)
        lastOperations[Name(token: token, key: key)] = records.count - 1
    }

    /// Drops the only copy under a token, whose key cannot be read. Does nothing if the batch has another.
    mutating func drop(unreadable entry: IndexEntry) {
        guard !records.operations.contains(where: { $0.space == .objects && $0.token == entry.token }) else { return }
        records.drop(unreadable: entry, in: .objects)
    }

    /// Begins the next batch, in the memory of this one.
    mutating func removeAll() {
        (byteCount, confirmedRoom) = (0, 0)
        (generation, endsSuspension, hasRegisters, hasGroups, needsSync) = (nil, false, false, false, false)
        // Most are empty, and even emptying an empty one takes time.
        if !records.isEmpty { records.removeAll() }
        if !lastOperations.isEmpty { lastOperations.removeAll(keepingCapacity: true) }
        groupChanges.removeAll()
        if !quarantined.isEmpty { quarantined = [:] }
        if !hints.isEmpty { hints.removeAll(keepingCapacity: true) }
        if !hintKeys.isEmpty { hintKeys.removeAll(keepingCapacity: true) }
        if !marks.isEmpty { marks.removeAll(keepingCapacity: true) }
    }
}
