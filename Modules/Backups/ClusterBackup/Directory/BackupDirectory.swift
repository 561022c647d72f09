import Hashing
import Ring
import StateMachines
import Storage

/// The directory of a backup, on the machine that runs the command. It is locked as long as this value exists.
///
///     manifest      the last finished backup (BackupManifest)
///     segments/     a file for each segment of each member (BackupFile), database and table (ChunkedFile)
///     access        the tokens, which the command line keeps there
///
/// A backup first adds files, then replaces the manifest, and only then removes the files that are no longer needed. So
/// whenever it is interrupted, the directory has the earlier backup, or none. Any thread can use it.
package struct BackupDirectory: Sendable {
    let fileSystem: any FileSystem
    private let segmentsPath: String
    private let manifestFile: CheckedFile
    private let lock: any DirectoryLock

    /// Opens and locks a directory. Only with `creating` is anything written.
    package init(at path: String, on fileSystem: any FileSystem, creating: Bool) throws(BackupFailure) {
        self.fileSystem = fileSystem
        segmentsPath = path + "/segments"
        manifestFile = CheckedFile(path: path + "/manifest", directory: path, fileSystem: fileSystem)
        do throws(StorageFailure) {
            if creating {
                try fileSystem.createDirectory(path)
                try fileSystem.createDirectory(path + "/segments")
            }
            lock = try fileSystem.lock(path)
        } catch {
            throw error == .notFound(path) ? .noBackup : .storage(error)
        }
    }

    /// Returns the manifest of the last finished backup, or `nil` if there is none.
    package func manifest() throws(BackupFailure) -> BackupManifest? {
        let content: ByteBuffer?
        do throws(StorageFailure) {
            content = try manifestFile.read()
        } catch .unsupported {
            throw .damagedManifest
        } catch {
            throw .storage(error)
        }
        guard var bytes = content else { return nil }
        do throws(DecodingFailure) {
            return try BackupManifest(decoding: &bytes)
        } catch {
            throw error == .invalid(BackupManifest.versionField) ? .laterFormat : .damagedManifest
        }
    }

    /// Returns the file of a segment if the directory has an intact copy, which an interrupted backup may have made.
    /// Reads all of it.
    package func existingFile(of segment: SealedSegment, at member: NodeID) -> BackupFile? {
        guard let file = try? fileSystem.openFile(path(of: segment, at: member)),
            let found = try? SegmentReading(file, of: segment).finish(as: segment, at: member)
        else { return nil }
        return found.isIntact ? found : nil
    }

    /// Returns what the directory has of some segments of a member, by their numbers: the extract, or else the segment
    /// itself. Only the names and the sizes of the files are checked.
    func storedForms(of segments: [SealedSegment], at member: NodeID) -> [UInt32: SealedSegment] {
        let names = (try? fileSystem.list(segmentsPath)) ?? []
        let namesByStem = Dictionary(grouping: names, by: BackupFile.stem(ofName:))
        var forms: [UInt32: SealedSegment] = [:]
        for segment in segments {
            for name in namesByStem[BackupFile.stem(ofName: BackupFile.name(of: segment, at: member))] ?? [] {
                guard let byteCount = try? fileSystem.openFile(segmentsPath + "/" + name).byteCount(),
                    byteCount <= (forms[segment.number] ?? segment).byteCount
                else { continue }
                let form = SealedSegment(extractOf: segment, byteCount: byteCount)
                if BackupFile.name(of: form, at: member) == name { forms[segment.number] = form }
            }
        }
        return forms
    }

    /// Reads a file of the manifest. Returns what is wrong with it, or `nil` if it is as it was written.
    package func damage(of file: BackupFile) -> String? {
        do throws(StorageFailure) {
            let opened = try fileSystem.openFile(path(of: file.segment, at: file.member))
            let byteCount = try opened.byteCount()
            guard byteCount == file.segment.byteCount else {
                return "it has \(byteCount) bytes instead of \(file.segment.byteCount)"
            }
            var checksum: UInt64 = 0
            for offset in stride(from: 0, to: byteCount, by: BackupRequest.chunkByteCount) {
                checksum = Checksum.of(try opened.read(BackupRequest.chunkByteCount, at: offset), seed: checksum)
            }
            return checksum == file.checksum ? nil : "it does not match its checksum"
        } catch .notFound {
            return "it is missing"
        } catch {
            return "\(error)"
        }
    }

    /// Makes a backup the directory's, durably, and removes the files of earlier ones. The files of members that were
    /// left out stay, so that the next backup need not copy them again.
    package func commit(_ manifest: BackupManifest) throws(BackupFailure) {
        var bytes = ByteBuffer()
        manifest.encode(into: &bytes)
        try BackupFailure.converting { () throws(StorageFailure) in
            try fileSystem.syncDirectory(segmentsPath)
            try manifestFile.replace(with: bytes)
        }
        removeChunkedFiles(except: manifest.chunkedFiles)
        let needed = Set(manifest.members.flatMap(\.files).map(\.name))
        let present = manifest.cluster.membership.records.filter(\.effectiveState.isInRing).map(\.id)
        let leftOut = Set(present).subtracting(manifest.members.map(\.id))
        // The backup is finished even if this fails, and the next one tries again.
        for name in (try? fileSystem.list(segmentsPath)) ?? [] where !needed.contains(name) {
            guard let member = BackupFile.member(inName: name), !leftOut.contains(member) else { continue }
            try? fileSystem.unlink(segmentsPath + "/" + name)
        }
    }

    /// Removes the files of databases and tables that earlier or interrupted backups have left, as far as it can.
    package func removeChunkedFiles(except files: [any ChunkedFile]) {
        let needed: Set<String> = Set(files.map { $0.name })
        for name in (try? fileSystem.list(segmentsPath)) ?? [] where DatabaseFile.isName(name) || TableFile.isName(name)
        {
            if !needed.contains(name) { try? fileSystem.unlink(segmentsPath + "/" + name) }
        }
    }

    func path(of file: some ChunkedFile) -> String { segmentsPath + "/" + file.name }

    func path(of segment: SealedSegment, at member: NodeID) -> String {
        segmentsPath + "/" + BackupFile.name(of: segment, at: member)
    }
}
