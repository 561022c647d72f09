import RedisCommands
import StateMachines

/// Gives a database of the atomic Redis port the keys of a file: all of them in one step, or none.
final class DatabaseImport {
    private let file: LineFile
    private let database: AtomicDatabase
    private var progress: BulkProgress
    /// The next request, the number of its items, and the line in which they begin.
    private var request: CopyRequest
    private var (itemCount, firstLine): (Int, Int) = (0, 1)
    private var keyCount: Int = 0

    init(of file: LineFile, into database: AtomicDatabase, on console: Console) {
        (self.file, self.database) = (file, database)
        (progress, request) = (BulkProgress(on: console, from: 0), CopyRequest(.writeKeys, in: database.number))
    }

    /// Returns the number of keys.
    func run(replacing: Bool) async throws -> Int {
        defer { progress.clear() }
        guard try await database.survey().keyCount == 0 || replacing,
            try await database.install(replacing: replacing, fill)
        else {
            throw CommandFailure(
                .usage, "nothing was imported, because \(database.name) has keys. --replace discards all of them.")
        }
        return keyCount
    }

    private func fill(draft: UInt64) async throws {
        request.copy = draft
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
                try await add(part)
            case .end(let end):
                guard end.lines == lines else { throw incomplete }
                needsEnd = false
            }
        }
        guard !isEmpty else { throw CommandFailure(.no, "\(file.name) is empty.") }
        guard !needsEnd else { throw incomplete }
        try await send()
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

    /// Adds the items of a line, to several requests if they are many.
    private func add(_ whole: KeyPart) async throws {
        if !whole.continues { keyCount += 1 }
        var (part, rest): (KeyPart, ArraySlice<[ByteBuffer]>) = (whole, whole.items[...])
        repeat {
            if request.bytes.readableBytes == 0 { firstLine = file.lineCount }
            var byteCount: Int = request.bytes.readableBytes
            part.items = []
            while itemCount < CopyRequest.itemTarget, byteCount < CopyRequest.byteTarget, let item = rest.popFirst() {
                part.items.append(item)
                (itemCount, byteCount) = (itemCount + 1, item.reduce(byteCount) { $0 + $1.readableBytes })
            }
            part.encode(into: &request.bytes)
            (part.continues, itemCount) = (true, itemCount + 1)
            if itemCount >= CopyRequest.itemTarget || request.bytes.readableBytes >= CopyRequest.byteTarget {
                try await send()
            }
        } while !rest.isEmpty
    }

    private func send() async throws {
        request.number += 1
        do {
            try await database.send(request)
        } catch let failure as CommandFailure where failure.status == .usage {
            let lines: String =
                firstLine == file.lineCount ? "line \(firstLine)" : "lines \(firstLine) to \(file.lineCount)"
            throw failure.adding("See \(lines) of \(file.name).")
        }
        (request.bytes, itemCount) = (ByteBuffer(), 0)
        progress.show("\(file.lineCount) lines read", part: file.readPart)
    }
}
