import ArgumentParser
import ClusterClient
import CommandSupport
import KeyQueries
import StateMachines

/// Prints changes as they happen.
struct Watch: Verb {
    static let configuration: CommandConfiguration = CommandConfiguration(
        abstract: "Print the changes of a key, or of all keys with a prefix, as they happen.",
        usage: "toystore watch [<options>] (<key> | --prefix <prefix> [--existing])",
        discussion: """
            Runs until it is interrupted, and continues at another member if its node fails. The latest state of each \
            changed key is printed at least once; states in between may be left out. A line is “value”, the key and \
            its values, or “absent” and a key that is deleted, has expired or has no value.

            With a key, the first line is its present state, unless there is a --cursor. With a prefix, the command \
            exits with 1 if it could miss changes, as after a pause that is longer than the nodes' --feed-history.

            \(KeyLines.discussion) Its “cursor” resumes after that line.
            """)

    @Argument(help: "The key, 1 to 4096 bytes.") var key: String?
    @Option(help: "Watch all keys that begin with this; '' for all keys.") var prefix: String?
    @Flag(help: "First print the keys that exist, and then their changes without a gap.") var existing: Bool = false
    @Option(help: "Resume after the line of --json that has this cursor.") var cursor: String?
    @Flag(help: "Print only the last write of each key, as get --latest and Redis clients read it.")
    var latest: Bool = false
    @Flag(help: "Print nothing when a value expires. This saves one listing of the prefix.")
    var ignoreExpiry: Bool = false
    @Option(help: "Stop after this many lines.") var count: Int?
    @Option(help: "How the key or the prefix is written, and how keys are printed.")
    var keyEncoding: KeyEncoding = .text

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func validate() throws {
        guard (key == nil) != (prefix == nil) else { throw ValidationError("Give either a key or --prefix.") }
        guard !existing || cursor == nil else { throw ValidationError("--existing and --cursor exclude each other.") }
        guard count ?? 1 > 0 else { throw ValidationError("--count must be at least 1.") }
        if let cursor, ChangeCursor(text: cursor) == nil {
            throw ValidationError("--cursor needs a complete cursor, as toystore watch --json prints it.")
        }
    }

    func run(on console: Console) async throws(CommandFailure) {
        let subject: Key =
            if let key { try keyEncoding.decode(key) } else {
                try keyEncoding.decode(prefix: prefix ?? "", on: console)
            }
        // Pages no longer than the count, so that each run gets beyond the cursor with which it began.
        var request: ChangesRequest = ChangesRequest(
            prefix: subject.bytes, cursor: cursor.flatMap(ChangeCursor.init(text:)),
            limit: min(count ?? .max, ListRequest.keyLimit))
        request.isExact = key != nil
        do {
            if request.isExact { try request.prefix.checkAsKey() }
        } catch {
            throw CommandFailure(.usage, "\(error).")
        }
        let lines: KeyLines = KeyLines(
            encoding: keyEncoding, isJSON: cluster.json, isLatest: latest, isForTerminal: console.isTerminal)
        try await cluster.withBulkClient(on: console) { (bulk) async throws(CommandFailure) in
            // A client that runs knows the other members.
            async let _ = bulk.client.run()
            var watch: WatchRun = WatchRun(
                request, lines: lines, count: count ?? .max, expiries: ignoreExpiry ? nil : ExpirySchedule(),
                with: bulk, on: console)
            try await watch.run(listsFirst: existing)
        }
    }
}
