import StateMachines
import Synchronization

extension LogEngine {
    /// Returns the damage found since the last call (``StorageEngine/takeDamage()``).
    public func takeDamage() -> [SegmentDamage] {
        catalog.withLock { $0.damage.takeReports() }
    }

    /// Notes that any record may be missing (``StorageEngine/assumeLoss()``).
    public func assumeLoss() throws(StorageFailure) {
        try writer.withLock { (writer: inout sending Writer) throws(StorageFailure) in
            try writer.checkWritable()
            writer.lossSequence = writer.nextSequence
            loss.store(writer.nextSequence, ordering: .relaxed)
            try saveManifest(&writer)
        }
    }

    /// Notes that nothing is missing any more (``StorageEngine/forgetLoss()``).
    public func forgetLoss() throws(StorageFailure) {
        try writer.withLock { (writer: inout sending Writer) throws(StorageFailure) in
            try writer.checkWritable()
            guard writer.lossSequence > 0 || lossSequence > 0 else { return }
            let before = writer.lossSequence
            writer.lossSequence = 0
            do throws(StorageFailure) {
                try saveManifest(&writer)
            } catch {
                writer.lossSequence = before
                throw error
            }
            loss.store(0, ordering: .relaxed)
        }
    }

    /// The sequence number below which records may be missing (``StorageEngine/lossSequence``).
    public var lossSequence: UInt64 { loss.load(ordering: .relaxed) }

    /// Returns the entries of objects without those that are known to be damaged. Never touches the disk.
    func withoutKnownDamage(_ entries: [IndexEntry]) -> [IndexEntry] {
        catalog.withLock { catalog in
            guard catalog.damage.count > 0 else { return entries }
            return entries.filter { entry in
                // The ledger has a limit.
                let slot = catalog.slot(of: entry.token, sequence: entry.sequence, in: .objects)
                let condition = slot.flatMap { catalog.index(of: $0.segment) }.map { catalog.segments[$0].condition }
                return !catalog.damage.contains(entry.sequence) && condition?.keepsDamage != true
            }
        }
    }

    /// Returns the tokens of the heads and pages that compaction has reported as damaged. O(objects) if it has
    /// reported any record.
    func closedTokensWithReportedDamage() -> [UInt64] {
        catalog.withLock { catalog in
            guard !catalog.troubled.isEmpty else { return [] }
            let damaged = Set(
                catalog.segments.filter { $0.condition.keepsDamage && $0.liveBytes > 0 }.map { $0.number })
            guard !damaged.isEmpty else { return [] }
            var tokens: [UInt64] = []
            catalog[.objects].walk(from: 0, after: nil, through: .max) { token, slot in
                if slot.isClosed, damaged.contains(slot.segment) { tokens.append(token) }
                return true
            }
            return tokens
        }
    }

    /// Returns the first tokens of plain keys that are known to be damaged. O(objects) if any record is.
    func openTokensWithKnownDamage(limit: Int) -> [UInt64] {
        catalog.withLock { catalog in
            guard catalog.damage.count > 0 else { return [] }
            let kept: Set<UInt32> = Set(catalog.segments.filter(\.condition.keepsDamage).map(\.number))
            var tokens: [UInt64] = []
            catalog[.objects].walk(from: 0, after: nil, through: .max) { token, slot in
                let isDamaged: Bool = catalog.damage.contains(slot.sequence) || kept.contains(slot.segment)
                if isDamaged, !slot.isClosed, !slot.isDrop { tokens.append(token) }
                return tokens.count < limit
            }
            return tokens
        }
    }

    /// Returns the hash of a token's only object, unless damage is known in its segment. Never touches the disk.
    func hash(ofSoundObjectAt token: UInt64) -> UInt64? {
        catalog.withLock { catalog in
            guard let last = catalog.onlyObject(of: token), let index = catalog.index(of: last.segment),
                catalog.segments[index].condition == .sound, !catalog.segments[index].hasFailedReads
            else { return nil }
            return last.hash
        }
    }

