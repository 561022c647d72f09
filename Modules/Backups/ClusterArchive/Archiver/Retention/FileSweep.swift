import GroupSnapshots
import PlantedBugs
import StateMachines

/// Deletes the files that a note in the bucket has retired, one at a time. What is retired stays so, and therefore a
/// deposed archiver may finish its sweep.
final class FileSweep {
    /// The refusals in a row after which the later files of a folder count as locked too, because they are younger.
    private static let refusalLimit: Int = 16

    var isStopped: Bool = false
    private let note: ArchiveNote
    private let chain: ArchiveChain
    private let context: ArchiverContext
    private var keptBytes: Int = 0
    private var refusalCount: Int = 0
    /// The first refusal to delete anything but a note. Notes are replaced while any lock still protects them.
    private var refusal: ArchiveFailure?

    init(of chain: ArchiveChain, under note: ArchiveNote, in context: ArchiverContext) {
        self.note = note
        self.chain = chain
        self.context = context
    }

    /// Gives the size of the files that are left of the chain's points.
    func run(then next: @escaping ArchiveCompletion<Int>) {
        let folders = [ArchiveNames.notes, ArchiveNames.points, ArchiveNames.data]
        let swept: ArchiveCompletion<Void> = unlessFailed(next) { [self] _ in
            next(refusal.map { .failure($0) } ?? .success(keptBytes))
        }
        context.scheduler.runEach(of: folders[...], then: swept) {
            self.refusalCount = 0
            self.sweep($0, after: nil, then: $1)
        }
    }

    private func sweep(_ folder: String, after name: String?, then next: @escaping ArchiveCompletion<Void>) {
        let listed: ArchiveCompletion<[BucketFile]> = unlessFailed(next) { [self] files in
            guard let last = files.last, !isStopped else { return next(.success(())) }
            let retired = sortOut(files)
            delete(retired, then: unlessFailed(next) { _ in self.sweep(folder, after: last.name, then: next) })
        }
        context.bucket.list(folder, after: name, then: listed)
    }

    /// Returns the names of the retired files, and counts the others. Files that no archiver has named stay.
    private func sortOut(_ files: [BucketFile]) -> [String] {
        var retired: [String] = []
        for file in files {
            if let serial = ArchiveNames.serial(ofNote: file.name), serial < note.serial { retired.append(file.name) }
            guard ArchiveNames.isDataFile(file.name) || PointName(fileName: file.name) != nil,
                let point = ArchiveNames.number(in: file.name), point <= chain.newest?.number ?? 0
            else { continue }
            let isKept = PlantedBug.retentionIgnoresBackups.isPlanted ? point >= note.firstKeptPoint : note.keeps(point)
            if isKept { keptBytes += file.byteCount } else { retired.append(file.name) }
        }
        return retired
    }

    /// Reads the label first, because the listing may be of a new archive in the same place.
    private func delete(_ names: [String], then next: @escaping ArchiveCompletion<Void>) {
        guard !names.isEmpty else { return next(.success(())) }
        let labelled: ArchiveCompletion<ByteBuffer> = unlessFailed(next) { [self] _ in
            context.scheduler.runEach(of: names[...], then: next) { self.deleteUnlessLocked($0, then: $1) }
        }
        context.bucket.getExisting(chain.checkpoint.label.name, then: labelled)
    }

    private func deleteUnlessLocked(_ name: String, then next: @escaping ArchiveCompletion<Void>) {
        guard refusalCount < Self.refusalLimit else { return context.scheduler.complete(next, with: .success(())) }
        context.bucket.delete(name) { [self] result in
            guard case .failure(let failure) = result, failure.kind == .inaccessible else {
                refusalCount = 0
                return next(result)
            }
            refusalCount += 1
            if ArchiveNames.serial(ofNote: name) == nil { refusal = refusal ?? failure }
            next(.success(()))
        }
    }
}
