import CommandSupport
import StateMachines

/// Puts the items of files in DynamoDB's JSON into a table.
package final class TableImport {
    private let table: RemoteTable
    private let definition: TableDefinition
    private let indexKeys: GlobalIndexKeys
    private let console: Console
    /// Whether there is only one file, so that `--skip` can continue the import.
    private let isOfOneFile: Bool
    private var progress: BulkProgress
    private var rejectingIndexes: Set<String> = []
    /// Sentences about the files that lack items.
    private var gaps: [String] = []
    package private(set) var report: TableImportReport = TableImportReport()

    package init(into table: RemoteTable, isOfOneFile: Bool, on console: Console) async throws {
        self.table = table
        self.isOfOneFile = isOfOneFile
        self.console = console
        definition = try await table.existingDefinition()
        indexKeys = GlobalIndexKeys(of: definition.table)
        progress = BulkProgress(on: console)
        if definition.hasStream {
            console.remark("the stream of \(table.name) gets a record of each item that changes\n")
        }
    }

    /// Why the table lacks items although all files were read; `nil` if it does not.
    package var shortfall: String? {
        var sentences = gaps
        if report.omitted > 0 {
            sentences.append(
                "The table has rejected \(Quantity.items(report.omitted)) with an index key that has another type, is "
                    + "empty or is too long. Delete \(Self.name(of: rejectingIndexes)), import again, and create "
                    + "global indexes afterwards: such items then stay in the table, and out of the index.")
        }
        return sentences.isEmpty ? nil : "the import is incomplete. " + sentences.joined(separator: " ")
    }

    /// Writes the items of a file. `expected` is their number by a manifest.
    package func write(_ file: LineFile, expecting expected: Int?, skipping skipped: Int) async throws {
        defer { progress.clear() }
        console.ifInterrupted(say: "You can repeat the import.")
        let otherFormat = ItemFormat.flaw(ofFileBeginningWith: Array(try file.peek()))
        while file.lineCount < skipped, try file.nextLine() != nil {}
        // An empty table has an empty file, but an empty pipe is more likely from a command that has failed.
        guard file.readByteCount > 0 || file.size != nil else { throw CommandFailure(.no, "\(file.name) is empty.") }
        if file.size == 0, expected == nil {
            console.remark("toystore: \(file.name) is empty, as after a scan that has failed, or for an empty table.\n")
        }
        guard skipped <= file.lineCount else {
            let lines = Wording.count(file.lineCount, "line")
            throw CommandFailure(.usage, "nothing was imported: \(file.name) has only \(lines). Check --skip.")
        }
        let count = try await writeRest(of: file, after: file.lineCount, orName: otherFormat)
        if let expected, count != expected {
            gaps.append("\(file.name) has \(Quantity.items(count)), but its manifest says \(expected). Copy it again.")
        }
    }

    /// Returns the number of items that it has read. If there is not even one, the reason may be `otherFormat`.
    private func writeRest(of file: LineFile, after skipped: Int, orName otherFormat: LineFlaw?) async throws -> Int {
        var reader = ItemReader(JSONStream(file.nextBytes))
        var writer = ItemWriter(into: table, definition, replaced: report.replaced)
        var count = 0
        // A run that skips an omitted item would pass for complete.
        var canSkip: Bool { isOfOneFile && reader.isLineByLine && report.omitted == 0 }
        var advice: String {
            let lines = canSkip ? max(skipped, writer.written) : 0
            return lines > 0 ? "Repeat the import, or continue it with --skip \(lines)." : "You can repeat the import."
        }
        do {
            do {
                while let item = try reader.next() {
                    count += 1
                    guard admit(item, inLine: skipped + reader.line, of: file) else { continue }
                    try await writer.add(item, number: skipped + reader.line)
                    report.imported += 1
                    guard writer.waitingCount == 1 else { continue }
                    console.ifInterrupted(say: advice)
                    let done = canSkip ? "\(max(skipped, writer.written)) lines" : Quantity.items(report.imported - 1)
                    progress.show("\(done) imported", part: isOfOneFile ? file.readPart : nil)
                }
            } catch let flaw as LineFlaw {
                try await writer.flush()
                throw flaw
            }
            try await writer.flush()
        } catch let flaw as LineFlaw {
            if count == 0, let otherFormat { throw file.failure(otherFormat) }
            let cause = "line \(skipped + reader.line) of \(file.name) \(flaw.predicate)"
            throw flaw.isOfFormat
                ? CommandFailure(.usage, cause) : Self.failure(cause, inLine: skipped + reader.line, canSkip: canSkip)
        } catch let rejection as ItemWriter.Rejection {
            let reason = ItemFormat.untypedAttribute(of: rejection.item).map {
                "the value of \(Key(bytes: ByteBuffer(string: $0)).quoted) lacks its type, as in \(ItemFormat.example)"
            }
            let item = name(of: rejection.item, inLine: rejection.number, of: file)
            throw Self.failure(
                "\(item) is invalid: \(reason ?? rejection.description).", inLine: rejection.number, canSkip: canSkip)
        } catch let failure as CommandFailure where failure.status == .no {
            // Damage shows only at the end of a member of gzip, so the earlier lines must not be skipped.
            throw failure.adding("Some of its items may have been imported.")
        } catch {
            throw CommandFailure(error, to: "write the table \(table.name)").adding(advice)
        }
        report.replaced = writer.replaced
        report.defects = reader.defects ?? report.defects
        if !reader.unknownFields.isEmpty {
            report.ignoredFields = reader.unknownFields.merging(report.ignoredFields ?? [:], uniquingKeysWith: +)
        }
        if let shortfall = reader.shortfall { gaps.append("What was read from \(file.name) \(shortfall)") }
        return count
    }

    /// Returns whether an item fits the global indexes, and reports it if not.
    private func admit(_ item: JSONSlice, inLine line: Int, of file: LineFile) -> Bool {
        let indexes = indexKeys.indexes(rejecting: item)
        guard !indexes.isEmpty else { return true }
        rejectingIndexes.formUnion(indexes)
        report.add(.init(file: file.path, line: line, key: key(of: item).description, indexes: indexes.sorted()))
        progress.clear()
        console.remark("toystore: \(name(of: item, inLine: line, of: file)) does not fit \(Self.name(of: indexes)).\n")
        return false
    }

    /// Returns the key of an item, without the white space of an indented file.
    private func key(of item: JSONSlice) -> JSONSlice {
        JSONSlice(
            members: item.picking(definition.keyNames).map { name, value in
                (name, ItemFormat.parts(of: value).map { JSONSlice(members: [($0.name, $0.value)]) })
            })
    }

    private func name(of item: JSONSlice, inLine line: Int, of file: LineFile) -> String {
        let key = Key(bytes: ByteBuffer(bytes: key(of: item).bytes.prefix(4096)))
        return "the item in line \(line) of \(file.name)" + (key.text == "{}" ? "" : " with the key \(key.quoted)")
    }

    private static func name(of indexes: Set<String>) -> String {
        "the \(indexes.count == 1 ? "index" : "indexes") \(indexes.sorted().joined(separator: ", "))"
    }

    /// If the first line is wrong, the others probably are too, so it does not advise to skip that one.
    private static func failure(_ cause: String, inLine line: Int, canSkip: Bool) -> CommandFailure {
        canSkip && line > 1
            ? ExportReader.failure(ofLine: line, cause)
            : CommandFailure(.usage, "\(cause) The import has stopped there: correct the file first.")
    }
}
