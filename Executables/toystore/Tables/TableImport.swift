import StateMachines

/// Puts the items of a file in the format of DynamoDB's exports into a table.
final class TableImport {
    private static let unknownFieldLimit: Int = 16

    private let file: LineFile
    private let skipped: Int
    private var count: Int = 0
    /// The fields beside `Item`, with the number of their lines.
    private(set) var unknownFields: [String: Int] = [:]

    init(of file: LineFile, skipping lines: Int) {
        (self.file, skipped) = (file, lines)
    }

    /// Returns the number of items.
    func write(into table: RemoteTable, on console: Console) async throws -> Int {
        var writer: ItemWriter = ItemWriter(into: table, try await table.existingDefinition())
        var progress: BulkProgress = BulkProgress(on: console)
        defer { progress.clear() }
        func advice(after written: Int) -> String {
            let lines: Int = max(skipped, written)
            return lines > 0 ? "Repeat the import, or continue it with --skip \(lines)." : "You can repeat the import."
        }
        console.ifInterrupted(say: advice(after: 0))
        do {
            while let item = try await nextItem(for: table.name, orFlush: &writer) {
                let before: Int = writer.written
                try await writer.add(item, number: file.lineCount)
                count += 1
                guard writer.written > before else { continue }
                console.ifInterrupted(say: advice(after: writer.written))
                let part: Double? = file.size.map { Double(file.readByteCount) / Double(max($0, 1)) }
                progress.show("\(writer.written) lines imported", part: part)
            }
            try await writer.flush()
        } catch let rejection as ItemWriter.Rejection {
            throw CommandFailure(
                .usage, "the item in line \(rejection.number) of \(file.name) is invalid: \(rejection)."
            )
            .adding(advice(after: writer.written))
        } catch let failure as CommandFailure where failure.status == .no {
            // Damage shows only at the end of a member of gzip, so the earlier lines must not be skipped.
            throw failure.adding("Some of its items may have been imported.")
        } catch {
            throw CommandFailure(error, to: "write the table \(table.name)").adding(advice(after: writer.written))
        }
        // An empty table has an empty file, but an empty pipe is more likely from a command that has failed.
        guard file.readByteCount > 0 || file.size != nil else { throw CommandFailure(.no, "\(file.name) is empty.") }
        guard skipped <= file.lineCount else {
            let lines: String = Wording.count(file.lineCount, "line")
            throw CommandFailure(.usage, "nothing was imported: \(file.name) has only \(lines). Check --skip.")
        }
        return count
    }

    /// Returns the next item. Before it rejects a line, it writes the earlier ones.
    private func nextItem(for table: String, orFlush writer: inout ItemWriter) async throws -> JSONSlice? {
        while let line = try file.nextLine() {
            if file.lineCount <= skipped || ExportLine.isBlank(line) { continue }
            do throws(LineFlaw) {
                return try item(in: line)
            } catch {
                try await writer.flush()
                guard count == 0, let flaw = LineFlaw(ofFileBeginningWith: line) else {
                    throw CommandFailure(.usage, "line \(file.lineCount) of \(file.name) \(error.predicate)")
                }
                throw CommandFailure(.usage, "\(file.name) \(flaw.predicate) --table \(table).")
            }
        }
        return nil
    }

    private func item(in line: [UInt8]) throws(LineFlaw) -> JSONSlice {
        guard line.count <= ItemWriter.itemByteLimit else { throw LineFlaw("is too long for an item of 400 KB.") }
        guard let members = JSONSlice(bytes: ExportLine.text(of: line)).members else {
            throw LineFlaw("is not one complete JSON object.")
        }
        let items: [JSONSlice] = members.filter { $0.name == "Item" }.map(\.value)
        guard items.count == 1 else {
            throw LineFlaw(
                members.contains { $0.name == "Items" }
                    ? "is the result of a scan. Convert it with jq -c '{Item: .Items[]}'."
                    : #"must have one "Item", as in {"Item":{"id":{"S":"a"}}}."#)
        }
        for (name, _) in members where name != "Item" {
            let shown: String = String(name.unicodeScalars.prefix(64))
            guard unknownFields[shown] != nil || unknownFields.count < Self.unknownFieldLimit else { continue }
            unknownFields[shown, default: 0] += 1
        }
        // A copy, because a slice would keep the whole line in memory.
        return JSONSlice(bytes: Array(items[0].bytes)[...])
    }
}
