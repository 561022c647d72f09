import StateMachines

/// Works out from the steps of a ``ChainWalk`` which reads of a ``PointReader`` would fail.
struct ChainAudit {
    /// A flaw that spoils each read which begins at a point or before it.
    private struct Barrier {
        let point: Int
        let reason: ArchiveFailure
    }

    /// What was seen of the slices of a base.
    private struct Tally {
        var rowCount: Int = 0
        var lastKey: ByteBuffer?
        var flaw: ArchiveFailure?
    }

    private let index: PointIndex
    private let firstNumber: Int
    private var lastNumber: Int
    private var previous: PointManifest?
    private var chainBarrier: Barrier?
    private var changeBarriers: [PartID: Barrier] = [:]
    /// The bases of each part, by their first points.
    private var tallies: [PartID: [Int: Tally]] = [:]
    private var flaws: [(points: ClosedRange<Int>, reason: ArchiveFailure)] = []
    private var losses: [ArchiveVerdict.Loss] = []
    private var backupFlaws: [UInt64: ArchiveFailure] = [:]

    /// Creates the audit of a walk that begins at a point. It does not judge the bases that begin before.
    init(_ index: PointIndex, from first: Int) {
        self.index = index
        firstNumber = first
        lastNumber = first - 1
    }

    /// Records a block, or with `nil` that it is there.
    mutating func record(_ entry: BlockEntry, of manifest: PointManifest, _ block: Result<RowBlock?, ArchiveFailure>) {
        let point = manifest.point.number
        if case .failure(let reason) = block {
            if flaws.last?.reason != reason { flaws.append((point...point, reason)) }
            if entry.kind == .changes { changeBarriers[entry.part] = Barrier(point: point, reason: reason) }
        }
        guard entry.kind == .slice, let part = manifest[entry.part], let base = part.nextBase ?? part.base,
            base.points.contains(point)
        else { return }
        var tally = tallies[part.id]?[base.firstPoint] ?? Tally()
        tally.rowCount += entry.rowCount
        switch block {
        case .success(nil): break
        case .success(let block?):
            if tally.lastKey?.precedes(block.firstKey) == false { tally.flaw = .brokenBase(of: part.title) }
            tally.lastKey = block.lastKey
        case .failure(let reason):
            tally.flaw = reason
        }
        tallies[part.id, default: [:]][base.firstPoint] = tally
    }

    mutating func record(_ point: PointName, _ result: ManifestResult) {
        let number = point.number
        guard number > lastNumber else { return }
        if number > lastNumber + 1 { recordGap(lastNumber + 1...number - 1) }
        lastNumber = number
        do throws(ArchiveFailure) {
            _ = try index.chain(number...number)
            let manifest = try result.get()
            if let previous, !manifest.follows(previous) {
                let reason = ArchiveFailure.fork(previous.point, point)
                flaws.append((number - 1...number - 1, reason))
                chainBarrier = Barrier(point: number - 1, reason: reason)
            }
            previous = manifest
            judge(manifest)
        } catch {
            lose(number...number, error)
        }
    }

    /// Returns the findings about what a note still keeps.
    func verdict(under note: ArchiveNote?) -> ArchiveVerdict {
        var verdict = ArchiveVerdict()
        let kept = flaws.filter { note?.keeps(anyOf: $0.points) ?? true }
        verdict.flaws = kept.map(\.reason)
        verdict.lastFlawedPoint = kept.map(\.points.upperBound).max()
        if note == nil, lastNumber > 1 { verdict.flaws.append(.missingNote) }
        let window = (note?.oldestPoint ?? 1)...Int.max
        for var loss in losses where loss.points.overlaps(window) {
            loss.points = loss.points.clamped(to: window)
            verdict.losses.append(loss)
        }
        verdict.lostBackups = (note?.backups ?? []).compactMap { backup in
            backupFlaws[backup.id].map { ArchiveVerdict.LostBackup(backup: backup, reason: $0) }
        }
        return verdict
    }

    private var backups: [NamedBackup] { index.note?.backups ?? [] }

    /// Splits a gap where retired points meet kept ones, so that a finding names only those that should be there.
    private mutating func recordGap(_ gap: ClosedRange<Int>) {
        let edges = backups.flatMap { [$0.firstNeededPoint, $0.point + 1] } + [index.firstKeptPoint]
        let starts = Set(edges.filter { gap.contains($0) } + [gap.lowerBound, gap.upperBound + 1]).sorted()
        for (start, end) in zip(starts, starts.dropFirst()) { lose(start...end - 1, .missingPoints(start...end - 1)) }
    }

    private mutating func lose(_ points: ClosedRange<Int>, _ reason: ArchiveFailure) {
        previous = nil
        chainBarrier = Barrier(point: points.upperBound, reason: reason)
        flaws.append((points, reason))
        losses.append(ArchiveVerdict.Loss(points: points, parts: nil, reason: reason))
        for backup in backups where points.contains(backup.point) { backupFlaws[backup.id] = reason }
    }

    private mutating func judge(_ manifest: PointManifest) {
        let number = manifest.point.number
        for backup in backups where backup.point == number {
            if let part = manifest[.table(backup.tableID)], part.isRestorable {
                backupFlaws[backup.id] = flaw(of: part)
            } else {
                backupFlaws[backup.id] = manifest.refusal(of: .part(.table(backup.tableID)))
            }
        }
        for part in manifest.parts where part.base?.lastPoint == number {
            tallies[part.id] = tallies[part.id]?.filter { $0.key == part.base?.firstPoint }
        }
        let lost = manifest.parts.filter { flaw(of: $0) != nil }
        guard let reason = lost.first.flatMap({ flaw(of: $0) }) else { return }
        let titles = lost.map(\.title)
        if let last = losses.last, last.points.upperBound == number - 1, last.parts == titles, last.reason == reason {
            losses[losses.count - 1].points = last.points.lowerBound...number
        } else {
            losses.append(ArchiveVerdict.Loss(points: number...number, parts: titles, reason: reason))
        }
    }

    private func flaw(of part: ArchivedPart) -> ArchiveFailure? {
        guard part.isRestorable, let base = part.base, base.firstPoint >= firstNumber else { return nil }
        for case let barrier? in [chainBarrier, changeBarriers[part.id]] where base.firstPoint <= barrier.point {
            return barrier.reason
        }
        let tally = tallies[part.id]?[base.firstPoint] ?? Tally()
        return tally.flaw ?? (tally.rowCount == base.rowCount ? nil : .brokenBase(of: part.title))
    }
}
