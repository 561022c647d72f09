import ClusterBackup
import CommandSupport
import RedisCommands
import StateMachines

/// Restores a database of the atomic Redis port through a draft.
struct DatabaseRestore: RestoreTarget {
    let file: DatabaseFile
    let source: any RestoreSource
    let database: AtomicDatabase

    func survey() async throws -> OverwriteRule.Place {
        let found: CopyAnswer = try await database.survey()
        // A database that release 0.5 has installed has not stored its source.
        let copy: OverwriteRule.Place.History = found.source ?? file.id == file.id ? .thisCopy : .anotherCopy
        return OverwriteRule.Place(
            found.keyCount == 0 ? .nothing : .data, history: found.installed == 0 ? .nothing : copy)
    }

    func install(at pace: RestorePace, replacing: Bool) async throws -> Bool {
        try await database.install(replacing: replacing, source: file.id) { draft in
            var request: CopyRequest = CopyRequest(.writeRows, in: database.number, copy: draft)
            try await source.forEachChunk(of: file, at: pace) { rows in
                request.bytes = rows
                try await database.send(request)
            }
        }
    }
}
