import Causality
import PlantedBugs
import StateMachines
import Synchronization

/// Adds clients' writes and other replicas' copies to the local copies.
struct ObjectWriter {
    /// The size of a context to which no value adds an actor. It leaves room for concurrent writes and for deletes,
    /// below what can be decoded.
    private static let contextLimit: Int = CausalityLimits().actors / 2

    var epochs: Epochs
    /// See ``ObjectStore/rebuiltCopies``.
    private(set) var rebuiltCopies = 0
    /// The tokens of the tombstones that were reaped lately. The owners drop one at different times, and repair may
    /// copy it back to some. These would report a write, so that reads first.
    var reaped: RecentNumbers = RecentNumbers()
    /// The tombstones with which this store has lately expired values early, each as its token and timestamp. They are
    /// no reason for a report, because they hide no write, and no client has asked for them.
    private var expired: RecentNumbers = RecentNumbers()
    private let reader: ObjectReader
    private let limits: SiblingLimits
    private var clock = HybridLogicalClock()

    init(reader: ObjectReader, epochs: Epochs, limits: SiblingLimits) {
        self.reader = reader
        self.epochs = epochs
        self.limits = limits
    }

    /// Adds a client's write to the local copy, with a new dot, unless there is a reason to reject it.
    mutating func write(
        _ write: ClientWrite, wall: UInt64, through writeGate: inout WriteGate, into batch: inout Batch
    ) throws(StorageFailure) -> PreparedOperation {
        try writeGate.admit()
        let others: Object? = write.copyOfOthers
        if let refusal = reader.refusal(ofCopyFrom: others == nil ? reader.generation : write.generation) {
            return .refused(refusal)
        }
        var copy = try batch.localCopy(token: write.token, key: write.key)
        var object = copy.object ?? Object()
        if let others { object.merge(others) }
        let isDelete = write.content == .tombstone
        let byteCount = write.key.readableBytes + write.content.byteCount + (isDelete ? 0 : object.encodedByteLimit)
        let isClosed: Bool = ClosedKeys.contains(write.key)
        let part: ReservePart? = isClosed ? write.content.reservePart : nil
        let use: SpaceUse = isDelete || part != nil ? .delete : .write
        let hasRoom = batch.hasRoom(for: byteCount, use, in: part)
        if use == .write, hasRoom || batch.mayWait { writeGate.checkedRoom(for: byteCount, found: hasRoom) }
        guard hasRoom || hasRoomToShrink(object, by: write, in: &batch) else { return .refused(.storage(.full)) }
        func grownByteCount() -> Int {
            guard case .seen(let seen) = write.seeing, !seen.descends(from: object.context) else {
                return write.content.byteCount
            }
            return byteCount
        }
        guard batch.hasMemory(for: grownByteCount(), replacing: copy, use, in: part) else {
            return .refused(.storage(.outOfMemory))
        }
        guard copy.isKnown || write.recovered != nil else { return .refused(.storage(.damaged)) }
        if write.lacksMajority, object.hasAtomicWrite { return .refused(.needsMajority) }
        guard write.precondition.holds(for: object, at: wall) else { return .refused(.preconditionFailed) }
        if copy.isNew, write.canReadFirst, reaped.contains(write.token, at: wall), !isClosed,
            !PlantedBug.reapedKeyIsWrittenUnread.isPlanted
        {
            return .refused(.reapedLately)
        }
        let certainTime = UInt64(reader.shared.endedBy.load(ordering: .relaxed)) * 1000
        if let refusal = (isClosed ? .ofGroups : limits).makeRoom(
            for: write.content, in: &object, seeing: write.seeing, at: wall, certainTime: certainTime)
        {
            return .refused(.overLimit(refusal))
        }
        var incoming = others?.context ?? CausalContext()
        if case .seen(let context) = write.seeing { incoming.merge(context) }
        if PlantedBug.newsBeginAnEpoch.isPlanted, others != nil, object.hasRegister { copy.object = nil }
        guard writeGate.mayIssueDots, let epoch = epochs.epoch(after: copy, merging: incoming, into: object) else {
            return .refused(.busy)
        }
        if !isDelete, object.context.entryCount >= Self.contextLimit,
            object.context.highestCounter(of: ActorID(node: epochs.actor, epoch: epoch)) == 0
        {
            return .refused(.overLimit(.contextTooLarge(limit: Self.contextLimit)))
        }
        // So that the object is changed in place.
        copy.object = nil
        clock.comeBack(to: wall)
        let timestamp: HybridTimestamp =
            switch write.stage {
            case .backdated(let given): given
            case .first, .informed, .discard: clock.now(wall: wall)
            }
        if case .backdated = write.stage { expired.insert(write.token ^ timestamp.rawValue, at: wall) }
        let dot = object.write(
            write.content, expiry: write.expiry.time(from: wall), timestamp: timestamp,
            seeing: write.seeing, as: ActorID(node: epochs.actor, epoch: epoch))
        guard object.fitsRecord else { return .refused(.exceedsRecord) }
        if !copy.isKnown { countRebuiltCopy() }
        batch.put(object, epoch: epoch, token: write.token, key: write.key, replacing: copy.sequence, isNew: copy.isNew)
        return .written(object: object, dot: dot)
    }

