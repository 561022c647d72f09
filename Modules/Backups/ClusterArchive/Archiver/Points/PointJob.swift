import GroupSnapshots
import Hashing
import PlantedBugs
import StateMachines

/// Reads the next point, and uploads its data files. If nothing has changed, it confirms the last point instead.
final class PointJob {
    struct Outcome {
        /// The chain to publish.
        var chain: ArchiveChain
        let began: Instant
        let storedBytes: Int
        let hasMoreSlices: Bool
        let trouble: ArchiveFailure?
    }

    private static let tokensKey: ByteBuffer = ByteBuffer(string: "tokens")
    /// The milliseconds by which the times of two nodes may differ.
    private static let skew: UInt64 = 60_000

    private let context: ArchiverContext
    private let parent: ArchiveChain
    private let point: OpenPoint
    private let began: Instant
    private let condition: ClusterCondition
    private var origin: ChangeOrigin
    private var startTime: UInt64 = 0

    init(after parent: ArchiveChain, setbacks: PartSetbacks, in context: ArchiverContext) {
        self.context = context
        self.parent = parent
        point = OpenPoint(after: parent, setbacks: setbacks, in: context)
        began = context.now
        condition = context.node.condition
        origin = parent.checkpoint.origin
    }

    /// Whether a database or a table has a base in progress.
    private var groupsNeedSlices: Bool {
        point.draft.partIDs.contains { $0 > .keys && point.draft[$0]?.nextBase != nil }
    }

    private var isRoundDue: Bool {
        guard let contents = parent.manifest?.contents else { return false }
        let bases = contents.parts.compactMap { $0.base ?? $0.nextBase }.reduce(0) { $0 + $1.storedBytes }
        if contents.changeWeight > max(bases, context.limits.roundWeight) { return true }
        // Otherwise deleted data would stay in the archive for ever.
        let isOld = contents.roundTime + (context.retention ?? context.settings.retention).wholeMilliseconds < startTime
        return isOld && (contents.changeWeight > 0 || parent.checkpoint.hasDroppedBase)
    }

    /// The plain keys come before the snapshot, so that none of their writes began after the point's time.
    func run(then next: @escaping ArchiveCompletion<Outcome>) {
        guard let time = context.vouchedTime else { return next(.failure(.unvouchedTime)) }
        startTime = time
        if isRoundDue { point.draft.beginRound() }
        point.draft.define(.tokens)
        point.draft.define(.keys)
        // A feed that falls behind its history breaks, while a base can wait.
        let sliceTime: Duration = context.settings.baseInterval / (parent.isFeedBehind ? 20 : 2)
        let groupsShare = groupsNeedSlices || origin.pins == nil ? sliceTime / 2 : Duration.zero
        point.allowSlices(for: sliceTime - groupsShare)
        let copied: ArchiveCompletion<String?> = unlessFailed(next) { [self] cursor in
            origin.feed = cursor
            point.allowSlices(for: groupsShare)
            copyTokens(then: unlessFailed(next) { _ in self.takeSnapshot(then: next) })
        }
        KeyCopier(point: point).copy(after: origin.feed, then: copied)
    }

    private func copyTokens(then next: @escaping ArchiveCompletion<Void>) {
        let row = ChangedRow(key: Self.tokensKey, value: context.node.tokens)
        let checksum = row.value.map { Checksum.of($0, seed: 0) } ?? 0
        var kinds: [BlockKind] = []
        if point.follow(.tokens, hasOrigin: origin.tokens != nil), origin.tokens != checksum { kinds.append(.changes) }
        if point.draft[.tokens]?.nextBase != nil {
            point.draft.advanceBase(of: .tokens, to: nil)
            if row.value != nil { kinds.append(.slice) }
        }
        origin.tokens = checksum
        context.scheduler.runEach(of: kinds[...], then: next) {
            self.point.writer.add([row], as: $0, of: .tokens, then: $1)
        }
    }

