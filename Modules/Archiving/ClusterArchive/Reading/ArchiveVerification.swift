/// What cannot be restored from an archive although it should, and why.
package struct ArchiveVerdict: Equatable, Sendable {
    /// Consecutive points of the window that have lost the same parts for the same reason.
    package struct Loss: Equatable, Sendable {
        package internal(set) var points: ClosedRange<Int>
        /// The titles of the parts; `nil` if the manifests themselves are lost.
        package let parts: [String]?
        /// The reason for the first of the parts.
        package let reason: ArchiveFailure
    }

    package struct LostBackup: Equatable, Sendable {
        package let backup: NamedBackup
        package let reason: ArchiveFailure
    }

    /// All that is wrong with the files that are kept, even if no point needs them.
    package internal(set) var flaws: [ArchiveFailure] = []
    package internal(set) var losses: [Loss] = []
    package internal(set) var lostBackups: [LostBackup] = []

    package var isSound: Bool { flaws.isEmpty && losses.isEmpty && lostBackups.isEmpty }
}

/// Reads each manifest and each block of an archive once. Points that are added meanwhile are left out.
package final class ArchiveVerification {
    package let pointCount: Int
    package private(set) var readPoints: Int = 0
    package private(set) var readBytes: Int = 0
    private let archive: ArchiveReader
    private let walk: ChainWalk
    private var audit: ChainAudit

    package init(of archive: ArchiveReader) {
        self.archive = archive
        pointCount = archive.index.kept.count
        walk = ChainWalk(archive.index.kept[...], from: archive.source) { _, _ in true }
        audit = ChainAudit(archive.index)
    }

    /// Gives the verdict. It fails only if it cannot judge a file.
    package func run(then next: @escaping ArchiveCompletion<ArchiveVerdict>) {
        walk.step { [self] step in
            switch step {
            case .block(_, _, .failure(let failure)) where failure.kind != .damaged,
                .point(_, .failure(let failure)) where failure.kind != .damaged && failure.kind != .foreign:
                return next(.failure(failure))
            case .block(let entry, let manifest, let block):
                readBytes += entry.storedBytes
                audit.record(entry, of: manifest, block)
            case .point(let point, let manifest):
                readPoints += 1
                audit.record(point, manifest)
            case .end:
                // A file is deleted only after the note that retires it, so this note excuses all that has gone.
                return archive.refresh { next($0.map { self.audit.verdict(under: self.archive.index.note) }) }
            }
            run(then: next)
        }
    }
}
