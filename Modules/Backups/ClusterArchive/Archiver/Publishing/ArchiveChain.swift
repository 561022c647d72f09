import GroupSnapshots
import PlantedBugs
import StateMachines
import TableItems

/// The end of an archive's history: its newest manifest and note, and what the next point starts from.
struct ArchiveChain {
    /// The size of the rows into which a manifest is cut.
    private static let pieceBytes: Int = 1 << 20

    let codec: ArchiveCodec
    var checkpoint: ArchiveCheckpoint
    private(set) var manifest: PointManifest?
    private(set) var note: ArchiveNote?
    /// The named backups for the next note.
    private(set) var backups: [NamedBackup] = []
    /// The lost points for the next note.
    private(set) var losses: [LostSpan] = []
    /// The gap before the newest point, until a note has it.
    private var gap: WindowGap?
    /// A start of the window that does not come from the retention, until a note has it.
    private var newStart: WindowStart?

    init(_ label: ArchiveLabel, cipher: (any Cipher)?) throws(ArchiveFailure) {
        codec = try label.codec(with: cipher)
        checkpoint = ArchiveCheckpoint(label: try label.file())
    }

    /// Decodes the logbook's chain, if it has one.
    init?(_ rows: LogbookRows, cipher: (any Cipher)?) throws(ArchiveFailure) {
        guard let stored = try rows.records(.checkpoint, as: ArchiveCheckpoint.self).first else { return nil }
        codec = try Self.codec(of: stored, cipher: cipher)
        checkpoint = stored
        if let time = try rows.records(.confirmation, as: UInt64.self).first { checkpoint.heldUntil = time }
        if let file = stored.note { note = try ArchiveNote(file, codec: codec) }
        backups = note?.backups ?? []
        losses = note?.losses ?? []
        var bytes = ByteBuffer()
        for piece in rows.values(of: .manifest) { bytes.writeImmutableBuffer(piece) }
        guard bytes.readableBytes > 0 else { return }
        guard let file = try? ArchiveFile(packed: bytes) else { throw .laterLogbook }
        manifest = try PointManifest(file, codec: codec)
    }

    var newest: PointName? { manifest?.point }

    var isFeedBehind: Bool { manifest?[.keys]?.coverage == .behind }

    /// The files that the logbook has, in the order in which readers need them.
    var files: [ArchiveFile] { [checkpoint.label, manifest?.file, checkpoint.note].compactMap { $0 } }

    /// Whether the note says that the newest point has held beyond its own time.
    var hasNotedConfirmation: Bool {
        guard let note, note.newest == newest else { return false }
        return note.heldUntil > note.newest.time
    }

    var verdicts: [BackupVerdict] {
        let failed = checkpoint.failedBackups.map { BackupVerdict(id: $0, point: nil) }
        return backups.map { BackupVerdict(id: $0.id, point: $0.point) } + failed
    }

    /// Returns whether the next archiver could not go on from an earlier chain as well.
    func outdates(_ earlier: ArchiveChain) -> Bool {
        newest != earlier.newest || checkpoint.origin.pins?.pins != earlier.checkpoint.origin.pins?.pins
            || checkpoint.failedBackups != earlier.checkpoint.failedBackups
    }

    func hasPoints(before start: WindowStart) -> Bool { note.map { $0.oldestPoint < start.point.number } ?? false }

    func store(in write: inout LogbookWrite) {
        write.set(LogbookTag.checkpoint.key, to: checkpoint.packed)
        write.set(LogbookTag.confirmation.key, to: nil)
        var rest = manifest?.file.packed ?? ByteBuffer()
        var count: UInt64 = 0
        while rest.readableBytes > 0 {
            let length = min(rest.readableBytes, Self.pieceBytes)
            write.set(LogbookTag.manifest.key(of: count), to: rest.readSlice(length: length))
            count += 1
        }
        write.cleared.append(LogbookTag.manifest.range.from(LogbookTag.manifest.key(of: count)))
    }

    mutating func append(_ next: PointManifest) {
        let spans = Dictionary(checkpoint.tables.map { ($0.table, $0.span) }) { first, _ in first }
        checkpoint.tables = TableSpan.all(in: next) { id, part in
            RestorableSpan.after(spans[id], isRestorable: part.isRestorable, at: next)
        }
        if let manifest, let whole = checkpoint.whole, next.point.isWhole {
            gap = WindowGap(from: whole.last ?? next.contents.parentHeldUntil, to: next.point.time, after: manifest)
        }
        checkpoint.whole = RestorableSpan.after(checkpoint.whole, isRestorable: next.point.isWhole, at: next)
        checkpoint.heldUntil = next.point.time
        let dropsBase = (manifest?.parts ?? []).contains {
            !$0.isBlank && next[$0.id]?.unbrokenSince != $0.unbrokenSince
        }
        let beginsRound = next.contents.roundTime == next.point.time
        checkpoint.hasDroppedBase = !beginsRound && (dropsBase || checkpoint.hasDroppedBase)
        if let manifest { checkpoint.noteDeletions(between: manifest, and: next) }
        manifest = next
    }

