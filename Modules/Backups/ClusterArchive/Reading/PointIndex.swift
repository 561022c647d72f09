import StateMachines

/// What the newest note and the names of the manifests say about an archive. Times are milliseconds since 1970.
package struct PointIndex: Sendable {
    package private(set) var note: ArchiveNote?
    /// The points whose files are kept, in order. The note's newest is among them even if its manifest is missing, so
    /// that an older point never passes for the latest.
    private(set) var kept: [PointName] = []

    /// The points of the window, whole or partial, in order.
    package var points: ArraySlice<PointName> { kept[position(of: oldestPoint)...] }

    package var latestWhole: PointName? { points.last(where: \.isWhole) }

    /// The times at which everything can be restored; `nil` until a point is whole.
    package var window: ClosedRange<UInt64>? { window(from: points.first(where: \.isWhole), to: latestWhole) }

    /// The last time of which the archive knows anything.
    package var end: UInt64? { points.last.map(heldUntil) }

    var oldestPoint: Int { note?.oldestPoint ?? 1 }
    var firstKeptPoint: Int { note?.firstKeptPoint ?? 1 }

    /// Returns the times at which a part of the newest manifest can be restored.
    package func window(of part: ArchivedPart) -> ClosedRange<UInt64>? {
        guard let first = part.firstRestorablePoint, let last = part.lastRestorablePoint else { return nil }
        let span = kept[..<position(of: last + 1)].dropFirst(position(of: max(first, oldestPoint)))
        return window(from: span.first, to: span.last)
    }

    /// Returns whether the archive has all changes of a part after an earlier point.
    package func hasChanges(of part: ArchivedPart, after point: Int) -> Bool {
        part.isUnbroken(after: point) && firstKeptPoint - 1 <= point
    }

    /// Returns the last time at which the cluster had the state of a point, as far as the note tells.
    package func heldUntil(_ point: PointName) -> UInt64 {
        guard let note, note.newest == point else { return point.time }
        return max(point.time, note.heldUntil)
    }

    /// Returns the times of the points that a verification has found lost. A missing manifest may have had any time
    /// between its neighbours.
    package func spans(of losses: [ArchiveVerdict.Loss]) -> [LostSpan] {
        var runs: [ClosedRange<Int>] = []
        for numbers in losses.map(\.points) {
            let earlier: ClosedRange<Int>? = runs.last?.upperBound == numbers.lowerBound - 1 ? runs.removeLast() : nil
            runs.append((earlier ?? numbers).lowerBound...numbers.upperBound)
        }
        return runs.compactMap { run in
            let (start, end) = (position(of: run.lowerBound), position(of: run.upperBound))
            guard end < kept.count else { return nil }
            let first = has(run.lowerBound) || start == 0 ? kept[start].time : kept[start - 1].time + 1
            let last = has(run.upperBound) ? kept[end].time : kept[end].time - 1
            return LostSpan(min(first, last)...last)
        }
    }

    /// Returns the newest whole point that is before a time, and is not lost.
    package func lastSoundPoint(before time: UInt64 = .max, despite losses: [LostSpan]) -> PointName? {
        points.last { point in point.isWhole && point.time < time && !losses.contains { $0.contains(point.time) } }
    }

    /// Returns the points of a range, if each of them has exactly one manifest.
    func chain(_ numbers: ClosedRange<Int>) throws(ArchiveFailure) -> ArraySlice<PointName> {
        let chain = kept[position(of: numbers.lowerBound)..<position(of: numbers.upperBound + 1)]
        var expected = numbers.lowerBound
        for (place, point) in zip(chain.indices, chain) {
            guard point.number >= expected else { throw .fork(chain[place - 1], point) }
            guard point.number == expected else { throw .missingPoints(expected...point.number - 1) }
            expected += 1
        }
        guard expected > numbers.upperBound else { throw .missingPoints(expected...numbers.upperBound) }
        return chain
    }

    /// Returns the newest point that is not after a time, or the newest of all.
    func point(at time: UInt64?) throws(ArchiveFailure) -> PointName {
        guard let end, time ?? end <= end, let point = points.last(where: { $0.time <= time ?? end }) else {
            throw refusal(of: time)
        }
        // If the next manifest is missing, it may be the right one.
        if point != points.last, time ?? end > heldUntil(point), !has(point.number + 1) {
            throw .missingPoints(point.number + 1...point.number + 1)
        }
        return point
    }

    func refusal(of time: UInt64?) -> ArchiveFailure {
        guard let time, let window else {
            return ArchiveFailure(
                .outsideWindow, "the archive has no whole point yet: wait until its first copy of the data is complete")
        }
        let texts = [time, window.lowerBound, window.upperBound].map { Timestamp(milliseconds: $0).rfc3339 }
        return ArchiveFailure(
            .outsideWindow, "\(texts[0]) is outside the archive's window: choose a time from \(texts[1]) to \(texts[2])"
        )
    }

    var hasFork: Bool { zip(kept, kept.dropFirst()).contains { $0.number == $1.number } }

    /// The last point before the first gap. Only the points after it need to be listed again.
    var lastGapless: PointName? {
        var last: PointName?
        for point in kept[position(of: firstKeptPoint)...] {
            guard point.number <= last.map({ $0.number + 1 }) ?? firstKeptPoint else { break }
            last = point
        }
        return last
    }

    /// Adds listed points, and adopts a note unless it has a newer one.
    mutating func merge(_ listed: [PointName], note found: ArchiveNote?) {
        for point in listed { insert(point) }
        if let found, found.serial > note?.serial ?? -1 { note = found }
        guard let note else { return }
        insert(note.newest)
        let early = ..<position(of: note.firstKeptPoint)
        kept.replaceSubrange(early, with: kept[early].filter { note.keeps($0.number) })
    }

    mutating func forgetPoints(after number: Int) { kept.removeSubrange(position(of: number + 1)...) }

    private mutating func insert(_ point: PointName) {
        let end = position(of: point.number + 1)
        if !kept[position(of: point.number)..<end].contains(point) { kept.insert(point, at: end) }
    }

    private func has(_ number: Int) -> Bool { position(of: number) < position(of: number + 1) }

    private func position(of number: Int) -> Int { kept.partitionPoint { $0.number >= number } }

    private func window(from first: PointName?, to last: PointName?) -> ClosedRange<UInt64>? {
        guard let first, let last else { return nil }
        return first.time...max(first.time, heldUntil(last))
    }
}
