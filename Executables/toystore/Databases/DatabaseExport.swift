import RedisCommands
import StateMachines

/// Writes the keys that a database of the atomic Redis port has at one instant.
struct DatabaseExport {
    let database: AtomicDatabase
    let prefix: ByteBuffer

    /// Returns the number of keys.
    func write(to path: String, _ kind: ExportTarget.Kind, on console: Console) async throws -> Int {
        try await database.withPin { pin, total in
            let target: ExportTarget = try ExportTarget(path, kind, resuming: false, on: console)
            let advice: String = "The export is incomplete: remove it, and begin again."
            console.ifInterrupted(say: advice)
            var (keys, lines): (Int, Int) = (0, 0)
            var progress: BulkProgress = BulkProgress(on: console, from: 0)
            defer { progress.clear() }
            do {
                try target.write(DatabaseExportLine.header(.init(database: database.number)).text)
                try await database.read(.readKeys, from: pin, prefix: prefix) { answer in
                    var (rest, text): (ByteBuffer, String) = (answer.bytes, "")
                    while rest.readableBytes > 0 {
                        let part: KeyPart = try KeyPart(decoding: &rest)
                        text += DatabaseExportLine.part(part).text
                        (keys, lines) = (keys + (part.continues ? 0 : 1), lines + 1)
                    }
                    try target.write(text)
                    progress.show("\(keys) of \(Quantity.keys(total)) exported", part: nil)
                    return true
                }
                try target.write(DatabaseExportLine.end(.init(lines: lines)).text)
                try target.finish()
            } catch {
                throw CommandFailure(error, to: "export \(database.name)").adding(advice)
            }
            return keys
        }
    }
}
