import ArgumentParser
import ClusterClient
import Coordinator
import FoundationEssentials
import Glibc
import StateMachines

/// Writes the keys of an export.
struct Import: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Write the keys of an export into the cluster.",
        usage: "toystore import [--prefix <prefix>] [--replace] [--skip <lines>] [<options>] <file>",
        discussion: """
            Values that a key has already are not written again, so you can repeat an import that was interrupted; \
            --skip saves the time to compare them. Other values of a key stay as siblings, unless you give --replace. \
            Values keep their time of expiry, and are left out if that has passed. Exits with 1 if the export is \
            incomplete, after its keys were written.
            """)

    @Argument(help: "A file of toystore export, or - for the standard input.", completion: .file())
    var file: String
    @Option(help: "Only keys that begin with this.") var prefix = ""
    @Option(help: "How the prefix is written.") var keyEncoding = KeyEncoding.text
    @Flag(help: "Replace the other values of the imported keys.") var replace = false
    @Option(help: ArgumentHelp("Skip the keys in this many lines, which the progress shows.", valueName: "lines"))
    var skip = 0
    @Option(
        name: .customLong("w"), help: ArgumentHelp("Replicas that must acknowledge.", valueName: "replicas"),
        transform: Parse.quorum)
    var write: QuorumSize?

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func run(on console: Console) async throws(CommandFailure) {
        try ExpectedPath.export.check(file)
        var reader = ExportReader(
            file: try LineFile(file, flags: O_RDONLY), prefix: try keyEncoding.decode(prefix).bytes, skippedLines: skip)
        var report = ImportReport()
        try await cluster.withBulkClient(on: console) { (bulk) async throws(CommandFailure) in
            try await importKeys(from: &reader, with: bulk, on: console, counting: &report)
        }
        // Even the export of no keys has a header, so this is probably a pipe from an export that has failed.
        guard reader.file.lineCount > 0 else { throw CommandFailure(.no, "\(reader.file.name) is empty.") }
        try console.write(cluster.json ? report.json : report.text, effect: " The keys are imported.")
        guard reader.isComplete else {
            throw CommandFailure(
                .no, "\(reader.file.name) lacks some keys of its export. Complete it with toystore export --resume.")
        }
    }

    private func importKeys(
        from reader: inout ExportReader, with bulk: BulkClient, on console: Console, counting report: inout ImportReport
    ) async throws(CommandFailure) {
        let (file, replace, options) = (reader.file, replace, RequestOptions(write: write))
        var progress: BulkProgress?
        defer { progress?.clear() }
        func part() -> Double? { file.size.map { Double(file.offset) / Double(max($0, 1)) } }
        var doneLines = max(skip, 0)
        do throws(CommandFailure) {
            while let keys = try reader.nextKeys() {
                let now = UInt64(max(Date().timeIntervalSince1970, 0) * 1000)
                try await bulk.forEach(keys) { (key) async throws(CommandFailure) -> ImportedKey.Outcome in
                    try await bulk.attempt(to: "write \(Key(bytes: key.key).quoted)") {
                        (client) async throws(ClientFailure) in
                        try await key.write(to: client, replacing: replace, options: options, at: now)
                    }
                } collect: { (outcome) throws(CommandFailure) in
                    report.count(outcome)
                }
                doneLines = file.lineCount
                // The estimate begins after the first keys, because skipped lines take hardly any time.
                progress = progress ?? BulkProgress(on: console, from: part() ?? 0)
                progress?.show("\(doneLines) lines imported", part: part())
            }
        } catch {
            throw doneLines == 0 ? error : error.adding("Continue the import with --skip \(doneLines).")
        }
    }
}

/// The numbers of keys by what an import did with them.
private struct ImportReport: Encodable {
    var imported = 0
    /// Those of the imported keys that had other values.
    var withSiblings = 0
    var unchanged = 0
    var expired = 0

    mutating func count(_ outcome: ImportedKey.Outcome) {
        switch outcome {
        case .written(let hasOtherValues):
            imported += 1
            withSiblings += hasOtherValues ? 1 : 0
        case .unchanged: unchanged += 1
        case .expired: expired += 1
        }
    }

    var text: String {
        let notes = [
            (withSiblings, "of them beside other values, as siblings"), (unchanged, "already there"),
            (expired, "expired"),
        ]
        let details = notes.filter { $0.0 > 0 }.map { "; \(Quantity.count(UInt64($0.0))) \($0.1)" }
        return "imported \(Quantity.keys(imported))\(details.joined())\n"
    }
}
