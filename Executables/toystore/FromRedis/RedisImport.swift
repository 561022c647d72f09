import Coordinator
import RDBFormat

/// Imports the keys of Redis or Valkey, from a file or from a server.
struct RedisImport {
    private static let advice: String =
        "Repeat the import with --replace. If the source has deleted keys meanwhile, first run FLUSHDB in the cluster."

    private let verb: Import
    private let console: Console
    private let report: RedisImportReport

    init(_ verb: Import, on console: Console) throws(CommandFailure) {
        guard verb.atomicDb == nil, verb.table == nil, verb.prefix.isEmpty, verb.skip == 0 else {
            throw CommandFailure(
                .usage,
                "an import from Redis takes no --atomic-db, --table, --prefix or --skip. --atomic-port chooses that port."
            )
        }
        (self.verb, self.console, report) = (verb, console, RedisImportReport(on: console))
    }

    func run(file: LineFile) async throws(CommandFailure) {
        if try !Snapshot.begins(file), let flaw = LineFlaw(ofFileBeginningWith: Array(try file.peek())) {
            throw file.failure(flaw)
        }
        try await run(from: file.name) { links in
            try await load(Snapshot(of: file, on: console), only: nil, into: target(through: links, following: nil))
        }
    }

    func run(server: RedisServer) async throws(CommandFailure) {
        try await run(from: server.name) { links in
            let facts: [Substring: Substring]? = try RedisLink(to: server, on: console).ifAllowed {
                try $0.info("server")
            }
            if facts?["redis_mode"] ?? facts?["server_mode"] == "cluster" {
                console.remark("toystore: \(server.name) is a node of a cluster, and has only the keys of its slots.\n")
            }
            let target: any RedisTarget = try target(through: links, following: verb.redis.follow ? server : nil)
            guard verb.redis.follow else {
                return try await load(snapshot(of: server), only: server.database, into: target)
            }
            do {
                try await follow(server, into: target)
            } catch {
                try? await target.finish()
                throw error
            }
            try await target.finish()
        }
    }

    private func run(from source: String, _ body: (MemberLinks) async throws -> Void) async throws(CommandFailure) {
        console.ifInterrupted(say: Self.advice)
        try await verb.cluster.withMembers(on: console, to: "import from \(source)") { links in
            defer { report.restartProgress() }
            do {
                try await body(links)
            } catch {
                let failure: CommandFailure = Self.failure(error, of: source)
                throw report.summary.imported + (report.summary.followed ?? 0) > 0
                    ? failure.adding("The import is incomplete. \(Self.advice)") : failure
            }
        }
        try console.write(verb.cluster.json ? report.summary.json : report.text, effect: " The keys are imported.")
        guard report.summary.omitted == 0 else {
            let rest: String =
                report.lacksCommands ? "Without those commands, keys may have wrong values." : "The rest is imported."
            throw CommandFailure(.no, "the cluster lacks what was left out of \(source). \(rest)")
        }
    }

    private static func failure(_ error: any Error, of source: String) -> CommandFailure {
        switch error {
        case let flaw as RDBFailure where flaw.kind == .unknown:
            CommandFailure(
                .no,
                "the data of \(source) is damaged, or has a newer format: \(flaw). An import from the running server, "
                    + "without --follow, leaves out only the keys of newer types.")
        case let flaw as RDBFailure:
            CommandFailure(.no, "the data of \(source) is \(flaw.kind): \(flaw). Save or copy it again.")
        case let loss as RedisLink.Lost:
            CommandFailure(
                .cannotServe, "cannot read from \(source): \(loss.reason). Check its address, its log, and its TLS.")
        case let refusal as RedisLink.Refusal:
            CommandFailure(.cannotServe, "\(source) has refused a command: \(refusal.text).")
        default:
            CommandFailure(error, to: "import from \(source)")
        }
    }

    private func target(through links: MemberLinks, following server: RedisServer?) throws -> any RedisTarget {
        if verb.redis.atomicPort {
            return AtomicTarget(links: links, replaces: verb.replace, follows: server != nil, report: report)
        }
        return SharedTarget(
            bulk: BulkClient(client: links.contact), replaces: verb.replace, options: RequestOptions(write: verb.write),
            fetcher: try server.map { try KeyFetcher(of: $0, on: console) }, report: report)
    }

    /// Hosted servers often refuse replicas. A scan can also leave out a value that a snapshot cannot skip.
    private func snapshot(of server: RedisServer) throws -> Snapshot {
        let reason: String
        do {
            return try Replica(of: server, on: console).receiveSnapshot()
        } catch let refusal as RedisLink.Refusal {
            reason = refusal.text
        } catch let failure as RDBFailure where failure.kind == .unknown {
            reason = failure.reason
        }
        console.remark("toystore: reading key by key, because \(server.name) sends no usable snapshot (\(reason)).\n")
        return try KeyFetcher(of: server, on: console).scan(report: report)
    }

    private func follow(_ server: RedisServer, into target: any RedisTarget) async throws {
        let replica: Replica = try Replica(of: server, on: console)
        let snapshot: Snapshot = try replica.receiveSnapshot()
        try await load(snapshot, only: server.database, into: target)
        try await Follower(
            of: replica, in: snapshot.streamDatabase, only: server.database, into: target, report: report
        )
        .run(on: console)
    }

    private func load(_ snapshot: Snapshot, only database: Int?, into target: any RedisTarget) async throws {
        report.restartProgress()
        let databases: [Int] = (database.map { [$0] } ?? snapshot.databases.sorted()).filter(
            AtomicDatabase.numbers.contains)
        try await target.load(SnapshotKeys(of: snapshot, only: database, report: report), of: databases)
        report.restartProgress()
    }
}
