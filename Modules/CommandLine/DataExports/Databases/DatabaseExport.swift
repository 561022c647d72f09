import CommandSupport
import Glibc
import RedisCommands
import StateMachines

/// Writes the keys that a database of the atomic Redis port has at one instant.
package struct DatabaseExport {
    package let database: AtomicDatabase
    package let prefix: ByteBuffer

    package init(database: AtomicDatabase, prefix: ByteBuffer) {
        self.database = database
        self.prefix = prefix
    }

    /// Returns the number of keys, and a sentence for each gap.
    package func write(to path: String, _ kind: ExportTarget.Kind, on console: Console) async throws
        -> (count: Int, gaps: [String])
    {
        guard kind == .file else {
            // It looks first, because the beginning of a value cannot be taken back from a pipe.
            return try await write(to: path, kind, isDamaged: database.isDamaged(), on: console)
        }
        do {
            return try await write(to: path, kind, isDamaged: false, on: console)
        } catch let failure as CommandFailure where failure.isLoss {
            return try await write(to: path, kind, isDamaged: true, on: console)
        }
    }

    /// Makes one attempt. If that meets an unexpected loss, it removes the file that it has created.
    private func write(to path: String, _ kind: ExportTarget.Kind, isDamaged: Bool, on console: Console) async throws
        -> (count: Int, gaps: [String])
    {
        var hasBegun: Bool = false
        do {
            return try await database.withCopy(isDamaged ? .pinRest : .pin) { pin, total in
                hasBegun = true
                return try await write(pin, of: total, to: path, kind, isDamaged: isDamaged, on: console)
            }
        } catch let failure as CommandFailure where failure.isLoss && isDamaged && !hasBegun {
            let target: ExportTarget = try ExportTarget(path, kind, resuming: false, on: console)
            try target.write(DatabaseExportLine.header(.init(database: database.number)).text)
            try target.write(DatabaseExportLine.end(.init(lines: 0, gaps: 1)).text)
            try target.finish()
            let advice: String = "No key could be read. toystore repair --lost tells whether an earlier state is left."
            return (count: 0, gaps: [failure.adding(advice).message])
        }
    }

    private func write(
        _ pin: UInt64, of total: Int, to path: String, _ kind: ExportTarget.Kind, isDamaged: Bool, on console: Console
    ) async throws -> (count: Int, gaps: [String]) {
        let target: ExportTarget = try ExportTarget(path, kind, resuming: false, on: console)
        let advice: String = "The export is incomplete: remove it, and begin again."
        console.ifInterrupted(say: advice)
        var (keys, lines): (Int, Int) = (0, 0)
        var gaps: [String] = []
        var progress: BulkProgress = BulkProgress(on: console, from: 0)
        defer { progress.clear() }
        func emit(_ parts: ByteBuffer) throws {
            var (rest, text): (ByteBuffer, String) = (parts, "")
            while rest.readableBytes > 0 {
                let part: KeyPart = try KeyPart(decoding: &rest)
                text += DatabaseExportLine.part(part).text
                (keys, lines) = (keys + (part.continues ? 0 : 1), lines + 1)
            }
            try target.write(text)
            let share = isDamaged ? Quantity.keys(keys) : "\(keys) of \(Quantity.keys(total))"
            progress.show("\(share) exported", part: nil)
        }
        do {
            try target.write(DatabaseExportLine.header(.init(database: database.number)).text)
            if isDamaged {
                gaps = try await DatabaseRest(database: database, pin: pin).read(prefix: prefix) { try emit($0) }
            } else {
                try await database.read(.readKeys, from: pin, prefix: prefix) { answer in
                    try emit(answer.bytes)
                    return true
                }
            }
            try target.write(DatabaseExportLine.end(.init(lines: lines, gaps: gaps.isEmpty ? nil : gaps.count)).text)
            try target.finish()
        } catch let failure as CommandFailure where failure.isLoss && kind == .file && !isDamaged {
            unlink(path)
            throw failure
        } catch {
            throw CommandFailure(error, to: "export \(database.name)").adding(advice)
        }
        return (count: keys, gaps: gaps)
    }
}
