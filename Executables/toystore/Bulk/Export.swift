import ArgumentParser
import ClusterClient
import CommandSupport
import Coordinator
import DataExports
import FoundationEssentials
import NodeControl
import Ring
import StateMachines

/// Writes keys and their values to a file.
struct Export: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Write keys and their values to a file, one JSON object on each line.",
        usage: "toystore export [--prefix <prefix>] [--resume] [<options>] <file>",
        discussion: """
            The file has the siblings of each key, with their content types and expiry. toystore import writes them \
            into any cluster, whatever its replicas, partitions and hash. An export is not a snapshot: it has each key \
            as it was at some time during the export. If a prefix has few keys, the members read no others.

            It leaves out the tables and the atomic databases. Without --prefix, it names them and exits with 1. \
            toystore backup copies everything. --table writes one {"Item":…} on each line, in DynamoDB's JSON, \
            without the table's definition. It fails unless the items are of one instant.

            Of a table or a database that has lost data, it writes what is left, names the gaps, and exits with 1. It \
            does the same if it cannot read a local quorum of each site.

            A file whose name ends with .gz is compressed. If it is unfinished, --resume begins it again.
            """)

    @Argument(help: "A file that does not exist yet, a pipe, or - for the standard output.", completion: .file())
    var file: String
    @Option(help: "Only the keys that begin with this. '' stands for all.") var prefix: String?
    @Option(help: "How the prefix is written.") var keyEncoding = KeyEncoding.text
    @Flag(help: "Continue the export in the file, if there is one. A finished one stays as it is.") var resume = false
    @Flag(help: "Leave out lost partitions and keys that are damaged at too many owners, name them, and exit with 1.")
    var skipLost: Bool = false
    @Flag(help: "With --table: finish even if the items are not of one instant. The last line then records that.")
    var partial: Bool = false
    @Option(
        help: ArgumentHelp(
            "Export this database of the atomic Redis port instead, as it is at one instant.", valueName: "number"),
        transform: AtomicDatabase.parse)
    var atomicDb: Int?
    @Option(
        help: ArgumentHelp("Export the items of this table instead.", valueName: "name"), transform: TableName.parse)
    var table: String?

    @OptionGroup(title: "Read") var read: ReadOptions
    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    private struct Report: Encodable {
        var exported = 0
        /// Whether the file had a finished export, so that the cluster's keys were not read. Absent if not.
        var wasComplete: Bool?
        /// Whether the file was continued although it does not have the ID of its cluster. Absent if not.
        var clusterIsUnchecked: Bool?
        /// The members that have not listed their keys, which a quorum of others has done. Absent if there are none.
        var missingMembers: [String]?
        /// The sites whose local writes the export may lack. Absent if there are none.
        var lackedSites: [String]?
        /// What the cluster has beside its keys. Absent if there is nothing, or if only a part was to be exported.
        var omittedTables: [String]?
        var omittedAtomicDatabases: [Int]?
        /// Why these two may lack some. Absent if they do not.
        var omissionsAreUnknown: String?
        /// What the export lacks because it is lost. Absent if it is whole.
        var gaps: [String]?
        /// Whether the items of a table are of one instant, and if not, why.
        var oneInstant: Bool?
        var whyNotOneInstant: String?

        var tableText: String {
            "exported \(Quantity.items(exported))\n"
                + RemoteSnapshot.verdict(
                    on: "the items", isOneInstant: whyNotOneInstant == nil, because: whyNotOneInstant)
        }

        var text: String {
            let keys = Quantity.keys(exported)
            guard wasComplete == nil else { return "the export of \(keys) was complete already, nothing was read\n" }
            let doubt = "the file does not have the ID of its cluster, so only the name and the hash were compared\n"
            return "exported \(keys)\n" + (clusterIsUnchecked == nil ? "" : doubt)
        }
    }

    func validate() throws {
        guard file != "-" || !resume else { throw ValidationError("--resume needs a file.") }
        guard
            table == nil || atomicDb == nil && prefix == nil && !resume && read.read == nil && read.primaryRead == nil
        else {
            throw ValidationError("--table takes no --atomic-db, --prefix, --resume, --r or --pr.")
        }
        guard table != nil || !partial else { throw ValidationError("--partial needs --table. See also --skip-lost.") }
        guard atomicDb == nil || !resume && read.read == nil && read.primaryRead == nil else {
            throw ValidationError("--atomic-db reads one instant, so it takes no --resume, --r or --pr.")
        }
    }

    func run(on console: Console) async throws(CommandFailure) {
        let prefix = try keyEncoding.decode(prefix: self.prefix ?? "", on: console).bytes
        let kind = try ExportTarget.Kind(of: file, resuming: resume)
        var report = Report()
        if atomicDb != nil || table != nil, kind == .file, FileManager.default.fileExists(atPath: file) {
            throw CommandFailure(.usage, "“\(file)” exists. Remove it, or choose another name.")
        }
        if let suffix = file.lowercased().firstMatch(of: #/\.(rdb|aof|csv|ion|zip|zst|xz|bz2)(?:\.gz)?$/#)?.1 {
            console.remark(
                "toystore: in spite of its name, “\(file)” gets lines of JSON, and is not a .\(suffix) file.\n")
        }
        if let table {
            console.ifInterrupted(say: "The export is incomplete.")
            let found = try await cluster.withMembers(on: console, to: "export the table \(table)") { links in
                try await console.interruption.delaying { [file, partial] in
                    try await TableExport(name: table, links: links, isPartial: partial).write(
                        to: file, kind, on: console)
                }
            }
            report = Report(exported: found.count, oneInstant: found.lack == nil, whyNotOneInstant: found.lack)
            try show(report, gaps: found.gaps, after: kind, on: console)
            guard found.lack == nil || partial else {
                throw CommandFailure(
                    .no, "tables have lost data, so the export is not of one instant. See toystore repair --lost.")
            }
            return console.remark("toystore: the export leaves out the table's definition, which a backup has.\n")
        }
        if let atomicDb {
            let found: (count: Int, gaps: [String]) = try await cluster.withDatabase(atomicDb, on: console) {
                try await DatabaseExport(database: $0, prefix: prefix).write(to: file, kind, on: console)
            }
            return try show(Report(exported: found.count), gaps: found.gaps, after: kind, on: console)
        }
        var skipped: [String] = []
        try await cluster.withBulkClient(on: console) { (bulk) async throws(CommandFailure) in
            var export = KeyExport(bulk: bulk, prefix: prefix, options: read.options)
            if skipLost {
                export.skipsLostPartitions = true
                export.findDamagedKey = { [cluster] token in
                    let loss = try? await cluster.withMembers(on: console, to: "look for lost data") {
                        try await KeyLoss(through: $0)
                    }
                    return loss?.keys.first { $0.token == "\(token)" }?.title
                }
            }
            let found: KeyExport.Outcome = try await export.write(to: file, kind, resuming: resume, on: console)
            report.exported = found.count
            (skipped, report.lackedSites) = (found.gaps, found.lackedSites)
            if found.wasComplete { report.wasComplete = true }
            if found.isClusterUnchecked { report.clusterIsUnchecked = true }
            if !found.missingMembers.isEmpty { report.missingMembers = found.missingMembers }
        }
        guard self.prefix == nil else { return try show(report, gaps: skipped, after: kind, on: console) }
        console.ifInterrupted(say: "The export has all keys, but neither tables nor atomic databases.")
        let omissions = await ExportOmissions.find(in: cluster, on: console)
        if !omissions.tables.isEmpty { report.omittedTables = omissions.tables }
        if !omissions.databases.isEmpty { report.omittedAtomicDatabases = omissions.databases }
        report.omissionsAreUnknown = omissions.doubt
        defer { console.remark(omissions.text(at: cluster)) }
        try show(report, gaps: skipped, after: kind, on: console)
        guard !omissions.isShortfall else {
            throw CommandFailure(.no, "the export has only the plain keys. If you want only those, give --prefix ''.")
        }
    }

    private func show(_ report: Report, gaps: [String], after kind: ExportTarget.Kind, on console: Console)
        throws(CommandFailure)
    {
        var report = report
        if !gaps.isEmpty { report.gaps = gaps }
        try show(report, after: kind, on: console)
        let lack: [String] = report.lackedSites.map { [Wording.lack(of: $0, in: "the export")] } ?? []
        guard gaps.isEmpty else {
            throw CommandFailure(.no, "the export has only what is left:\n" + (gaps + lack).joined(separator: "\n"))
        }
        if let lack = lack.first {
            throw CommandFailure(.no, "\(lack). For a whole one, export again once toystore status --check passes.")
        }
    }

    private func show(_ report: Report, after kind: ExportTarget.Kind, on console: Console) throws(CommandFailure) {
        let text = cluster.json ? report.json : table == nil ? report.text : report.tableText
        if kind == .standardOutput {
            console.remark(text)
        } else {
            try console.write(text, effect: " The export is complete.")
        }
    }
}
