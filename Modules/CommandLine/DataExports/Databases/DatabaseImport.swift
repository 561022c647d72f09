import CommandSupport
import RedisCommands
import StateMachines

/// Gives a database of the atomic Redis port the keys of a file: all of them in one step, or none.
package final class DatabaseImport {
    private let file: LineFile
    private let database: AtomicDatabase
    private let console: Console
    private var progress: BulkProgress
    /// The line in which the next request begins.
    private var firstLine: Int = 1
    private var keyCount: Int = 0
    private var defects: ExportDefects?

    package init(of file: LineFile, into database: AtomicDatabase, on console: Console) {
        (self.file, self.database, self.console) = (file, database, console)
        progress = BulkProgress(on: console, from: 0)
    }

    /// Returns the number of keys.
    package func run(replacing: Bool) async throws -> Int {
        defer { progress.clear() }
        let keysInTheWay = replacing ? 0 : try await database.survey().keyCount
        guard keysInTheWay == 0, try await database.install(replacing: replacing, fill) else {
            throw CommandFailure(
                .usage, "nothing was imported, because \(database.name) has keys. --replace discards all of them.")
        }
        progress.clear()
        if let defects { console.remark(defects.text) }
        return keyCount
    }

    private func fill(draft: UInt64) async throws {
        var writer = DraftWriter(CopyRequest(.writeKeys, in: database.number, copy: draft), send: send)
        let incomplete: CommandFailure = CommandFailure(
            .no, "\(file.name) does not have the lines that were exported. Export it again.")
        var (lines, needsEnd, isEmpty): (Int, Bool, Bool) = (0, false, true)
        while let line = try nextLine(isFirst: isEmpty) {
            isEmpty = false
            switch line {
            case .header:
                guard !needsEnd else { throw incomplete }
                (lines, needsEnd) = (0, true)
            case .part(let part):
                lines += 1
                if !part.continues { keyCount += 1 }
                if writer.isEmpty { firstLine = file.lineCount }
                var items = part.items[...]
                try await writer.write(part) { items.popFirst() }
            case .end(let end):
                guard end.lines == lines else { throw incomplete }
                needsEnd = false
                defects = ExportDefects(gaps: end.gaps) ?? defects
            }
        }
        guard !isEmpty else { throw CommandFailure(.no, "\(file.name) is empty.") }
        guard !needsEnd else { throw incomplete }
        try await writer.flush()
    }

    private func nextLine(isFirst: Bool) throws(CommandFailure) -> DatabaseExportLine? {
        while let bytes = try file.nextLine() {
            if ExportLine.isBlank(bytes) { continue }
            do throws(LineFlaw) {
                return try DatabaseExportLine(bytes)
            } catch {
                guard isFirst, let flaw = LineFlaw(ofFileBeginningWith: bytes) else {
                    throw CommandFailure(.usage, "line \(file.lineCount) of \(file.name) \(error.predicate)")
                }
                throw file.failure(flaw)
            }
        }
        return nil
    }

    private func send(_ request: CopyRequest) async throws {
        if case .failure(let refusal) = try await database.offer(request) {
            let lines: String =
                firstLine == file.lineCount ? "line \(firstLine)" : "lines \(firstLine) to \(file.lineCount)"
            throw refusal.failure.adding("See \(lines) of \(file.name).")
        }
        firstLine = file.lineCount
        progress.show("\(file.lineCount) lines read", part: file.readPart)
    }
}
