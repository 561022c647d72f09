import PlantedBugs

/// A point with which the window may begin.
struct WindowStart {
    let point: PointName
    let firstNeededPoint: Int

    /// Gives the newest whole point that is not after a time, if that is later than a note's oldest.
    static func find(
        at time: UInt64, under note: ArchiveNote, in source: FileSource, then next: @escaping ArchiveCompletion<Self?>
    ) {
        var best: PointName?
        func read() {
            guard let point = best else { return next(.success(nil)) }
            source.bucket.getExisting(point.fileName) { bytes in
                let manifest = source.manifest(of: point, in: bytes)
                next(manifest.map { Self(point: point, firstNeededPoint: $0.firstNeededPoint) })
            }
        }
        func list(after name: String) {
            let listed: ArchiveCompletion<[BucketFile]> = unlessFailed(next) { files in
                for point in files.compactMap({ PointName(fileName: $0.name) }) {
                    guard point.number <= note.newest.number else { return read() }
                    let isOld = point.time <= time
                    let counts = point.isWhole || PlantedBug.partialPointRetiresWhole.isPlanted
                    if counts, isOld || PlantedBug.pointBeforeWindowIsRetired.isPlanted { best = point }
                    guard isOld else { return read() }
                }
                if let last = files.last { list(after: last.name) } else { read() }
            }
            source.bucket.list(ArchiveNames.points, after: name, then: listed)
        }
        list(after: ArchiveNames.stem(note.oldestPoint + 1, in: ArchiveNames.points))
    }
}
