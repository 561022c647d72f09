import ArgumentParser
import ClusterClient
import CommandSupport
import Coordinator
import FoundationEssentials
import KeyQueries
import RedisCommands
import StateMachines

/// Lists keys.
struct Keys: Verb {
    static let configuration = CommandConfiguration(
        abstract: "List the keys that have a value.", usage: "toystore keys [--prefix <prefix>] [--sorted] [<options>]",
        discussion: """
            Prints one key on each line, in the order of their hashes, or with --sorted in that of their bytes. \
            --from, --to, --reverse, --values and --latest imply --sorted. If a prefix has few keys, the members \
            read no others. If too few replicas of a partition answer, the command fails rather than leave out keys. \
            It lists neither the items of tables nor, without --atomic-db, the keys of the atomic Redis port.

            \(KeyLines.discussion)
            """)

    @Option(help: "Only keys that begin with this.") var prefix = ""
    @Option(help: ArgumentHelp("Stop after this many keys.", valueName: "count")) var limit: Int?
    @Option(help: "How the prefix and the range are written, and how keys are printed.")
    var keyEncoding = KeyEncoding.text

    @Flag(help: "List the keys in the order of their bytes.") var sorted: Bool = false
    @Option(help: ArgumentHelp("Only this key and higher ones.", valueName: "key")) var from: String?
    @Option(help: ArgumentHelp("Only keys below this one.", valueName: "key")) var to: String?
    @Flag(help: "Begin with the highest key. --from stays the lower end.") var reverse: Bool = false
    @Flag(help: "Print the values of each key after it.") var values: Bool = false
    @Flag(help: "Use only the last write of each key, as get --latest and Redis clients do.") var latest: Bool = false
    @Option(
        help: ArgumentHelp("List this database of the atomic Redis port instead.", valueName: "number"),
        transform: AtomicDatabase.parse)
    var atomicDb: Int?

    @OptionGroup(title: "Read") var read: ReadOptions
    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    private var isSorted: Bool { sorted || reverse || values || latest || from != nil || to != nil }

    func validate() throws {
        guard limit ?? 1 > 0 else { throw ValidationError("--limit must be at least 1.") }
        guard atomicDb == nil || !isSorted && read.read == nil && read.primaryRead == nil else {
            throw ValidationError(
                "--atomic-db lists only names, unsorted and without --r or --pr. For the values, use toystore export.")
        }
    }

    func run(on console: Console) async throws(CommandFailure) {
        var left = limit ?? .max
        let lines: KeyLines = KeyLines(
            encoding: keyEncoding, isJSON: cluster.json, isLatest: latest, isForTerminal: console.isTerminal)
        let request = ListRequest(
            prefix: try keyEncoding.decode(prefix: prefix, on: console).bytes, limit: min(left, ListRequest.keyLimit),
            options: read.options)
        let range: RangeRequest? = try range(of: request)
        // Returns whether more lines are wanted.
        func write(_ page: [String]) throws(CommandFailure) -> Bool {
            try console.write(page.prefix(left).joined())
            left -= min(left, page.count)
            return left > 0
        }
        if let atomicDb {
            return try await cluster.withDatabase(atomicDb, on: console) { database in
                try await database.read(.listKeys, prefix: request.prefix) { answer in
                    var (rest, page): (ByteBuffer, [String]) = (answer.bytes, [])
                    while rest.readableBytes > 0 {
                        page.append(lines.line(of: Key(bytes: try rest.decodePrefixed(limit: .max, "key")), nil))
                    }
                    return try write(page)
                }
            }
        }
        try await cluster.withBulkClient(on: console, acceptsLocalDefaults: true) {
            (bulk) async throws(CommandFailure) in
            if let range {
                try await bulk.forEachPage(from: range, on: console) { (page: RangePage) throws(CommandFailure) in
                    let entries: [RangePage.Entry] = page.entries.filter(lines.lists)
                    return try write(entries.map { lines.line(of: Key(bytes: $0.key), values ? $0.read : nil) })
                }
            } else {
                try await bulk.forEachPage(from: request, on: console) { (page: KeyPage) async throws(CommandFailure) in
                    try write(page.keys.map { lines.line(of: Key(bytes: $0), nil) })
                }
            }
        }
    }

    /// Returns the request in the order of the keys, or `nil` if no option asks for that order.
    private func range(of list: ListRequest) throws(CommandFailure) -> RangeRequest? {
        guard isSorted else { return nil }
        return RangeRequest(
            prefix: list.prefix, start: try from.map(keyEncoding.decode)?.bytes,
            end: try to.map(keyEncoding.decode)?.bytes, isReversed: reverse, includesValues: values || latest,
            limit: list.limit,
            options: list.options)
    }
}
