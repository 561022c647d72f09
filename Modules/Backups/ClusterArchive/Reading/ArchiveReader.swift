import GroupSnapshots
import StateMachines

/// An open archive. It only reads, and an archiver may add and retire files meanwhile.
package final class ArchiveReader {
    package let label: ArchiveLabel
    /// The points as of the last ``refresh(then:)``.
    package private(set) var index: PointIndex = PointIndex()
    let source: FileSource

    private init(label: ArchiveLabel, source: FileSource) {
        self.label = label
        self.source = source
    }

    /// Checks the label and the key, and lists the points.
    package static func open(
        _ place: any Bucket, cipher: (any Cipher)?, scheduler: any Scheduler,
        limits: ArchiveFileLimits = ArchiveFileLimits(), then next: @escaping ArchiveCompletion<ArchiveReader>
    ) {
        let bucket = RetryingBucket(place, scheduler: scheduler, limits: limits)
        let found: ArchiveCompletion<ArchiveLabel?> = unlessFailed(next) { (label) throws(ArchiveFailure) in
            guard let label else {
                throw ArchiveFailure(.absent, "the place has no archive: give the one of the nodes' --archive")
            }
            let codec = try label.codec(with: cipher)
            let source = FileSource(bucket: bucket, codec: codec, scheduler: scheduler, limits: limits)
            let archive = ArchiveReader(label: label, source: source)
            archive.refresh { next($0.map { archive }) }
        }
        bucket.findLabel(then: found)
    }

    /// Learns of new and retired points, and of a place that has gone back. Without any, it costs three short listings.
    package func refresh(then next: @escaping ArchiveCompletion<Void>) {
        // A listing of several pages has two histories if the place has gone back between them.
        guard !index.hasFork else { return startOver(then: next) }
        // The note comes first, so that the listing has each point that the note knows of.
        readNewerNote(then: unlessFailed(next) { self.listPoints(note: $0, then: next) })
    }

    /// Gives the manifest of a point that is kept, such as that of a named backup.
    package func manifest(of number: Int, then next: @escaping ArchiveCompletion<PointManifest>) {
        let next = noticingRetirement(of: number...number, next)
        do throws(ArchiveFailure) {
            let chain = try index.chain(number...number)
            let point = chain[chain.startIndex]
            source.bucket.getExisting(point.fileName) { next(self.source.manifest(of: point, in: $0)) }
        } catch {
            source.scheduler.complete(next, with: .failure(error))
        }
    }

    /// Gives the size of all files in bytes. It lists each of them.
    package func measure(then next: @escaping ArchiveCompletion<Int>) {
        measure([ArchiveNames.labels, ArchiveNames.notes, ArchiveNames.points, ArchiveNames.data], then: next)
    }

    /// Returns a completion that tells damage from the retirement of points that a read needs.
    func noticingRetirement<Value>(
        of points: ClosedRange<Int>, _ next: @escaping ArchiveCompletion<Value>
    ) -> ArchiveCompletion<Value> {
        { [self] result in
            guard case .failure(let failure) = result, failure.kind == .damaged else { return next(result) }
            let refreshed: ArchiveCompletion<Void> = unlessFailed(next) { [self] _ in
                next(index.note?.keeps(allOf: points) == false ? .failure(.retired(points.upperBound)) : result)
            }
            refresh(then: refreshed)
        }
    }

    private func measure(_ folders: ArraySlice<String>, then next: @escaping ArchiveCompletion<Int>) {
        guard let folder = folders.first else { return next(.success(0)) }
        var bytes = 0
        let listed: ArchiveCompletion<Void> = unlessFailed(next) { _ in
            self.measure(folders.dropFirst()) { rest in next(rest.map { $0 + bytes }) }
        }
        source.bucket.forEachFile(in: folder, { bytes += $0.byteCount }, then: listed)
    }

    /// Gives the newest note if it is new. A note that vanishes after the listing was replaced by a later one.
    private func readNewerNote(vanished: String? = nil, then next: @escaping ArchiveCompletion<ArchiveNote?>) {
        let listed: ArchiveCompletion<[Int]> = unlessFailed(next) { [self] serials in
            guard let name = serials.last.map(ArchiveNames.note) else { return next(.success(nil)) }
            let read: ArchiveCompletion<ByteBuffer?> = unlessFailed(next) { [self] (bytes) throws(ArchiveFailure) in
                guard let bytes else { return readNewerNote(vanished: name, then: next) }
                next(.success(try ArchiveNote(ArchiveFile(name: name, bytes: bytes), codec: source.codec)))
            }
            source.bucket.get(name, range: nil, then: read)
        }
        let known = vanished ?? index.note.map { ArchiveNames.note($0.serial) }
        source.bucket.names(in: ArchiveNames.notes, after: known, parse: ArchiveNames.serial(ofNote:), then: listed)
    }

    /// A listing can miss a file that is added meanwhile, and show a later one. So a gap counts only if a second
    /// listing has it too.
    private func listPoints(note: ArchiveNote?, upTo limit: Int? = nil, then next: @escaping ArchiveCompletion<Void>) {
        let listed: ArchiveCompletion<[PointName]> = unlessFailed(next) { [self] points in
            if limit == nil, let last = index.kept.last, !points.contains(last) { return startOver(then: next) }
            index.merge(points.filter { $0.number <= limit ?? .max }, note: note)
            guard limit == nil, let last = index.kept.last, last != index.lastGapless else { return next(.success(())) }
            listPoints(note: nil, upTo: last.number, then: next)
        }
        let start = index.lastGapless.map { ArchiveNames.stem($0.number, in: ArchiveNames.points) }
        source.bucket.names(in: ArchiveNames.points, after: start, parse: PointName.init(fileName:), then: listed)
    }

    /// Forgets the index, whose numbers the place may have given to other points and notes.
    private func startOver(then next: @escaping ArchiveCompletion<Void>) {
        let fresh = ArchiveReader(label: label, source: source)
        fresh.refresh { next($0.map { self.index = fresh.index }) }
    }
}