    /// Retires all points but the newest.
    mutating func beginWindowAtNewest() {
        guard let manifest else { return }
        newStart = WindowStart(point: manifest.point, firstNeededPoint: manifest.firstNeededPoint)
        checkpoint.whole = RestorableSpan.after(nil, isRestorable: manifest.point.isWhole, at: manifest)
    }

    /// Goes on from the newest manifest of an archive that the logbook does not know.
    mutating func adopt(_ last: PointManifest, of index: PointIndex) throws(ArchiveFailure) {
        manifest = last
        note = index.note
        backups = note?.backups ?? []
        losses = note?.losses ?? []
        checkpoint.heldUntil = index.heldUntil(last.point)
        checkpoint.deletedTables = note?.deletedTables ?? []
        checkpoint.clock = RetentionClock(time: checkpoint.heldUntil)
        var index = index
        index.forgetPoints(after: last.point.number)
        checkpoint.whole = RestorableSpan(index.window, isOpen: last.point.isWhole)
        checkpoint.tables = TableSpan.all(in: last) { RestorableSpan(index.window(of: $1), isOpen: $1.isRestorable) }
        try updateNote(from: nil, isDue: true)
    }

    /// Records which points lack files. If later ones would too, it breaks all parts, and returns `true`.
    mutating func record(_ findings: PlaceAudit.Findings) -> Bool {
        losses = findings.losses.bounded
        guard let manifest, let flawed = findings.lastFlawedPoint, flawed >= manifest.firstNeededPoint else {
            return false
        }
        // The points that were added during the audit count as lost until the next.
        if findings.end < manifest.point.time {
            let open: LostSpan? = losses.last?.contains(findings.end) == true ? losses.removeLast() : nil
            losses.append(LostSpan((open?.first ?? findings.end + 1)...manifest.point.time))
        }
        checkpoint.origin = ChangeOrigin()
        if let whole = checkpoint.whole {
            checkpoint.whole = findings.lastSoundTime.map { RestorableSpan(first: whole.first, last: $0) }
        }
        return true
    }

    /// Answers the orders that were made before the newest point began or was confirmed, and drops all other backups.
    mutating func settle(_ orders: [BackupOrder]) {
        guard let manifest else { return }
        let ordered = Set(orders.map(\.id))
        backups.removeAll { !ordered.contains($0.id) }
        checkpoint.failedBackups.removeAll { !ordered.contains($0) }
        let answered = Set(verdicts.map(\.id))
        for order in orders where !answered.contains(order.id) {
            if let backup = order.backup(at: manifest) {
                backups.append(backup)
            } else if manifest[.table(order.tableID)] == nil, !manifest.contents.isCatalogueUnreadable {
                checkpoint.failedBackups.append(order.id)
            }
        }
    }

    /// Makes a new note if it would have other points or gaps, or if one is due and would say anything new.
    mutating func updateNote(from start: WindowStart?, isDue: Bool) throws(ArchiveFailure) {
        guard let newest else { return }
        var next = note ?? ArchiveNote(serial: 0, newest: newest, heldUntil: 0)
        next.backups = backups
        if let start = newStart.take() ?? start, start.point.number > next.oldestPoint {
            next.oldestPoint = start.point.number
            next.firstKeptPoint = PlantedBug.retentionForgetsBase.isPlanted ? next.oldestPoint : start.firstNeededPoint
            checkpoint.oldestTime = start.point.time
        }
        if let new = gap.take() {
            // A gap after a loss begins with the last point that is sound.
            next.gaps.removeAll { $0.start >= new.start }
            next.gaps.append(new)
        }
        next.gaps.removeAll { $0.end <= checkpoint.oldestTime }
        losses.removeAll { $0.last < checkpoint.oldestTime }
        next.losses = losses
        next.deletedTables = checkpoint.deletedTables.filter { $0.time >= checkpoint.oldestTime }
        if next.gaps.count > WindowGap.limit {
            next.gaps[0].end = next.gaps[1].end
            next.gaps.remove(at: 1)
        }
        guard isDue || next != note else { return }
        next.newest = newest
        next.heldUntil = checkpoint.heldUntil
        if next != note || checkpoint.note == nil { try replaceNote(by: next) }
    }

    /// Makes a note with a new name, whose put shows whether even a locked bucket takes files.
    mutating func renewNote() throws(ArchiveFailure) {
        if let note { try replaceNote(by: note) }
    }

    private mutating func replaceNote(by contents: ArchiveNote) throws(ArchiveFailure) {
        var next = contents
        next.serial += 1
        checkpoint.note = try next.file(codec: codec)
        note = next
    }

    private static func codec(of stored: ArchiveCheckpoint, cipher: (any Cipher)?) throws(ArchiveFailure)
        -> ArchiveCodec
    {
        let label = try ArchiveLabel(stored.label)
        guard let codec = try? label.codec(with: cipher) else {
            throw .changedKey(former: stored.place, wasEncrypted: label.isEncrypted, hasKey: cipher != nil)
        }
        return codec
    }
}
