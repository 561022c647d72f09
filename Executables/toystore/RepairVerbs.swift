import ArgumentParser
import ClusterClient
import CommandSupport
import NodeControl
import ProcessOutput
import StateMachines

/// Shows and directs anti-entropy.
struct Repair: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Show how many keys differ between their owners.",
        usage: """
            toystore repair [--now | --pause | --resume] [--check] [<options>]
            toystore repair --lost [<options>]
            toystore repair --accept-loss [--gaps-only] [<options>]
            toystore repair --archive | --adopt-archive <place> [<options>]
            """,
        discussion:
            "The members compare and repair their copies all the time, so you need not schedule this. REPAIRED counts a key once for each of the member's comparisons that has repaired it, at either side."
    )

    @Flag(help: "Compare all copies now, and wait for the result.") var now = false
    @Flag(help: "Only count the keys that differ. A member that restarts repairs again.") var pause = false
    @Flag(help: "Repair again.") var resume = false
    @Flag(help: "Exit with 1 if keys differ or are damaged, or if that is not known.") var check = false
    @Flag(
        help:
            "Name the keys, partitions, tables and databases that are damaged or lost. Exit with 1 if there are any, or if a member does not report."
    )
    var lost: Bool = false
    @Flag(
        help:
            "Give these up, or go back to the state that a member keeps of them. Unless only plain keys are damaged, rebuild all indexes, and begin new streams."
    )
    var acceptLoss: Bool = false
    @Flag(help: "With --accept-loss: take nothing back. Tables give up their lost pages, and their earlier states.")
    var gapsOnly: Bool = false
    @Flag(help: "Copy all data into the archive again, so that later points need none of its damaged files.")
    var archive: Bool = false
    @Option(
        help: ArgumentHelp(
            "Go on archiving with what this place has, or lacks. Write it as the nodes' --archive does.",
            valueName: "place"))
    var adoptArchive: String?

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func run(on console: Console) async throws(CommandFailure) {
        guard acceptLoss || !gapsOnly else { throw CommandFailure(.usage, "--gaps-only needs --accept-loss.") }
        guard !archive, adoptArchive == nil else { return try await repairArchive(on: console) }
        guard !lost, !acceptLoss else { return try await handleLoss(on: console) }
        guard [now, pause, resume].count(where: { $0 }) <= 1 else {
            throw CommandFailure(.usage, "give only one of --now, --pause and --resume.")
        }
        let result = try await cluster.repair(now ? .compare : pause ? .pause : resume ? .resume : nil, on: console)
        let report = RepairReport(result.status)
        try cluster.json ? console.write(json: result.json) : console.write(report.text(for: console.screen))
        if check, let problem = report.problem { throw CommandFailure(.no, problem) }
        if let failure = result.failure { throw failure }
    }

    private func repairArchive(on console: Console) async throws(CommandFailure) {
        let choices: [Bool] = [now, pause, resume, check, lost, acceptLoss, archive, adoptArchive != nil]
        guard choices.count(where: { $0 }) == 1 else {
            throw CommandFailure(.usage, "give --archive or --adopt-archive by itself.")
        }
        try await ArchiveRepair(adopting: adoptArchive).run(in: cluster, on: console)
    }

    private func handleLoss(on console: Console) async throws(CommandFailure) {
        guard [now, pause, resume, check, lost, acceptLoss].count(where: { $0 }) == 1 else {
            throw CommandFailure(.usage, "give --lost or --accept-loss by itself.")
        }
        let mode: TableRecovery.Mode = lost ? .survey : gapsOnly ? .acceptGaps : .acceptAll
        let report: LossReport = try await cluster.withMembers(on: console, to: "look for lost data") {
            try await LossReport(mode, through: $0, on: console)
        }
        try console.write(cluster.json ? report.json : report.text)
        if let problem = report.problem { throw CommandFailure(.no, problem) }
    }
}

/// Compares all copies, and names the keys that differ.
struct Verify: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Compare all copies, and name the keys that differ.",
        usage: "toystore verify [<options>]",
        discussion: """
            Names up to 100 keys. Comparisons repair what they can. To only look, use toystore repair --pause first. They read only the \
            index: damage on a disk shows once a read or the scrub (--scrub-every) has met it. Exits with 1 if keys \
            differ, if records are known to be damaged, or if not all owners could be compared.
            """)

    private struct Output: Encodable {
        let repair: RepairStatus
        var keys: [KeyExplanation] = []
    }

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func run(on console: Console) async throws(CommandFailure) {
        let result = try await cluster.repair(.compare, on: console)
        var output = Output(repair: result.status)
        for token in result.status.divergentTokens.compactMap({ UInt64($0) }) {
            let json = try await cluster.withClient(on: console, to: "explain the key with the token \(token)") {
                (client) async throws(ClientFailure) in
                try await client.explain(token: token)
            }
            output.keys.append(try NodeJSON.decode(KeyExplanation.self, from: json))
        }
        let report = RepairReport(result.status)
        let keys = output.keys.map { ExplanationReport($0).line }.joined()
        try console.write(
            cluster.json ? output.json : report.text(for: console.screen) + (keys.isEmpty ? "" : "\n" + keys))
        if let problem = report.problem { throw CommandFailure(.no, problem) }
        if let failure = result.failure { throw failure }
    }
}

