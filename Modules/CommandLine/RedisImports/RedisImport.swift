import CommandSupport
import Coordinator
import DataExports
import RDBFormat

/// Imports the keys of Redis or Valkey, from a file or from a server.
package struct RedisImport {
    private static let advice: String =
        "Repeat the import with --replace. If the source has deleted keys meanwhile, first run FLUSHDB in the "
        + "databases that it fills."

    private let options: RedisOptions
    private let cluster: ConnectionOptions
    /// The atomic database that gets the one database of the source.
    private let destination: Int?
    private let replaces: Bool
    private let write: QuorumSize?
    private let console: Console
    private let report: RedisImportReport

    package init(
        _ options: RedisOptions, into cluster: ConnectionOptions, database: Int?, replacing: Bool, write: QuorumSize?,
        on console: Console
    ) {
        (self.options, self.cluster, self.console) = (options, cluster, console)
        (destination, replaces, self.write) = (database, replacing, write)
        report = RedisImportReport(on: console)
    }

    /// Returns whether a file is from Redis, or the options say so.
    package static func takes(_ file: LineFile, _ options: RedisOptions) throws(CommandFailure) -> Bool {
        if try Snapshot.begins(file) || options.atomicPort || options.redisDb != nil { return true }
        return try AppendOnlyFile.begins(file)
    }

    package func run(file: LineFile) async throws(CommandFailure) {
        if try AppendOnlyFile.begins(file) { throw AppendOnlyFile.refusal(of: file.name) }
        try refuseExport(file)
        if try !Snapshot.begins(file), let flaw = LineFlaw(ofFileBeginningWith: Array(try file.peek())) {
            throw file.failure(flaw)
        }
        try await run(from: file.name) { links in
            try await load(
                Snapshot(of: file, on: console), only: options.database, into: target(through: links, following: nil)
            )
        }
    }

    package func run(server: RedisServer) async throws(CommandFailure) {
        try await run(from: server.name) { links in
            let facts: [Substring: Substring]? = try RedisLink(to: server, on: console).ifAllowed {
                try $0.info("server")
            }
            if facts?["redis_mode"] ?? facts?["server_mode"] == "cluster" {
                console.remark("toystore: \(server.name) is a node of a cluster, and has only the keys of its slots.\n")
            }
            let target: any RedisTarget = try target(through: links, following: options.follow ? server : nil)
            guard options.follow else {
                try await load(snapshot(of: server), only: server.database, into: target)
                return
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

    /// Throws for a file of JSON, and names the options that it needs.
    private func refuseExport(_ file: LineFile) throws(CommandFailure) {
        guard ExportLine.text(of: Array(try file.peek())).first == UInt8(ascii: "{") else { return }
        let needed: String =
            switch try? DatabaseExportLine(file.nextLine() ?? []) {
            case .header(let header): ", and with --atomic-db \(destination ?? header.database)"
            case .part: ", and name its database with --atomic-db N"
            case .end, nil: ""
            }
        let surplus = options.atomicPort ? "--atomic-port" : "--redis-db"
        throw CommandFailure(
            .usage, "\(file.name) is JSON, and not an RDB file. Import it without \(surplus)\(needed).")
    }

    private func run(from source: String, _ body: (MemberLinks) async throws -> Void) async throws(CommandFailure) {
        console.ifInterrupted(say: Self.advice)
        try await cluster.withMembers(on: console, to: "import from \(source)") { links in
            defer { report.restartProgress() }
            do {
                try await body(links)
            } catch {
                let failure: CommandFailure = Self.failure(error, of: source)
                throw report.summary.imported + (report.summary.followed ?? 0) > 0
                    ? failure.adding("The import is incomplete. \(Self.advice)") : failure
            }
        }
        try console.write(cluster.json ? report.summary.json : report.text, effect: " The keys are imported.")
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
        case let flaw as RDBFailure where flaw.kind == .unfinished:
            CommandFailure(
                .no, "\(source) has only some keys of a slot: \(flaw.reason). Take a snapshot after its end.")
        case let flaw as RDBFailure:
            CommandFailure(.no, "the data of \(source) is \(flaw.kind): \(flaw). Save or copy it again.")
        case let loss as RedisLink.Lost:
            CommandFailure(
                .cannotServe, "cannot read from \(source): \(loss.reason). \(loss.advice)")
        case let refusal as RedisLink.Refusal:
            CommandFailure(.cannotServe, "\(source) has refused a command: \(refusal.text).")
        default:
            CommandFailure(error, to: "import from \(source)")
        }
    }

    private func target(through links: MemberLinks, following server: RedisServer?) throws -> any RedisTarget {
        if options.atomicPort || destination != nil {
            return AtomicTarget(
                links: links, destination: destination, replaces: replaces, follows: server != nil, report: report
            )
        }
        return SharedTarget(
            bulk: links.bulk, replaces: replaces, options: RequestOptions(write: write),
            fetcher: try server.map { try KeyFetcher(of: $0, on: console) }, report: report)
    }

    /// Hosted servers often refuse replicas, and a server that cannot save closes their connections. A scan can also
    /// leave out a value that a snapshot cannot skip.
    private func snapshot(of server: RedisServer) throws -> Snapshot {
        let reason: String
        do {
            return try Replica(of: server, on: console).receiveSnapshot()
        } catch let refusal as RedisLink.Refusal {
            reason = refusal.text
        } catch let loss as RedisLink.Lost {
            reason = loss.reason
        } catch let failure as RDBFailure where failure.kind == .unknown {
            reason = failure.reason
        }
        console.remark("toystore: reading key by key, because \(server.name) sends no usable snapshot (\(reason)).\n")
        return try KeyFetcher(of: server, on: console).scan(report: report)
    }

    private func follow(_ server: RedisServer, into target: any RedisTarget) async throws {
        let replica: Replica = try Replica(of: server, on: console)
        let snapshot: Snapshot = try replica.receiveSnapshot()
        let choice = try await load(snapshot, only: server.database, into: target)
        try await Follower(
            of: replica, in: snapshot.streamDatabase, choice: choice, into: target, report: report
        )
        .run(on: console)
    }

    @discardableResult
    private func load(_ snapshot: Snapshot, only database: Int?, into target: any RedisTarget) async throws
        -> DatabaseChoice
    {
        report.restartProgress()
        let choice = try DatabaseChoice(among: snapshot.databases, only: database, isRenumbered: destination != nil)
        try await target.load(SnapshotKeys(of: snapshot, choice: choice, report: report))
        report.restartProgress()
        return choice
    }
}
