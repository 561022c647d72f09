import ClusterBackup
import CommandSupport
import PosixDisk
import StateMachines
import Storage

/// A finished backup whose files were all read and compared with their checksums.
package struct CheckedBackup {
    /// A file that is not as it was written, and why.
    typealias Damage = (file: BackupFile, reason: String)

    let directory: BackupDirectory
    package let manifest: BackupManifest
    private(set) var damage: [Damage] = []
    private var chunkDamage: [(file: any ChunkedFile, reason: String)] = []

    /// Opens and checks a backup. Its disk may be read-only.
    package init(at path: String, on console: Console) throws(BackupFailure) {
        directory = try BackupDirectory(at: path, on: PosixFileSystem(opensReadOnly: true), creating: false)
        guard let manifest = try directory.manifest() else { throw .noBackup }
        self.manifest = manifest
        let byteCount =
            manifest.members.reduce(0) { $0 + $1.byteCount } + manifest.chunkedFiles.reduce(0) { $0 + $1.byteCount }
        let progress = BackupProgress("checking", byteCount: byteCount, on: console)
        defer { progress.end() }
        for file in manifest.members.flatMap(\.files) {
            if let reason = directory.damage(of: file) { damage.append((file, reason)) }
            progress.advance(by: file.segment.byteCount)
        }
        for file in manifest.chunkedFiles {
            if let reason = file.damage(in: directory) { chunkDamage.append((file, reason)) }
            progress.advance(by: file.byteCount)
        }
    }

    func isDamaged(_ file: some ChunkedFile) -> Bool { chunkDamage.contains { $0.file.name == file.name } }

    /// The damaged files of both kinds.
    package var damagedFiles: [BackupReport.DamagedFile] {
        let all: [(String, String)] =
            damage.map { ($0.file.name, $0.reason) } + chunkDamage.map { ($0.file.name, $0.reason) }
        return all.map { BackupReport.DamagedFile(name: "segments/" + $0, problem: $1) }
    }

    /// The members with a damaged file.
    var damagedMembers: Set<NodeID> { Set(damage.map(\.file.member)) }
}
