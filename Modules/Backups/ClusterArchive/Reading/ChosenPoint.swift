import GroupSnapshots
import PlantedBugs
import StateMachines

/// What a point is chosen for.
package enum PointScope: Equatable, Sendable {
    case everything
    /// The table that had this name at the time.
    case table(named: String)
    case part(PartID)
}

/// The newest point at which something can be restored, and which is not after the time that was asked for.
package struct ChosenPoint: Equatable, Sendable {
    /// Why a point is older than the interval between points explains.
    package enum Shortfall: Equatable, Sendable {
        /// This many later points lack something that is wanted.
        case partialPoints(Int)
        /// The archive does not know what happened for several intervals before the time.
        case outage
    }

    static let intervalsOfOutage: Int = 3

    package let manifest: PointManifest
    /// The wanted parts.
    package let parts: [ArchivedPart]
    /// The last time at which the cluster is known to have had this state.
    package let heldUntil: UInt64
    package private(set) var shortfall: Shortfall?

    /// Chooses the point for a time in milliseconds since 1970, or the latest.
    package static func choose(
        for scope: PointScope, at time: UInt64?, in archive: ArchiveReader,
        then next: @escaping ArchiveCompletion<ChosenPoint>
    ) {
        let index = archive.index
        do throws(ArchiveFailure) {
            let nearest = try index.point(at: time).number
            let found: ArchiveCompletion<PointManifest> = unlessFailed(next) { manifest in
                let heldUntil: ArchiveCompletion<UInt64> = { result in
                    next(result.map { ChosenPoint(manifest, scope, heldUntil: $0, nearest: nearest, time: time) })
                }
                findEnd(of: manifest, in: archive, then: heldUntil)
            }
            guard scope == .everything else { return find(scope, from: nearest, in: archive, then: found) }
            guard let whole = index.points.last(where: { $0.isWhole && $0.number <= nearest }) else {
                throw index.refusal(of: time)
            }
            // A missing manifest between the two may be a whole one.
            _ = try index.chain(whole.number...nearest)
            archive.manifest(of: whole.number, then: found)
        } catch {
            archive.source.scheduler.complete(next, with: .failure(error))
        }
    }

    private init(_ manifest: PointManifest, _ scope: PointScope, heldUntil: UInt64, nearest: Int, time: UInt64?) {
        self.manifest = manifest
        self.heldUntil = heldUntil
        parts = manifest.parts(in: scope)
        let skipped = nearest - manifest.point.number
        shortfall = skipped > 0 ? .partialPoints(skipped) : hasOutage(before: time ?? 0) ? .outage : nil
    }

    /// Returns whether more than a few intervals lie between ``heldUntil`` and a time.
    private func hasOutage(before time: UInt64) -> Bool {
        max(time, heldUntil) - heldUntil > Self.intervalsOfOutage * manifest.contents.interval
    }

    /// Says why this point cannot stand for a time, if that lies in a gap before a later point.
    package func refusal(of time: UInt64?, in index: PointIndex) -> ArchiveFailure? {
        guard let time, manifest.point != index.points.last, !PlantedBug.timeInGapIsAccepted.isPlanted,
            let gap = WindowGap(from: heldUntil, to: time, after: manifest)
        else { return nil }
        let texts = [time, gap.start].map { Timestamp(milliseconds: $0).rfc3339 }
        return ArchiveFailure(
            .outsideWindow, "\(texts[0]) is in a gap of the archive: for the last state before it, choose \(texts[1])")
    }

    private static func find(
        _ scope: PointScope, from number: Int, in archive: ArchiveReader,
        then next: @escaping ArchiveCompletion<PointManifest>
    ) {
        let read: ArchiveCompletion<PointManifest> = unlessFailed(next) { manifest in
            guard let last = manifest.parts(in: scope).first?.lastRestorablePoint,
                last == number || last >= archive.index.oldestPoint
            else { return next(.failure(manifest.refusal(of: scope))) }
            if last == number { next(.success(manifest)) } else { find(scope, from: last, in: archive, then: next) }
        }
        archive.manifest(of: number, then: read)
    }

    /// Gives the time until which a point held. The next manifest knows it, but its loss must not cost this point.
    private static func findEnd(
        of manifest: PointManifest, in archive: ArchiveReader, then next: @escaping ArchiveCompletion<UInt64>
    ) {
        let known = archive.index.heldUntil(manifest.point)
        guard manifest.point != archive.index.points.last else { return next(.success(known)) }
        archive.manifest(of: manifest.point.number + 1) { result in
            switch result {
            case .success(let child) where child.follows(manifest):
                next(.success(max(known, child.contents.parentHeldUntil)))
            case .failure(let failure) where failure.kind == .unavailable: next(.failure(failure))
            default: next(.success(known))
            }
        }
    }
}

extension PointManifest {
    /// Returns whether a working archiver would have added a point or a note between two times, even if idle.
    package func isOverdue(after known: UInt64, at time: UInt64) -> Bool {
        let patience = ArchiverLimits().patience(at: .milliseconds(contents.interval))
        return Duration.milliseconds(time - min(known, time)) > patience
    }

    package func parts(in scope: PointScope) -> [ArchivedPart] {
        switch scope {
        case .everything: parts
        case .table(let name): parts.filter { !name.isEmpty && $0.name == name }
        case .part(let id): self[id].map { [$0] } ?? []
        }
    }

    /// Says why something cannot be restored at this point.
    func refusal(of scope: PointScope) -> ArchiveFailure {
        let part = parts(in: scope).first { !$0.isRestorable }
        let title: String =
            switch scope {
            case .everything: "the cluster"
            case .table(let name): "the table \(name)"
            case .part(let id): id.title(name: part?.name)
            }
        let reason: String =
            switch part?.isReadable {
            case true?: "the archive's copy was not complete yet"
            case nil where !contents.isCatalogueUnreadable: "it did not exist then"
            default: "the cluster could not read the data then"
            }
        let time = Timestamp(milliseconds: point.time).rfc3339
        return ArchiveFailure(
            .outsideWindow, "\(title) cannot be restored as of \(time), because \(reason): choose another time")
    }
}
