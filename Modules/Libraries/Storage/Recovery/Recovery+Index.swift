import PlantedBugs
import StateMachines

extension Recovery {
    /// Puts a record into the index, if it is the newest of its key so far.
    mutating func replay(_ item: SegmentImage.Item, of segment: SegmentState) {
        let head = item.head
        highestSequence = max(highestSequence, head.sequence)
        report.recordsReplayed += 1
        let state = head.state ?? (head.kind == .put ? configuration.state(of: item.value, in: head.space) : .lasting)
        let slot =
            head.kind == .put
            ? Slot(
                hash: head.hash, sequence: head.sequence, segment: segment.number, offset: item.offset,
                byteCount: head.recordByteCount, oldest: head.oldest, state: state,
                isClosed: head.space == .objects && ClosedKeys.contains(item.key))
            : Slot(
                dropWritten: head.written, oldest: head.oldest, sequence: head.sequence, segment: segment.number,
                offset: item.offset, byteCount: head.recordByteCount)
        if let present = catalog[head.space].slot(of: head.token, sequence: head.sequence) {
            // Compaction has copied the record. A damaged copy does not replace an intact one.
            if item.value == nil, catalog.index(of: present.segment) != nil { return }
            catalog.move(head.token, to: slot, in: head.space)
        } else {
            var candidates: [Candidate] = []
            catalog[head.space].forEachSlot(of: head.token) { slot in
                if let index = catalog.index(of: slot.segment) {
                    candidates.append(Candidate(slot: slot, segment: catalog.segments[index]))
                }
            }
            for candidate in candidates {
                if head.dropsWholeToken {
                    if !candidate.slot.isDrop, candidate.slot.sequence < head.sequence {
                        catalog.remove(head.token, sequence: candidate.slot.sequence, in: head.space)
                    }
                    continue
                }
                let finding: Candidate.KeyFinding
                do {
                    finding = try candidate.compareKey(item.key)
                } catch  where hasKnownDamage(candidate.slot.segment) {
                    // It was given up, and this record has restored it.
                    finding = .damaged
                } catch {
                    // It may have another key, so it stays beside the new record. Reads return the newest one that they
                    // find, the next write of the key replaces both, and compaction and the next start compare again.
                    catalog.needsReplay = true
                    // Reads skip drops, so they would find the object that this one has removed.
                    let newer = candidate.slot.sequence < head.sequence ? slot : candidate.slot
                    guard head.space == .objects, let index = catalog.index(of: candidate.slot.segment) else {
                        continue
                    }
                    if newer.isDrop {
                        catalog.segments[index].condition.noteUnreadKey()
                        isBlind = true
                    } else if candidate.slot.sequence < head.sequence {
                        let key = ByteBuffer(bytes: item.key.readableBytesView)
                        catalog.segments[index].twins[candidate.slot.sequence] = (head.token, key)
                    }
                    continue
                }
                if finding == .other || finding == .damaged && isOther(candidate.slot, than: item, among: candidates) {
                    continue
                }
                guard candidate.slot.sequence < head.sequence else { return keep(slot, behind: candidate.slot) }
                catalog.remove(head.token, sequence: candidate.slot.sequence, in: head.space)
                keep(candidate.slot, behind: slot)
            }
            if slot.isDrop, !report.isDamaged, !report.hasKnownDamage,
                !catalog.hasRoomForDrop(limit: configuration.indexedDropLimit(isPage: ClosedKeys.contains(item.key)))
            {
                // The records that it hides are all before it in the log.
                guard catalog.barrier(oldest: slot.oldest, written: slot.written, own: slot.segment) != nil else {
                    return
                }
                return catalog.addUnindexed(slot)
            }
            catalog.insert(head.token, slot, in: head.space)
        }
        catalog.noteEnd(state, valueByteCount: head.valueCount, in: segment.number)
        if item.value == nil {
            let key = ByteBuffer(bytes: item.key.readableBytesView)
            damagedRecords.append((head.space, head.token, head.sequence, key))
        }
    }

    /// Keeps a replaced drop if the newer record has not taken over its range, because the drop was not in the index.
    private mutating func keep(_ older: Slot, behind newer: Slot) {
        guard older.isDrop, !PlantedBug.replacedDropIsForgotten.isPlanted,
            let first = catalog.barrier(oldest: older.oldest, written: older.written, own: older.segment),
            first < newer.oldest
        else { return }
        catalog.addUnindexed(older)
    }

    /// Returns whether a damaged hint or mark has another key than a record with the same token. Its hash tells that,
    /// or for a drop, which has none, another candidate with the key.
    private func isOther(_ slot: Slot, than item: SegmentImage.Item, among candidates: [Candidate]) -> Bool {
        guard item.head.space == .hints || item.head.space == .meta, !slot.isDrop, !slot.isDeleted else { return false }
        if item.head.kind == .put { return slot.hash != item.head.hash }
        return candidates.contains { (try? $0.compareKey(item.key)) == .same }
    }

    /// Returns whether a segment is damaged, but the index has all of its records.
    private func hasKnownDamage(_ segment: UInt32) -> Bool {
        catalog.index(of: segment).map { catalog.segments[$0].condition == .damaged } ?? false
    }

    /// Removes entries that are no longer needed or have no segment, and counts the live bytes.
    mutating func finalizeIndex(_ writer: inout Writer) {
        var live = [Int](repeating: 0, count: catalog.segments.count)
        var ending = live
        var room = max(configuration.indexedDropCount, catalog.recordCount / 128)
        if catalog.needsReplay || catalog.segments.contains(where: \.isTroubled) { room = .max }
        var unindexed = catalog.segments.map(\.unindexed)
        for space in Space.allCases {
            var stale: [(token: UInt64, sequence: UInt64)] = []
            catalog[space].walk(from: 0, after: nil, through: .max) { token, slot in
                // The segment was deleted after the checkpoint: the record was compacted or dropped.
                guard let index = catalog.index(of: slot.segment) else {
                    stale.append((token, slot.sequence))
                    return true
                }
                if slot.isDrop {
                    guard
                        let barrier = catalog.barrier(oldest: slot.oldest, written: slot.written, own: slot.segment)
                    else {
                        stale.append((token, slot.sequence))
                        return true
                    }
                    guard room > 0 else {
                        unindexed[index].add(UnindexedDrops.Span(slot))
                        stale.append((token, slot.sequence))
                        return true
                    }
                    room -= 1
                    let name = WaitingDrops.Name(space: space, token: token, sequence: slot.sequence)
                    writer.waiting.add(name, for: barrier)
                }
                live[index] += slot.byteCount
                if slot.ends { ending[index] += slot.byteCount }
                return true
            }
            for (token, sequence) in stale {
                catalog[space].remove(token, sequence: sequence)
            }
        }
        for index in catalog.segments.indices {
            catalog.segments[index].unindexed = unindexed[index]
            catalog.segments[index].liveBytes = unindexed[index].spans.reduce(live[index]) { $0 + $1.byteCount }
            catalog.segments[index].endingBytes = ending[index]
            catalog.forgetUnneededDrops(at: index)
        }
        catalog.takeStock()
        for record in damagedRecords
        where catalog[record.space].slot(of: record.token, sequence: record.sequence) != nil {
            catalog.corruptRecords += 1
            catalog.damage.insert(record.sequence)
            if report.lost.count < RecoveryReport.lostLimit {
                report.lost.append(LostRecord(space: record.space, token: record.token, key: record.key))
            }
        }
    }
}