    /// Returns whether a write replaces all values by a smaller one, and fits into the part of the reserve for deletes.
    private func hasRoomToShrink(_ object: Object, by write: ClientWrite, in batch: inout Batch) -> Bool {
        if case .seen(let seen) = write.seeing, !seen.descends(from: object.context) { return false }
        let byteCount: Int = write.key.readableBytes + write.content.byteCount + object.withoutBytes.encodedByteLimit
        return Growth(from: object, to: write.content) == .shrinks && batch.hasRoom(for: byteCount, .delete)
    }

    /// Stores the object that the coordinator has made of a write without a context. If the local copy has dots that
    /// the write has not seen, the result is `storedButUnseen`.
    mutating func replicate(
        _ incoming: Object, token: UInt64, key: ByteBuffer, wall: UInt64, into batch: inout Batch
    ) throws(StorageFailure) -> PreparedOperation {
        if let result = replaceUnread(with: incoming, token: token, key: key, wall: wall, in: &batch) { return result }
        let copy: Batch.LocalCopy = try batch.localCopy(token: token, key: key)
        let isStale: Bool =
            copy.object?.hasWrites(unseenBy: incoming) {
                $0.content == .tombstone && expired.contains(token ^ $0.timestamp.rawValue, at: wall)
            } ?? false
        let result: PreparedOperation = merge(incoming, with: copy, token: token, key: key, wall: wall, into: &batch)
        guard isStale, case .accepted = result, let dot = incoming.replacingWrite?.dot else { return result }
        return .storedButUnseen(by: dot)
    }

    /// Merges another replica's copy into the local one. Does nothing if that has everything already.
    mutating func merge(
        _ incoming: Object, token: UInt64, key: ByteBuffer, wall: UInt64, into batch: inout Batch
    ) throws(StorageFailure) -> PreparedOperation {
        if let result = replaceUnread(with: incoming, token: token, key: key, wall: wall, in: &batch) { return result }
        let copy: Batch.LocalCopy = try batch.localCopy(token: token, key: key)
        return merge(incoming, with: copy, token: token, key: key, wall: wall, into: &batch)
    }

    private mutating func merge(
        _ incoming: Object, with copy: Batch.LocalCopy, token: UInt64, key: ByteBuffer, wall: UInt64,
        into batch: inout Batch
    ) -> PreparedOperation {
        if let object = copy.object, object.covers(incoming), !object.lacksBytes(of: incoming, at: wall) {
            return .accepted
        }
        var object = copy.object ?? Object()
        object.merge(PlantedBug.promiseStaysBehind.isPlanted ? incoming.withoutPromise : incoming)
        if let refusal = admit(incoming, key: key, replacing: copy, by: object, wall: wall, in: &batch) {
            return .refused(refusal)
        }
        guard let epoch = epochs.epoch(after: copy, merging: incoming.context, into: object) else {
            return .refused(.busy)
        }
        if !copy.isKnown { countRebuiltCopy() }
        batch.put(object, epoch: epoch, token: token, key: key, replacing: copy.sequence, isNew: copy.isNew)
        if object.hasRegister { batch.noteIfUnchanged(object, since: copy) }
        return .accepted
    }

    /// Stores an object without reading the local copy, if the index shows that this is just the state which the
    /// object's last write has replaced. The merge would be the incoming object then. Otherwise returns `nil`.
    private mutating func replaceUnread(
        with incoming: Object, token: UInt64, key: ByteBuffer, wall: UInt64, in batch: inout Batch
    ) -> PreparedOperation? {
        // The record's epoch ends with it. If this node has dots in the context, its next one would add an actor.
        guard !incoming.context.vector.entries.contains(where: { $0.actor.node == epochs.actor }),
            let sequence = batch.record(replacedBy: incoming, token: token, key: key)
        else { return nil }
        // Without room, it takes the local copy to tell whether this one is smaller.
        guard admit(incoming, key: key, replacing: Batch.LocalCopy(), by: incoming, wall: wall, in: &batch) == nil
        else { return nil }
        // This node has no dots in the object, and so no epoch to keep for it.
        batch.put(incoming, epoch: 0, token: token, key: key, replacing: sequence)
        return .accepted
    }

