import Backup
import RedisCommands
import StateMachines

/// Copies the databases of the atomic Redis port into the directory of a backup.
struct DatabaseBackup {
    let links: MemberLinks
    let directory: BackupDirectory
    /// Whether a database that cannot be read is left out.
    let isPartial: Bool
    let rate: ByteRate?

    /// Copies those that have keys, and adds them to a manifest.
    func add(to manifest: inout BackupManifest, on console: Console) async throws {
        guard manifest.hasGroups else { return }
        guard manifest.scope == nil else { return manifest.omittedDatabases = Array(AtomicDatabase.numbers) }
        // At the same time, because each takes a while to fail if its owners are down.
        let surveys: [Task<CopyAnswer, any Error>] = AtomicDatabase.numbers.map { number in
            Task { [links] in try await links.database(number).survey() }
        }
        defer { for survey in surveys { survey.cancel() } }
        for number in AtomicDatabase.numbers {
            do {
                guard try await surveys[number].value.keyCount > 0 else { continue }
                manifest.databases.append(try await copy(links.database(number)))
            } catch let failure as CommandFailure {
                try Task.checkCancellation()
                guard isPartial else {
                    throw failure.adding(
                        "The keys of an earlier backup in the directory are unchanged. --partial leaves this database out."
                    )
                }
                console.remark("toystore: \(failure.message)\n")
                manifest.omittedDatabases.append(number)
            }
        }
    }

    private func copy(_ database: AtomicDatabase) async throws -> DatabaseFile {
        let file: DatabaseFile = try await database.withPin { pin, keyCount in
            var file: DatabaseFile = DatabaseFile(database: database.number, id: pin, keyCount: keyCount)
            var began: ContinuousClock.Instant = .now
            try await database.read(.readRows, from: pin) { answer in
                try file.append(answer.bytes, isLast: answer.next.readableBytes == 0, in: directory)
                try await rate?.pause(after: answer.bytes.readableBytes, since: began)
                began = .now
                return true
            }
            return file
        }
        guard file.damage(in: directory) == nil else { throw BackupFailure.misread(file.name) }
        return file
    }
}