    /// Passes the intact objects in damaged segments to `body` that the index does not have, from a sequence number
    /// on. Stops at a segment's first failed read.
    func forEachReplacedObject(
        since sequence: UInt64, _ body: (Record) throws(StorageFailure) -> Void
    ) throws(StorageFailure) {
        for segment in catalog.withLock({ $0.segments.filter { $0.condition == .damaged } }) {
            var offset = SegmentHeader.byteCount
            while offset < segment.end, let chunk = try readChunk(of: segment, from: offset, budget: 1 << 20) {
                offset = chunk.end
                for item in chunk.items where item.head.kind == .put && item.head.space == .objects {
                    let head = item.head
                    guard head.sequence >= sequence, let value = item.value,
                        !holds(head.sequence, of: head.token, in: .objects)
                    else { continue }
                    try body(
                        Record(token: head.token, key: item.key, value: value, hash: head.hash, sequence: head.sequence)
                    )
                }
            }
        }
    }

    /// Returns whether the index has the drop of an object with this token, other than one for a damaged record, which
    /// hides all older ones on purpose. Never touches the disk.
    func hasDropWithKey(of token: UInt64) -> Bool {
        catalog.withLock { catalog in
            var isFound = false
            catalog.forEachSlot(of: token, in: .objects) { slot in
                if slot.isDrop, slot.byteCount > RecordHead.byteCount { isFound = true }
            }
            return isFound
        }
    }

    /// Notes that a record does not match its checks. Compaction reads its segment next, saves the intact records, and
    /// counts the others.
    func noteDamage(_ slot: Slot, token: UInt64, in space: Space) {
        catalog.withLock { catalog in
            catalog.corruptRecords += 1
            // It may have been replaced or moved in the meantime.
            guard catalog.slot(of: token, sequence: slot.sequence, in: space) == slot else { return }
            catalog.damage.insert(slot.sequence)
            guard let index = catalog.index(of: slot.segment) else { return }
            catalog.segments[index].condition.noteDamage()
            catalog.noteTrouble(in: slot.segment)
            // Compaction may leave a segment alone that the disk fails to read, and would not report this record.
            let segment = catalog.segments[index]
            if !segment.condition.keepsDamage, segment.condition.awaitsStart || segment.refusals > 0 {
                catalog.damage.report(slot, token: token, in: path(FileName.segment(slot.segment)))
            }
        }
    }

    /// Reports that the disk failed to read a file, once for each file.
    func noteFailedRead(of segment: UInt32, _ failure: StorageFailure) {
        guard failure != .closed, failure != .busy else { return }
        catalog.withLock { catalog in
            guard let index = catalog.index(of: segment), !catalog.segments[index].hasFailedReads else { return }
            catalog.segments[index].hasFailedReads = true
            catalog.noteTrouble(in: segment)
            catalog.damage.report(SegmentDamage(path: path(FileName.segment(segment)), failure: failure))
        }
    }

    /// Ends the segment that is being written if it is damaged or fails to be read, so that compaction can read it.
    func sealDamagedSegment(_ writer: inout Writer) throws(StorageFailure) {
        guard let number = writer.active?.number,
            catalog.withLock({ catalog in catalog.index(of: number).map { catalog.segments[$0].needsRescue } }) == true
        else { return }
        try sealSegment(&writer)
    }

    /// Ends the segment that is being written.
    func sealSegment(_ writer: inout Writer) throws(StorageFailure) {
        try syncActive(&writer)
        writer.active = nil
        try saveManifest(&writer)
    }

    /// Returns whether a segment still has live records after compaction has copied all intact ones. These are damaged.
    /// Their index entries and the segment stay until the records are replaced; otherwise, their keys would look
    /// absent.
    func keepDamage(in number: UInt32) -> Bool {
        catalog.withLock { catalog in
            guard let index = catalog.index(of: number), catalog.segments[index].liveBytes > 0 else { return false }
            var damage = SegmentDamage(path: path(FileName.segment(number)))
            for space in Space.allCases {
                var sequences: [UInt64] = []
                catalog[space].walk(from: 0, after: nil, through: .max) { token, slot in
                    guard slot.segment == number, !slot.isDrop else { return true }
                    sequences.append(slot.sequence)
                    damage.records += 1
                    damage.bytes += slot.byteCount
                    if damage.tokens.count < SegmentDamage.tokenLimit { damage.tokens.append(token) }
                    return true
                }
                for sequence in sequences { catalog.damage.insert(sequence) }
            }
            if !catalog.segments[index].condition.keepsDamage, damage.records > 0 { catalog.damage.report(damage) }
            catalog.segments[index].condition = catalog.segments[index].hasFailedReads ? .givenUp : .kept
            catalog.noteTrouble(in: number)
            return true
        }
    }
}
