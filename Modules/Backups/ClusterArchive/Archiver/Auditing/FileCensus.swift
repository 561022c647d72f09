import StateMachines

/// The files of an archive's points, with the sizes that they should have in the next listing.
struct FileCensus {
    private struct Entry {
        let point: Int
        let key: FileSizes.Key
        /// `nil` if the file is known to be missing.
        let sizes: ClosedRange<Int>?
    }

    private(set) var lastPoint: Int = 0
    private var entries: [Entry] = []

    /// Adds the files of the next point. With a listing, it expects them to stay as they are there.
    mutating func add(_ manifest: PointManifest, asIn listing: FileSizes? = nil) {
        let point = manifest.point.number
        let own = (key: FileSizes.Key(ofManifest: point), leastSize: manifest.file.bytes.readableBytes)
        let data = manifest.contents.files.map {
            (key: FileSizes.Key(ofDataFile: $0.name), leastSize: $0.blocks.last?.end ?? 0)
        }
        for file in [own] + data {
            let sizes: ClosedRange<Int>? =
                if let listing { listing[file.key].map { $0...$0 } } else { file.leastSize...Int.max }
            entries.append(Entry(point: point, key: file.key, sizes: sizes))
        }
        lastPoint = point
    }

    /// Adds the manifests up to a point that could not be read, as a listing has them.
    mutating func addUnread(through last: Int, keptBy note: ArchiveNote, asIn listing: FileSizes) {
        for point in stride(from: lastPoint + 1, through: last, by: 1) where note.keeps(point) {
            let key = FileSizes.Key(ofManifest: point)
            entries.append(Entry(point: point, key: key, sizes: listing[key].map { $0...$0 }))
        }
        lastPoint = max(lastPoint, last)
    }

    /// Adds the points that another census has beyond this one's.
    mutating func extend(by other: FileCensus) {
        entries += other.entries.filter { [lastPoint] in $0.point > lastPoint }
        lastPoint = max(lastPoint, other.lastPoint)
    }

    mutating func retire(by note: ArchiveNote) { entries.removeAll { !note.keeps($0.point) } }

    /// Returns whether no file up to a point has gone, has shrunk, or has come back.
    func agrees(with listing: FileSizes, through last: Int) -> Bool {
        entries.allSatisfy { entry in
            entry.point > last || listing[entry.key].map { entry.sizes?.contains($0) == true } ?? (entry.sizes == nil)
        }
    }
}
