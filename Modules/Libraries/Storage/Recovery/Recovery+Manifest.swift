import StateMachines

extension Recovery {
    /// Returns the manifest, or `nil` if there is none or it is damaged.
    mutating func readManifest(_ names: [String]) throws(StorageFailure) -> Manifest? {
        guard names.contains(FileName.manifest) else {
            let hasSegments = names.contains { FileName.segmentNumber($0) != nil }
            report.isNew = !hasSegments
            report.manifestLost = hasSegments
            return nil
        }
        // Try twice: without the manifest, records that were cut off or compacted may come back. For the same reason,
        // do not treat it as lost if the disk fails to read it.
        var refusal: StorageFailure?
        for _ in 0..<2 {
            do {
                let file = try fileSystem.openFile(directory + "/" + FileName.manifest)
                var bytes = try file.read(try file.byteCount(), at: 0)
                return try Manifest(decoding: &bytes)
            } catch let failure as DecodingFailure {
                refusal = nil
                if failure == .invalid(Manifest.versionField) {
                    throw .unsupported("the format of this store, which a later version wrote: start that version")
                }
            } catch {
                refusal = error as? StorageFailure
                if refusal == .closed { throw .closed }
            }
        }
        if let refusal { throw refusal }
        report.manifestLost = true
        return nil
    }

    /// Creates a manifest from the segments in the directory. Each one counts as a whole, even if its end had been cut
    /// off or it had been compacted, so replaced records may come back. The report says that the manifest was lost.
    mutating func rebuildManifest(_ names: [String]) throws(StorageFailure) -> Manifest {
        var manifest = Manifest()
        // An operator has set these aside, or a start that ended before it had written a manifest.
        hasLoss = names.contains { $0.hasSuffix(Self.asideSuffix) }
        for name in names {
            guard let number = FileName.segmentNumber(name), number < .max else { continue }
            manifest.nextSegment = max(manifest.nextSegment, number + 1)
            var bytes = try readHeader(of: directory + "/" + name)
            guard let header = try? SegmentHeader(decoding: &bytes), header.number == number else {
                // Rename it, so that no later start removes it as a leftover.
                try? fileSystem.rename(directory + "/" + name, to: directory + "/" + name + Self.asideSuffix)
                report.segmentsLost += 1
                hasLoss = true
                continue
            }
            manifest.segments.append(Manifest.Segment(number: number, nonce: header.nonce, end: 0))
        }
        manifest.segments.sort { $0.number < $1.number }
        return manifest
    }

    static let asideSuffix = ".damaged"

    /// Returns the first bytes of a segment. Throws if the disk fails three times to read them: they may be readable
    /// later, and a manifest without the segment would give up all of its records.
    private func readHeader(of path: String, attempts: Int = 3) throws(StorageFailure) -> ByteBuffer {
        do throws(StorageFailure) {
            return try fileSystem.openFile(path).read(SegmentHeader.byteCount, at: 0)
        } catch .inputOutput(let code, let sentence) {
            guard attempts == 1 else { return try readHeader(of: path, attempts: attempts - 1) }
            throw .inputOutput(
                code: code,
                "\(sentence); the manifest is lost, and is rebuilt from the segments: start again, or give up "
                    + "the records of this one by renaming it to \(path)\(Self.asideSuffix)")
        }
    }

    /// Removes files that a crash left, and that the manifest does not name.
    func removeOrphans(_ names: [String], _ manifest: Manifest) {
        let numbers = Set(manifest.segments.map(\.number))
        for name in names {
            let isOrphan =
                if let number = FileName.segmentNumber(name) {
                    !numbers.contains(number)
                } else if FileName.isCheckpoint(name) {
                    manifest.checkpoint.map { FileName.checkpoint($0.number) } != name
                } else {
                    name == FileName.newManifest
                }
            if isOrphan { try? fileSystem.unlink(directory + "/" + name) }
        }
    }

    mutating func openSegments(_ manifest: Manifest) {
        for segment in manifest.segments {
            do {
                let file = try fileSystem.openFile(directory + "/" + FileName.segment(segment.number))
                let byteCount = try file.byteCount()
                let named = Int(clamping: segment.end)
                // What was not synced may be missing.
                let synced = min(named, segment.unsynced.map(Int.init(clamping:)) ?? named)
                let isShort = synced > byteCount
                if isShort {
                    report.damagedRegions += 1
                    report.damagedBytes += synced - byteCount
                }
                catalog.segments.append(
                    SegmentState(
                        number: segment.number, nonce: segment.nonce, file: file,
                        end: segment.end == 0 ? byteCount : named, unsynced: segment.unsynced.map(Int.init(clamping:)),
                        condition: isShort || segment.isDamaged ? .damaged : .sound))
                if segment.isDamaged { report.hasKnownDamage = true }
                if catalog.segments.count <= manifest.segments.count - files.keptCount {
                    files.shareFile(of: &catalog.segments, at: catalog.segments.count - 1)
                }
            } catch .notFound {
                // Its entries in the checkpoint stay, so that their keys do not look absent.
                report.segmentsLost += 1
                catalog.segments.append(
                    SegmentState(
                        number: segment.number, nonce: segment.nonce, file: MissingFile(),
                        end: max(Int(clamping: segment.end), SegmentHeader.byteCount), condition: .damaged))
            } catch {
                // It stays in the manifest, since a later start may be able to open it.
                report.segmentsLost += 1
                catalog.segments.append(
                    SegmentState(
                        number: segment.number, nonce: segment.nonce, file: UnopenedFile(failure: error),
                        end: Int(clamping: segment.end), unsynced: segment.unsynced.map(Int.init(clamping:)),
                        condition: .unread(isOpenEnded: segment.end == 0)))
            }
        }
    }
}

/// Stands for a segment that exists but cannot be opened.
final class UnopenedFile: StorageFile {
    private let failure: StorageFailure

    init(failure: StorageFailure) {
        self.failure = failure
    }

    func byteCount() throws(StorageFailure) -> Int { throw failure }
    func preallocate(_ byteCount: Int) throws(StorageFailure) { throw failure }
    func write(_ pieces: [ByteBuffer], at offset: Int) throws(StorageFailure) { throw failure }
    func read(_ byteCount: Int, at offset: Int) throws(StorageFailure) -> ByteBuffer { throw failure }
    func readIfCached(_ byteCount: Int, at offset: Int) throws(StorageFailure) -> ByteBuffer? { throw failure }
    func dataSync() throws(StorageFailure) { throw failure }
}

/// Stands for a segment that no longer exists.
final class MissingFile: StorageFile {
    func byteCount() -> Int { 0 }
    func preallocate(_ byteCount: Int) throws(StorageFailure) { throw .damaged }
    func write(_ pieces: [ByteBuffer], at offset: Int) throws(StorageFailure) { throw .damaged }
    func read(_ byteCount: Int, at offset: Int) -> ByteBuffer { ByteBuffer() }
    func readIfCached(_ byteCount: Int, at offset: Int) -> ByteBuffer? { ByteBuffer() }
    func dataSync() throws(StorageFailure) { throw .damaged }
}
