import ClusterBackup
import CommandSupport
import DataExports
import RedisCommands
import StateMachines

/// Copies the databases of the atomic Redis port into the directory of a backup.
struct DatabaseBackup {
    let links: MemberLinks
    let directory: BackupDirectory
    /// Whether a database that cannot be read is left out, or copied without its lost keys.
    let isPartial: Bool
    let rate: ByteRate?
    let snapshot: RemoteSnapshot
    /// The files that the directory has.
    let earlier: [DatabaseFile]

    /// Copies those that have keys, and adds them to a manifest. Returns why some are not from the snapshot, if any
    /// are not.
    func add(to manifest: inout BackupManifest, on console: Console) async throws -> String? {
        // At the same time, because each takes a while to fail if its owners are down.
        let surveys: [Task<CopyAnswer, any Error>] = AtomicDatabase.numbers.map { number in
            let request = CopyRequest(.survey, in: number, copy: (try? snapshot.pin(ofDatabase: number)) ?? 0)
            return Task { [links] in try await links.database(number).send(request) }
        }
        defer { for survey in surveys { survey.cancel() } }
        var lack: String?
        for number in AtomicDatabase.numbers {
            do {
                let found = try await copy(links.database(number), after: surveys[number])
                if let file = found.file { manifest.databases.append(file) }
                lack = lack ?? found.lack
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
                    lack = lack ?? "atomic database \(number) has lost data"
                } catch let second as CommandFailure {
                    if !second.isLoss { console.remark(second.line) }
                }
            }
        }
        return lack
    }

    /// Copies a database from the snapshot, or else from a pin of its own. There is no file if it has no keys.
    private func copy(_ database: AtomicDatabase, after survey: Task<CopyAnswer, any Error>) async throws -> (
        file: DatabaseFile?, lack: String?
    ) {
        let lack: String
        let live: CopyAnswer
        do {
            let pin = try snapshot.pin(ofDatabase: database.number)
            let keyCount = try await survey.value.keyCount
            guard keyCount > 0 else { return (nil, nil) }
            return (try await copy(pin, of: database, keyCount: keyCount), nil)
        } catch let found as RemoteSnapshot.Lack {
            live = try await survey.value
            lack = try snapshot.tolerate(found)
        } catch let failure as CommandFailure where !failure.isLoss {
            live = try await database.survey()
            lack = try snapshot.tolerate(RemoteSnapshot.Lack(reason: failure.message))
        }
        guard live.keyCount > 0 else { return (nil, lack) }
        let file = try await database.withCopy(.pin) { try await copy($0, of: database, keyCount: $1) }
        return (file, lack)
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
        var file: DatabaseFile = DatabaseFile(
            database: database.number, id: .random(in: 1 ... .max), keyCount: keyCount)
        var began: ContinuousClock.Instant = .now
        try await database.read(.readRows, from: id) { answer in
            try file.append(answer.bytes, isLast: answer.next.readableBytes == 0, in: directory)
            try await rate?.pause(after: answer.bytes.readableBytes, since: began)
            began = .now
            return true
        }
        return try file.checked(preferring: earlier.first { $0.database == database.number }, in: directory)
    }
}
