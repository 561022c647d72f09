import Causality
import PlantedBugs
import StateMachines
import Synchronization

/// The operations on objects in a batch.
extension ObjectStore {
    /// Returns the copy from the batch, or else from the engine.
    func localCopy(token: UInt64, key: ByteBuffer) throws(StorageFailure) -> LocalCopy {
        if let index = pending[key] {
            guard var value = batch.value(ofOperation: index) else {
                return LocalCopy(object: nil, epoch: 0, sequence: nil)
            }
            let stored = try? ObjectRecord(decoding: &value)
            return LocalCopy(object: stored?.object, epoch: stored?.epoch ?? 0, sequence: nil, isKnown: stored != nil)
        }
        // If the record is damaged or lost, the next write starts a new lifetime of the key.
        let loss = engine.lossSequence
        let found: Record?
        do throws(StorageFailure) {
            found = try engine.get(.objects, token: token, key: key)
        } catch .damaged {
            return LocalCopy(object: nil, epoch: 0, sequence: nil, isKnown: false)
        }
        guard let record = found else {
            return LocalCopy(object: nil, epoch: 0, sequence: nil, isKnown: loss == 0, isNew: true)
        }
        var value = record.value
        guard let stored = try? ObjectRecord(decoding: &value) else {
            return LocalCopy(object: nil, epoch: 0, sequence: record.sequence, isKnown: false)
        }
        return LocalCopy(
            object: stored.object, epoch: stored.epoch, sequence: record.sequence,
            isKnown: ObjectReader.isNewest(stored.object, sequence: record.sequence, loss: loss))
    }

    /// Returns the values that the batch will store for objects, or `nil` for those that it drops. The model checker
    /// compares states by them.
    package var pendingValues: [ByteBuffer: ByteBuffer?] { pending.mapValues(batch.value(ofOperation:)) }

    /// Adds a client's write to the local copy, with a new dot, unless there is a reason to reject it.
    func write(_ write: ClientWrite, wall: UInt64) throws(StorageFailure) -> PreparedOperation {
        if case .replicated = write.stage, let object = write.recovered {
            if let refusal = refusal(ofCopyFrom: write.generation) { return .refused(refusal) }
            return try merge(object, token: write.token, key: write.key, wall: wall, reportsUnseen: true)
        }
        if let failing {
            isProbeDue = true
            return .refused(.storage(failing))
        }
        if let refusal = refusal(ofCopyFrom: write.recovered == nil ? reader.generation : write.generation) {
            return .refused(refusal)
        }
        let copy = try localCopy(token: write.token, key: write.key)
        var object = copy.object ?? Object()
        if let recovered = write.recovered { object.merge(recovered) }
        let isDelete = write.content == .tombstone
        let byteCount = write.key.readableBytes + write.content.byteCount + (isDelete ? 0 : object.encodedByteLimit)
        let hasSpace = hasRoom(for: byteCount, isDelete ? .delete : .write)
        if !isDelete {
            isOutOfRoom = !hasSpace
            lastByteCount = byteCount
        }
        guard hasSpace else { return .refused(.storage(.full)) }
        guard copy.isKnown || write.recovered != nil else { return .refused(.storage(.damaged)) }
        guard write.precondition.holds(for: object, at: wall) else {
            return .refused(.preconditionFailed)
        }
        if case .second(let first) = write.stage {
            object.removeRepeatedWrites(of: identity.identity.actor, before: first)
        }
        let certainTime = UInt64(reader.shared.endedBy.load(ordering: .relaxed)) * 1000
        if let refusal = configuration.limits.makeRoom(
            for: write.content, in: &object, seeing: write.seeing, at: wall, certainTime: certainTime)
        {
            return .refused(.overLimit(refusal))
        }
        var incoming = write.recovered?.context ?? CausalContext()
        if case .seen(let context) = write.seeing { incoming.merge(context) }
        guard !isHoldingBack, actorToTake == nil, let epoch = epoch(after: copy, incoming: incoming) else {
            return .refused(.busy)
        }
        clock.comeBack(to: wall)
        let timestamp = if case .second(let first) = write.stage { first } else { clock.now(wall: wall) }
        let dot = object.write(
            write.content, expiry: write.expiry.time(from: wall), timestamp: timestamp,
            seeing: write.seeing, as: ActorID(node: identity.identity.actor, epoch: epoch))
        if !copy.isKnown { rebuiltCopies += 1 }
        put(object, epoch: epoch, token: write.token, key: write.key, replacing: copy.sequence, isNew: copy.isNew)
        return .written(object: object, dot: dot)
    }

