import GroupSnapshots
import StateMachines

/// What it takes to read the files of an archive, or scratch files.
struct FileSource {
    var bucket: any Bucket
    let codec: ArchiveCodec
    let scheduler: any Scheduler
    var limits: ArchiveFileLimits

    func manifest(of point: PointName, in read: Result<ByteBuffer, ArchiveFailure>) -> ManifestResult {
        Result { () throws(ArchiveFailure) in
            try PointManifest(ArchiveFile(name: point.fileName, bytes: read.get()), codec: codec)
        }
    }
}

typealias ManifestResult = Result<PointManifest, ArchiveFailure>

extension Bucket {
    /// Reads a file whose absence is damage.
    func getExisting(_ name: String, range: Range<Int>? = nil, then next: @escaping ArchiveCompletion<ByteBuffer>) {
        get(name, range: range) { result in
            next(result.flatMap { bytes in bytes.map { .success($0) } ?? .failure(.missingFile(name)) })
        }
    }

    /// Gives the label of the archive in the bucket, or `nil` if there is no archive.
    package func findLabel(then next: @escaping ArchiveCompletion<ArchiveLabel?>) {
        // The label is written first, so it is looked for last.
        let listed: ArchiveCompletion<[BucketFile]> = unlessFailed(next) { files in
            self.findLabel(isNeeded: files.contains { PointName(fileName: $0.name) != nil }, then: next)
        }
        list(ArchiveNames.points, after: nil, then: listed)
    }

    private func findLabel(isNeeded: Bool, then next: @escaping ArchiveCompletion<ArchiveLabel?>) {
        let listed: ArchiveCompletion<[UInt64]> = unlessFailed(next) { (ids) throws(ArchiveFailure) in
            let names = ids.map(ArchiveNames.label)
            guard let name = names.first else {
                return next(isNeeded ? .failure(.missingFile("in \(ArchiveNames.labels)/")) : .success(nil))
            }
            guard names.count == 1 else {
                throw ArchiveFailure(
                    .foreign,
                    "the place has the labels of several archives (\(names.joined(separator: ", "))): "
                        + "give each cluster a place of its own, and move the other archives' files away")
            }
            let read: ArchiveCompletion<ByteBuffer> = unlessFailed(next) { (bytes) throws(ArchiveFailure) in
                next(.success(try ArchiveLabel(ArchiveFile(name: name, bytes: bytes))))
            }
            self.getExisting(name, then: read)
        }
        names(in: ArchiveNames.labels, parse: ArchiveNames.archive(ofLabel:), then: listed)
    }
}