    /// Returns why there is no room for another replica's copy. If there is, the clock follows its timestamps.
    private mutating func admit(
        _ incoming: Object, key: ByteBuffer, replacing copy: Batch.LocalCopy, by merged: Object, wall: UInt64,
        in batch: inout Batch
    ) -> StoreRefusal? {
        guard merged.fitsRecord else { return .exceedsRecord }
        let part: ReservePart? = ClosedKeys.contains(key) ? incoming.reservePart(isOwnWrite: false) : nil
        let use: SpaceUse = part != nil || incoming.siblings.allSatisfy { $0.content == .tombstone } ? .delete : .copy
        let byteCount: Int = incoming.encodedByteLimit
        guard
            batch.hasRoom(for: key.readableBytes + byteCount, use, in: part)
                || Growth(from: copy.object ?? Object(), to: merged) == .shrinks
                    && batch.hasRoom(for: key.readableBytes + merged.encodedByteLimit, .delete)
        else { return .storage(.full) }
        guard batch.hasMemory(for: byteCount, replacing: copy, use, in: part) else { return .storage(.outOfMemory) }
        for index in incoming.siblings.indices {
            _ = clock.observe(incoming.siblings[index].timestamp, wall: wall)
        }
        return nil
    }

    /// Merges a copy into the local one, and lets `change` go on with it. A damaged copy is not rebuilt.
    mutating func changeRegister(
        token: UInt64, key: ByteBuffer, merging incoming: Object, intent: Growth?, isOfClient: Bool, wall: UInt64,
        through writeGate: inout WriteGate, into batch: inout Batch, _ change: (inout Object, ActorID) -> Void
    ) throws(StoreRefusal) -> (copy: Object, hash: UInt64, actor: ActorID) {
        let copy: Batch.LocalCopy
        do throws(StorageFailure) {
            copy = try batch.localCopy(token: token, key: key)
        } catch {
            throw .storage(error)
        }
        guard copy.isKnown else { throw .storage(.damaged) }
        let before = copy.object ?? Object()
        var object = before
        let isMerged = object.merge(incoming)
        guard let epoch = epochs.epoch(after: copy, merging: incoming.context, into: object) else { throw .busy }
        let actor: ActorID = ActorID(node: epochs.actor, epoch: epoch)
        let contextOfHead: CausalContext? = ClosedKeys.contains(key) ? object.context : nil
        change(&object, actor)
        guard isMerged || !object.isSameState(as: before) else {
            return (object, object.hash(key: key), actor)
        }
        guard object.fitsRecord else { throw .exceedsRecord }
        let byteCount = object.encodedByteLimit
        let part: ReservePart? = contextOfHead.flatMap { object.reservePart(isOwnWrite: object.context != $0) }
        let use: SpaceUse =
            part != nil
            ? .delete : SpaceUse(ofRegisterStepFrom: before, to: object, intent: intent, isOfClient: isOfClient)
        guard batch.hasRoom(for: key.readableBytes + byteCount, use, in: part) else {
            if use == .write, batch.mayWait { writeGate.checkedRoom(for: key.readableBytes + byteCount, found: false) }
            throw .storage(.full)
        }
        // The promise for a new key comes before its value, and already takes its place in the index.
        let addsValue = object.context != before.context && object.siblings.contains { $0.content != .tombstone }
        let memoryUse: SpaceUse = isOfClient && (copy.isNew || addsValue) ? .write : addsValue ? .copy : .delete
        guard batch.hasMemory(for: byteCount, replacing: copy, part != nil ? .delete : memoryUse, in: part) else {
            throw .storage(.outOfMemory)
        }
        for sibling in object.siblings {
            _ = clock.observe(sibling.timestamp, wall: wall)
        }
        let hash = batch.put(object, epoch: epoch, token: token, key: key, replacing: copy.sequence, isNew: copy.isNew)
        batch.noteIfUnchanged(object, since: copy)
        return (object, hash, actor)
    }

    private mutating func countRebuiltCopy() {
        rebuiltCopies += 1
        // While records may be missing, every new key is rebuilt, and `forgetLoss` counts once for all of them.
        if reader.isComplete { reader.countForgetting() }
        reader.shared.incidents.add(1, ordering: .releasing)
    }
}