    private func takeSnapshot(then next: @escaping ArchiveCompletion<Outcome>) {
        let old = origin.pins
        let request = SnapshotRequest.archive(
            databases: context.settings.databases, term: parent.checkpoint.term, keeping: old)
        context.snapshots.take(request) { [self] result in
            switch result {
            case .success(let snapshot):
                copy(snapshot) { [self] outcome in
                    let kept = if case .success = outcome { origin.pins } else { old }
                    context.snapshots.release(snapshot, keeping: kept) { next(outcome) }
                }
            case .failure(let failure):
                next(.failure(ArchiveFailure(.unavailable, "the snapshot has failed at \(failure)")))
            }
        }
    }

    private func copy(_ snapshot: Snapshot, then next: @escaping ArchiveCompletion<Outcome>) {
        guard let time = context.vouchedTime else { return next(.failure(.unvouchedTime)) }
        let uploaded: ArchiveCompletion<[DataFile]> = unlessFailed(next) { [self] (files) throws(ArchiveFailure) in
            var outcome = try finish(with: files, at: time)
            let retired: ArchiveCompletion<ArchiveChain> = unlessFailed(next) { chain in
                outcome.chain = chain
                next(.success(outcome))
            }
            EmptyPast.retire(in: outcome.chain, after: parent, context: context, then: retired)
        }
        let copied: ArchiveCompletion<Snapshot> = unlessFailed(next) { [self] kept in
            origin.pins = kept
            point.writer.finish(then: uploaded)
        }
        if snapshot == origin.pins, parent.newest?.isWhole == true, !groupsNeedSlices {
            return copied(.success(snapshot))
        }
        GroupCopier(of: snapshot, since: origin.pins, into: point).copy(then: copied)
    }

    /// Returns whether the groups were written during a gap, even if they have the same rows again.
    private func mayHaveMissedStates(after last: PointManifest, until time: UInt64) -> Bool {
        origin.pins?.pins != parent.checkpoint.origin.pins?.pins
            && WindowGap(from: parent.checkpoint.heldUntil, to: time, after: last) != nil
    }

    private func finish(with files: [DataFile], at time: UInt64) throws(ArchiveFailure) -> Outcome {
        // A follower writes nothing until all members know that they are a standby.
        guard condition.isWhole && condition == context.node.condition || PlantedBug.pointHasStandbysCopy.isPlanted
        else { throw .changedCondition }
        let manifest = try point.draft.manifest(
            at: time, parentHeldUntil: max(min(parent.checkpoint.heldUntil, time), parent.newest?.time ?? 0),
            interval: context.settings.interval, minimumWeight: context.limits.pointWeight, files: files,
            codec: parent.codec)
        point.setbacks.forgetBases(endedAt: manifest)
        var chain = parent
        var storedBytes = point.writer.storedBytes
        chain.checkpoint.origin = origin
        if let last = parent.manifest, manifest.repeats(last), !mayHaveMissedStates(after: last, until: time) {
            chain.checkpoint.heldUntil = max(startTime, last.point.time)
        } else {
            chain.append(manifest)
            storedBytes += manifest.file.bytes.readableBytes
        }
        let isAhead = chain.checkpoint.heldUntil > time + Self.skew
        return Outcome(
            chain: chain, began: began, storedBytes: storedBytes, hasMoreSlices: point.hasMoreSlices,
            trouble: isAhead
                ? ArchiveFailure.futurePoints
                : point.trouble ?? ArchiveFailure.lack(ofSites: manifest.contents.lackedSites))
    }
}

extension PointManifest {
    /// Returns whether neither a reader nor the next point would miss this one.
    fileprivate func repeats(_ parent: PointManifest) -> Bool {
        contents.files.isEmpty && contents.interval == parent.contents.interval
            && contents.isCatalogueUnreadable == parent.contents.isCatalogueUnreadable
            && contents.lackedSites == parent.contents.lackedSites
            && parts.elementsEqual(parent.parts) { $0.repeats($1) }
    }
}

extension ArchivedPart {
    fileprivate func repeats(_ old: ArchivedPart) -> Bool {
        guard id == old.id, definition == old.definition, coverage == old.coverage else { return false }
        guard hasStream == old.hasStream, base == old.base, nextBase?.cursor == old.nextBase?.cursor else {
            return false
        }
        return isBlank || unbrokenSince == old.unbrokenSince
    }
}
