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

    /// The last point to which a flaw belongs.
    package internal(set) var lastFlawedPoint: Int?

    package var isSound: Bool { flaws.isEmpty && losses.isEmpty && lostBackups.isEmpty }
}

/// Reads each manifest of an archive once, and each block or only a listing. Points that are added meanwhile are left
/// out.
package final class ArchiveVerification {
    package let pointCount: Int
    package private(set) var readPoints: Int = 0
    package private(set) var readBytes: Int = 0
    /// Gets each manifest that can be read.
    var visit: (PointManifest) -> Void = { _ in }
    private let archive: ArchiveReader
    private let sizes: FileSizes?
    private let walk: ChainWalk
    private var audit: ChainAudit

    package convenience init(of archive: ArchiveReader) { self.init(of: archive, from: 1, by: nil) }

    /// Creates one that leaves out the files of earlier points. With a listing that is younger than the archive's
    /// index, it goes by that instead of the blocks.
    init(of archive: ArchiveReader, from first: Int, by sizes: FileSizes?) {
        let points = archive.index.kept.drop { $0.number < first }
        self.archive = archive
        self.sizes = sizes
        pointCount = points.count
        walk = ChainWalk(points, from: archive.source) { _, _ in sizes == nil }
        audit = ChainAudit(archive.index, from: first)
    }

    /// Checks by a listing that the files which a point needs are there, and are not cut short.
    package static func checkFiles(
        of point: PointManifest, in archive: ArchiveReader, then next: @escaping ArchiveCompletion<ArchiveVerdict>
    ) {
        let first = point.firstNeededPoint
        let listed: ArchiveCompletion<FileSizes> = unlessFailed(next) {
            ArchiveVerification(of: archive, from: first, by: $0).run(then: next)
        }
        FileSizes.list(in: archive.source.bucket, from: first, then: listed)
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
                audit.record(entry, of: manifest, block.map { $0 })
            case .point(let point, let manifest):
                readPoints += 1
                if case .success(let read) = manifest { compareWithListing(read) }
                audit.record(point, manifest)
            case .end:
                // A file is deleted only after the note that retires it, so this note excuses all that has gone.
                return archive.refresh { next($0.map { self.audit.verdict(under: self.archive.index.note) }) }
            }
            run(then: next)
        }
    }

    private func compareWithListing(_ manifest: PointManifest) {
        visit(manifest)
        guard let sizes else { return }
        for file in manifest.contents.files {
            for entry in file.blocks {
                audit.record(entry, of: manifest, sizes.flaw(of: entry, in: file).map { .failure($0) } ?? .success(nil))
            }
        }
    }
}
