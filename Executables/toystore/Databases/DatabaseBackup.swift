import Backup
import RedisCommands
import StateMachines

/// Copies the databases of the atomic Redis port into the directory of a backup.
struct DatabaseBackup {
    let links: MemberLinks
    let directory: BackupDirectory
    /// Whether a database that cannot be read is left out, or copied without its lost keys.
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
                let database = try links.database(number)
                manifest.databases.append(
                    try await database.withCopy(.pin) { try await copy($0, of: database, keyCount: $1) })
            } catch let failure as CommandFailure {
                try Task.checkCancellation()
                guard isPartial else {
                    throw failure.adding(
                        "The keys of an earlier backup in the directory are unchanged. "
                            + "In a new one, --partial saves what can be read.")
                }
                console.remark("toystore: \(failure.message)\n")
                manifest.omittedDatabases.append(number)
                guard failure.isLoss else { continue }
                do {
                    manifest.databases.append(try await copyRest(of: links.database(number), on: console))
                } catch let second as CommandFailure {
                    if !second.isLoss { console.remark(second.line) }
                }
            }
        }
    }

    /// Collects the whole keys in a draft, and copies that, because the rows that are left may be parts of values.
    private func copyRest(of database: AtomicDatabase, on console: Console) async throws -> DatabaseFile {
        try await database.withCopy(.pinRest) { pin, _ in
            try await database.withCopy(.draft) { draft, _ in
                var request = CopyRequest(.writeKeys, in: database.number, copy: draft)
                var keyCount = 0
                let gaps = try await DatabaseRest(database: database, pin: pin).read { parts in
                    var rest = parts
                    while rest.readableBytes > 0 {
                        if try !KeyPart(decoding: &rest).continues { keyCount += 1 }
                    }
                    request.number += 1
                    request.bytes = parts
                    try await database.send(request)
                }
                for gap in gaps { console.remark("toystore: \(gap)\n") }
                return try await copy(draft, of: database, keyCount: keyCount)
            }
        }
    }

    /// Copies a pin or a draft.
    private func copy(_ id: UInt64, of database: AtomicDatabase, keyCount: Int) async throws -> DatabaseFile {
        var file: DatabaseFile = DatabaseFile(database: database.number, id: id, keyCount: keyCount)
        var began: ContinuousClock.Instant = .now
        try await database.read(.readRows, from: id) { answer in
            try file.append(answer.bytes, isLast: answer.next.readableBytes == 0, in: directory)
            try await rate?.pause(after: answer.bytes.readableBytes, since: began)
            began = .now
            return true
        }
        guard file.damage(in: directory) == nil else { throw BackupFailure.misread(file.name) }
        return file
    }
}
