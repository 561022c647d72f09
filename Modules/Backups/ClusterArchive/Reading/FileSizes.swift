import Hashing
import StateMachines

/// The sizes of the manifests and the data files that a place has listed.
package struct FileSizes: Sendable {
    /// The checksum of a name. That of a manifest depends only on its point's number, which is known without the file.
    struct Key: Hashable, Sendable {
        private let checksum: UInt64

        init(ofDataFile name: String) { checksum = Checksum.of(ByteBuffer(string: name), seed: 0) }
        init(ofManifest number: Int) { checksum = UInt64(number) }
    }

    /// Never iterated.
    private var sizes: [Key: Int] = [:]

    var count: Int { sizes.count }

    subscript(key: Key) -> Int? { sizes[key] }

    /// Lists the files from a point on.
    static func list(in bucket: any Bucket, from first: Int = 1, then next: @escaping ArchiveCompletion<FileSizes>) {
        var found = FileSizes()
        func list(_ folder: String, then done: @escaping ArchiveCompletion<Void>) {
            bucket.forEachFile(in: folder, after: ArchiveNames.stem(first, in: folder), { found.add($0) }, then: done)
        }
        list(ArchiveNames.points, then: unlessFailed(next) { _ in list(ArchiveNames.data) { next($0.map { found }) } })
    }

    /// Returns what the listing says against a block.
    func flaw(of entry: BlockEntry, in file: DataFile) -> ArchiveFailure? {
        guard let size = self[Key(ofDataFile: file.name)] else { return .missingFile(file.name) }
        return size < entry.end ? .damagedFile(file.name, .truncated("block")) : nil
    }

    private mutating func add(_ file: BucketFile) {
        sizes[PointName(fileName: file.name).map { Key(ofManifest: $0.number) } ?? Key(ofDataFile: file.name)] =
            file.byteCount
    }
}