    /// Merges another replica's copy into the local one. Does nothing if that has everything already.
    func merge(
        _ incoming: Object, token: UInt64, key: ByteBuffer, wall: UInt64, reportsUnseen: Bool = false
    ) throws(StorageFailure) -> PreparedOperation {
        let copy = try localCopy(token: token, key: key)
        var result = PreparedOperation.accepted
        if reportsUnseen, let unseen = copy.object?.unseen(by: incoming), let dot = incoming.siblings.last?.dot {
            result = .written(object: unseen, dot: dot)
        }
        if let object = copy.object, object.covers(incoming), !object.lacksBytes(of: incoming, at: wall) {
            return result
        }
        let isDelete = incoming.siblings.allSatisfy { $0.content == .tombstone }
        guard hasRoom(for: key.readableBytes + incoming.encodedByteLimit, isDelete ? .delete : .copy) else {
            return .refused(.storage(.full))
        }
        for sibling in incoming.siblings {
            _ = clock.observe(sibling.timestamp, wall: wall)
        }
        guard let epoch = epoch(after: copy, incoming: incoming.context) else { return .refused(.busy) }
        var object = copy.object ?? Object()
        object.merge(incoming)
        if !copy.isKnown { rebuiltCopies += 1 }
        put(object, epoch: epoch, token: token, key: key, replacing: copy.sequence, isNew: copy.isNew)
        return result
    }

    /// Adds an object to the batch.
    func put(
        _ object: Object, epoch: UInt64, token: UInt64, key: ByteBuffer, replacing sequence: UInt64?,
        isNew: Bool = false
    ) {
        let record = ObjectRecord(epoch: epoch, object: object)
        batch.put(
            .objects, token: token, key: key, value: ByteBuffer(), hash: object.hash(key: key, using: &scratch),
            state: Self.state(of: object), replacing: sequence)
        batch.operations[batch.count - 1].isNew = isNew
        batchByteCount += key.readableBytes + batch.encodeLastValue(byteLimit: record.encodedByteLimit, record.encode)
        pending[key] = batch.count - 1
        if PlantedBug.deleteForgetsTheKey.isPlanted, object.siblings.allSatisfy({ $0.content == .tombstone }) {
            batch.drop(.objects, token: token, key: key, replacing: nil)
            pending[key] = batch.count - 1
        }
    }

    /// Returns the state of an object's record: when its last value expires, or that it has none.
    private static func state(of object: Object) -> ValueState {
        var last: UInt64 = 0
        for sibling in object.siblings where sibling.content != .tombstone && !sibling.isShrunken {
            guard sibling.expiry != 0 else { return .lasting }
            last = max(last, sibling.expiry)
        }
        return last == 0 ? .deleted : ValueState(endingAt: last)
    }

    /// Returns the state of a value that a release before 0.2 has stored (``LogEngine/Configuration/earlierState``).
    public static func earlierState(of value: ByteBuffer, in space: Space) -> ValueState {
        var value = value
        guard space == .objects, let record = try? ObjectRecord(decoding: &value) else { return .lasting }
        return state(of: record.object)
    }

    /// Returns the record of an object without the bytes of its values (``LogEngine/Configuration/shrink``), or `nil`
    /// if one of them has not expired by this time, in seconds since 1970, or if there are no bytes to remove.
    public static func shrunk(_ value: ByteBuffer, in space: Space, endedBy time: UInt32) -> ByteBuffer? {
        var value = value
        guard space == .objects, var record = try? ObjectRecord(decoding: &value),
            let object = record.object.shrunk(at: UInt64(time) * 1000)
        else { return nil }
        record.object = object
        return record.encoded()
    }

    /// Drops the copy with this hash, unless it was changed by an operation of the batch.
    ///
    /// - Parameter wall: If it is reaped, the time in milliseconds since 1970. A later timestamp is replaced instead.
    func dropIfUnchanged(
        token: UInt64, hash: UInt64, as removal: Removal? = nil, wall: UInt64 = .max
    ) throws(StorageFailure) -> PreparedOperation {
        let all = engine.scan(.objects, tokens: token...token, after: nil, limit: 64)
        if hash == Self.hashOfDestroyed {
            if all.count == 1, reader.isDestroyed(all[0]) { drop(unreadable: all[0]) }
            return .accepted
        }
        let entries = all.filter {
            if PlantedBug.changedStrayIsDropped.isPlanted { return true }
            if PlantedBug.rewrittenKeyIsReaped.isPlanted, removal == .reaped { return true }
            return $0.hash == hash
        }
        let records = try engine.read(entries, in: .objects)
        // The index shows that it is the copy that the caller means.
        if all.count == 1, records.count == 1, records[0] == nil { drop(unreadable: all[0]) }
        for case let record? in records where pending[record.key] == nil {
            if all.count > 1, try engine.intact(.objects, token: token, key: record.key)?.sequence != record.sequence {
                // Recovery could not read the key of this older record. Dropping the key would hide the newest one.
                continue
            }
            if removal == .reaped {
                checkProof(of: record)
                var value = record.value
                if let stored = try? ObjectRecord(decoding: &value),
                    let object = stored.object.restamped(at: wall, hash: hash)
                {
                    put(object, epoch: stored.epoch, token: token, key: record.key, replacing: record.sequence)
                    continue
                }
            }
            if let willRemove, let removal, let object = ObjectReader.object(in: record) {
                willRemove(record.key, object, removal)
            }
            batch.drop(.objects, token: token, key: record.key, replacing: record.sequence)
            pending[record.key] = batch.count - 1
        }
        return .accepted
    }
}
