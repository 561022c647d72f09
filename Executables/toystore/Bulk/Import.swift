import ArgumentParser
import ClusterClient
import CommandSupport
import Coordinator
import DataExports
import Glibc
import RedisImports
import StateMachines

/// Writes the keys of an export.
struct Import: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Write the keys of an export, or of Redis, into the cluster.",
        usage: "toystore import [--prefix <prefix>] [--replace] [--skip <lines>] [<options>] <file>",
        discussion: """
            The file is UTF-8, also with gzip, and has one JSON object on each line, with the values in Base64:
              {"key":"cart","values":[{"value":"bWlsaw==","contentType":"text/plain"}]}
            toystore get KEY --json | jq -c prints such a line too. The lines of one key take effect in their order.

            Values that a key has already are not written again, so you can repeat an import that was interrupted; \
            --skip saves the time to compare them. Other values of a key stay as siblings, unless you give --replace. \
            Values keep their time of expiry, and are left out if that has passed by the cluster's clock. Exits with 1 \
            if the export is incomplete, after its keys were written.

            --atomic-db takes a file of toystore export --atomic-db, and imports all of it in one step, or nothing. \
            The database must be empty, unless you give --replace, which then discards ALL of its keys.

            --table takes the folder of DynamoDB's export to S3, files with one {"Item":…} on each line, or the output \
            of aws dynamodb scan. The table must exist. Each item replaces the one with its key, and the other items \
            stay. Exits with 1 if the input is incomplete, or if items do not fit a global index.

            From Redis or Valkey, give an RDB file, or redis://[USER[:PASSWORD]@]HOST[:PORT][/DATABASE], or rediss://… \
            for TLS. The keys keep their types, expiry and database numbers. What the port cannot store is named, and \
            the exit status is then 1. With --atomic-port, each database must be empty, unless you give --replace, \
            which then discards ALL of its keys. With --follow, stop the application once the lag is small, and then \
            press Ctrl-C: the exit status 0 says that every change has arrived. --atomic-db puts one database of the \
            source into the atomic database with that number.
            """)

    @Argument(
        help: "A file of toystore export, an RDB file, the URL of a Redis, or - for the standard input.",
        completion: .file())
    var file: String
    @Argument(help: "With --table: further files.", completion: .file())
    var moreFiles: [String] = []
    @Option(help: "Only keys that begin with this.") var prefix = ""
    @Option(help: "How the prefix is written.") var keyEncoding = KeyEncoding.text
    @Flag(help: "Replace the other values of the imported keys.") var replace = false
    @Option(help: ArgumentHelp("Skip this many lines, as the progress counts them.", valueName: "lines"))
    var skip = 0
    @Option(
        name: .customLong("w"), help: ArgumentHelp("Replicas that must acknowledge, or local.", valueName: "replicas"),
        transform: Parse.level)
    var write: QuorumSize?
    @Option(
        help: ArgumentHelp("Fill this database of the atomic Redis port instead.", valueName: "number"),
        transform: AtomicDatabase.parse)
    var atomicDb: Int?
    @Option(
        help: ArgumentHelp("Put the items of the file into this table instead.", valueName: "name"),
        transform: TableName.parse)
    var table: String?

    @OptionGroup(title: "From Redis") var redis: RedisOptions
    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func validate() throws {
        guard moreFiles.isEmpty || table != nil else {
            throw ValidationError("only --table takes several files. Import these one after another.")
        }
        guard RedisServer.isURL(file) || !redis.needsServer else {
            throw ValidationError("--follow and the options --redis-… need the URL of a server, such as redis://HOST.")
        }
        guard !redis.atomicPort || write == nil && table == nil else {
            throw ValidationError("--atomic-port takes no --w or --table.")
        }
        guard table == nil || atomicDb == nil && prefix.isEmpty && !replace && write == nil else {
            throw ValidationError(
                "--table takes no --atomic-db, --prefix, --replace or --w. Each item replaces the one with its key.")
        }
        guard atomicDb == nil || prefix.isEmpty && skip == 0 && write == nil else {
            throw ValidationError("--atomic-db imports a whole database, so it takes no --prefix, --skip or --w.")
        }
    }

    func run(on console: Console) async throws(CommandFailure) {
        if RedisServer.isURL(file) {
            return try await fromRedis(on: console).run(
                server: RedisServer(url: file, options: redis, on: console))
        }
        try AppendOnlyFile.refuse(at: file)
        if let table { return try await importTable(table, on: console) }
        guard S3Export.all(at: file).isEmpty else {
            throw CommandFailure(.usage, "“\(file)” \(LineFlaw.items.predicate)")
        }
        try ExpectedPath.export.check(file)
        let lines: LineFile = try open(file)
        console.ifInterrupted(say: "You can repeat the import.")
        let isNamedRDB: Bool = try lines.peek().first != UInt8(ascii: "{") && file.hasSuffix(".rdb")
        if try RedisImport.takes(lines, redis) || isNamedRDB {
            return try await fromRedis(on: console).run(file: lines)
        }
        if let atomicDb { return try await importDatabase(atomicDb, from: lines, on: console) }
        var reader = ExportReader(
            file: lines, prefix: try keyEncoding.decode(prefix: prefix, on: console).bytes, skippedLines: skip)
        var report = ImportReport()
        defer { warn(of: reader.unknownFields, on: console) }
        try await cluster.withBulkClient(on: console) { (bulk) async throws(CommandFailure) in
            var run = ImportRun(bulk: bulk, replaces: replace, options: RequestOptions(write: write)) {
                (puts, purpose) async throws(CommandFailure) in
                try await cluster.withMembers(on: console, to: purpose) { try await $0.merge(puts, to: purpose) }
            }
            try await run.write(from: &reader, skipping: skip, on: console)
            report = run.report
        }
        // Even the export of no keys has a header, so this is probably a pipe from an export that has failed.
        guard !reader.isEmpty else { throw CommandFailure(.no, "\(reader.file.name) is empty.") }
        guard skip <= reader.lineCount else {
            let lines = Wording.count(reader.lineCount, "line")
            throw CommandFailure(.usage, "nothing was imported: \(reader.file.name) has only \(lines). Check --skip.")
        }
        if !reader.unknownFields.isEmpty { report.ignoredFields = reader.unknownFields }
        try console.write(cluster.json ? report.json : report.text, effect: " The keys are imported.")
        if let defects = reader.defects { console.remark(defects.text) }
        guard reader.isComplete else {
            throw CommandFailure(
                .no, "\(reader.file.name) lacks some keys of its export. Complete it with toystore export --resume.")
        }
    }

    private func fromRedis(on console: Console) throws(CommandFailure) -> RedisImport {
        guard table == nil, prefix.isEmpty, skip == 0 else {
            throw CommandFailure(.usage, "an import from Redis takes no --table, --prefix or --skip.")
        }
        return RedisImport(redis, into: cluster, database: atomicDb, replacing: replace, write: write, on: console)
    }

    private func open(_ path: String) throws(CommandFailure) -> LineFile {
        let file = try LineFile(path, flags: O_RDONLY, gunzip: Gunzip())
        let flags = [("--replace", replace), ("--atomic-port", redis.atomicPort), ("--json", cluster.json)]
        let options: [(String, String?)] = [
            ("--table", table), ("--atomic-db", atomicDb?.description), ("--w", write.map { "\($0)" }),
            ("--prefix", prefix.isEmpty ? nil : prefix), ("--redis-db", redis.redisDb?.description),
            ("--key-encoding", keyEncoding == .text ? nil : keyEncoding.rawValue),
        ]
        file.pipedImport = PrintedCommand(["import", "-"] + flags.filter(\.1).map(\.0), options: options, at: cluster)
        return file
    }

    private func importDatabase(_ number: Int, from lines: LineFile, on console: Console) async throws(CommandFailure) {
        console.ifInterrupted(say: "The database has either all of its old keys, or all of the new ones.")
        let count: Int = try await cluster.withDatabase(number, on: console) {
            try await DatabaseImport(of: lines, into: $0, on: console).run(replacing: replace)
        }
        try console.write(
            cluster.json ? ["imported": count].json : "imported \(Quantity.keys(count))\n",
            effect: " The keys are imported.")
    }

    private func importTable(_ name: String, on console: Console) async throws(CommandFailure) {
        var files: [ItemFile] = []
        for path in [file] + moreFiles { files += try ItemFile.all(at: path, on: console) }
        let isOneFile = files == [ItemFile(path: file)]
        guard isOneFile || skip == 0 else { throw CommandFailure(.usage, "--skip needs a single file.") }
        let run: TableImport = try await cluster.withMembers(on: console, to: "import into the table \(name)") {
            let run = try await TableImport(into: RemoteTable(name, through: $0), isOfOneFile: isOneFile, on: console)
            for (done, next) in files.enumerated() {
                do {
                    try await run.write(open(next.path), expecting: next.itemCount, skipping: skip)
                } catch let failure as CommandFailure where files.count > 1 {
                    throw failure.adding("This is file \(done + 1) of \(files.count), and no later one was read.")
                }
            }
            return run
        }
        warn(of: run.report.ignoredFields ?? [:], on: console)
        try console.write(cluster.json ? run.report.json : run.report.text, effect: " The items are imported.")
        if let shortfall = run.shortfall { throw CommandFailure(.no, shortfall) }
    }

    private func warn(of fields: [String: Int], on console: Console) {
        for (name, count) in fields.sorted(by: { $0.key < $1.key }) {
            let quoted = Key(bytes: ByteBuffer(string: name)).quoted
            console.remark("toystore: ignored the unknown field \(quoted) in \(Wording.count(count, "line")).\n")
        }
    }
}