/// Shows what each member has of a key.
struct Explain: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Show which versions of a key each member has.",
        usage: "toystore explain [<options>] <key>\ntoystore explain [<options>] --atomic-db <number>",
        discussion: "Does not repair any copy. Exits with 3 if the copy of some owner cannot be read.")

    @Argument(help: "The key, 1 to 4096 bytes.") var key: String?
    @Option(help: ArgumentHelp("How the key is written.", valueName: "encoding")) var keyEncoding: KeyEncoding = .text
    @Option(
        help: ArgumentHelp(
            "Instead, locate this database of the atomic Redis port, and read all of it.", valueName: "number"),
        transform: AtomicDatabase.parse)
    var atomicDb: Int?

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func validate() throws {
        guard (key == nil) != (atomicDb == nil) else { throw ValidationError("Give either a key or --atomic-db.") }
    }

    func run(on console: Console) async throws(CommandFailure) {
        guard let atomicDb else { return try await explain(keyEncoding.decode(key ?? ""), on: console) }
        let report: DatabaseExplanation = try await cluster.withMembers(
            on: console, to: "explain atomic database \(atomicDb)"
        ) {
            try await DatabaseExplanation(of: atomicDb, through: $0)
        }
        try console.write(cluster.json ? report.json : report.text)
        if let problem = report.problem { throw CommandFailure(.cannotServe, problem) }
    }

    private func explain(_ key: Key, on console: Console) async throws(CommandFailure) {
        let json = try await cluster.withClient(on: console, to: "explain \(key.quoted)") {
            (client) async throws(ClientFailure) in
            try await client.explain(key.bytes)
        }
        let report = ExplanationReport(try NodeJSON.decode(KeyExplanation.self, from: json))
        try cluster.json ? console.write(json: json) : console.write(report.text(for: console.screen))
        guard report.isComplete else {
            throw CommandFailure(.cannotServe, "not all copies could be read, so there may be other versions.")
        }
    }
}

extension ConnectionOptions {
    /// Carries out an action, and waits for the comparisons if it is to compare. Returns the last status, and a failure
    /// if that does not show the action at every member.
    fileprivate func repair(
        _ action: RepairRequest.Action?, on console: Console
    ) async throws(CommandFailure) -> (json: ByteBuffer, status: RepairStatus, failure: CommandFailure?) {
        let began = ContinuousClock.now
        let (json, status) = try await carryOut(action, on: console) {
            action == .compare ? RepairReport($0).progress : nil
        }
        let elapsed = began.duration(to: .now) / .seconds(1)
        let missed =
            status.members.filter {
                action == .compare ? $0.asOfSeconds ?? .infinity > elapsed : $0.paused != (action == .pause)
            }.map(\.name) + status.unreported
        guard let action, !missed.isEmpty else { return (json, status, nil) }
        let names = missed.joined(separator: ", ")
        let what = action == .compare ? "compare with all other owners" : "be told to \(action)"
        return (
            json, status,
            CommandFailure(.cannotServe, "\(names) could not \(what). See toystore status, and try again.")
        )
    }

    /// Carries out an action, and shows its progress until `progress` returns `nil`. Returns the last status.
    func carryOut(
        _ action: RepairRequest.Action?, on console: Console, progress: (RepairStatus) -> String?
    ) async throws(CommandFailure) -> (ByteBuffer, RepairStatus) {
        var (json, status) = try await ask(action, on: console)
        var display = ProgressDisplay(on: console)
        var countdown = Countdown()
        while let work = progress(status) {
            let left = action == .compare ? status.members.reduce(0) { $0 &+ $1.pendingComparisons } : status.tombstones
            // Rounds that end after a pause do not remove all tombstones.
            let estimate = action == .pauseReaping ? nil : countdown.progress(left: left, at: .now)
            let line = estimate.map { "\($0); \(work)" } ?? work
            display.show(line, line: line, at: .now)
            // Members do not announce that they have finished, so they are polled. A cancelled task would not sleep.
            guard (try? await Task.sleep(for: .milliseconds(250))) != nil else {
                throw CommandFailure(.cannotServe, "the wait was cancelled. The members continue their work.")
            }
            (json, status) = try await ask(nil, on: console)
        }
        display.clear()
        return (json, status)
    }

    private func ask(
        _ action: RepairRequest.Action?, on console: Console
    ) async throws(CommandFailure) -> (ByteBuffer, RepairStatus) {
        let json = try await withClient(on: console, to: "get the status of repairs") {
            (client) async throws(ClientFailure) in
            try await client.repair(ByteBuffer(string: RepairRequest(action: action).json))
        }
        return (json, try NodeJSON.decode(RepairStatus.self, from: json))
    }
}
