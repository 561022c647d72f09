import ArgumentParser
import Backup
import ClusterClient
import Glibc
import NodeCore
import StateMachines

/// Brings the data of a backup into a cluster.
struct Restore: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Bring a backup into a cluster of any size.",
        usage: "toystore restore <directory> [--as-writes <prefix>] [<options>]",
        discussion: """
            Each key goes to its owners with its versions, so you can repeat a restore. Newer writes and deletes win if \
            they descend from the backup: in its own cluster, or in one that it was restored into.

            A new cluster gets everything. Another one that has keys of its own, or has reaped tombstones, needs \
            --revive or --no-revive. In the cluster of the backup, a value that the members do not know was probably \
            deleted if they have reaped tombstones since. It then goes to the quarantine of the node that --node \
            names: see toystore quarantine.

            Exits with 1 if a key is too large for its owners, if damage has left something unread, or if another \
            cluster is left without a table or a database of the backup.

            To undo deletes, use --as-writes. It writes the backup's values again for the keys that have none now.

            Tables and the databases of the atomic Redis port are not merged. Another cluster gets those that it has \
            not used. Otherwise, name them with --table or --atomic-db. Each appears in one step, once it is whole.
            """)

    @Argument(help: "The directory of the backup, on this machine.", completion: .directory) var directory: String
    @Option(
        help: ArgumentHelp(
            "Only bring back the absent keys that begin with this, as new writes. '' stands for all.",
            valueName: "prefix"))
    var asWrites: String?
    @Option(help: "How the prefix is written.") var keyEncoding = KeyEncoding.text
    @Flag(
        inversion: .prefixedNo,
        help:
            "Serve the values that another cluster in use does not know, or quarantine those that any cluster does not know."
    )
    var revive: Bool?
    @Flag(help: "Restore a damaged backup from the members whose files are intact, or else from the intact records.")
    var acceptDamage = false
    @Flag(help: "Do not bring the tokens and revocations of the backup into the cluster.") var noTokens: Bool = false
    @Option(
        help: ArgumentHelp("Bytes of data per second, such as 20MiB. (default: unlimited)", valueName: "size"),
        transform: ByteRate.parse)
    var rate: ByteRate?
    @OptionGroup var selection: PartSelection

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func run(on console: Console) async throws(CommandFailure) {
        guard !directory.isEmpty else { throw CommandFailure(.usage, "the name of the directory is empty.") }
        try ExpectedPath.backup.check(directory)
        guard asWrites == nil || revive == nil else {
            throw CommandFailure(.usage, "give only one of --as-writes, --revive and --no-revive.")
        }
        try selection.check()
        guard selection.isEmpty else { return try await restoreSelection(on: console) }
        var prefix: ByteBuffer?
        if let asWrites { prefix = try keyEncoding.decode(prefix: asWrites, on: console).bytes }
        Self.raiseDescriptorLimit()
        var failures: [CommandFailure] = []
        let report = try await cluster.withMembers(on: console, to: "restore \(directory)") { links in
            let backup = try CheckedBackup(at: directory, on: console)
            try checkDamage(of: backup)
            if let prefix { return try await restoreAsWrites(backup, under: prefix, through: links, on: console) }
            return try await restoreCopies(backup, through: links, failures: &failures, on: console)
        }
        try console.write(cluster.json ? report.json : report.text, effect: " The restore is finished.")
        if let failure = CommandFailure(joining: failures + report.shortfalls) { throw failure }
    }

    private func restoreSelection(on console: Console) async throws(CommandFailure) {
        guard asWrites == nil, revive == nil else {
            throw CommandFailure(.usage, "--atomic-db and --table take no --as-writes, --revive or --no-revive.")
        }
        let reports: [PartReport] = try await cluster.withMembers(on: console, to: "restore \(directory)") { links in
            let backup: CheckedBackup = try CheckedBackup(at: directory, on: console)
            let parts: [BackupPart] = try selection.parts(in: backup.manifest)
            let rule: OverwriteRule = OverwriteRule(replaces: selection.replace)
            console.ifInterrupted(say: "Nothing is replaced before its copy is whole. Run the command again.")
            let manifest = backup.manifest
            for part in parts where part.isAmong(databases: manifest.omittedDatabases, tables: manifest.tables.omitted)
            {
                console.remark(part.incompleteness + "\n")
            }
            let restore = try await PartRestore(of: backup, through: links, by: rule, at: rate, on: console)
            let first: [PartReport] = try await restore.restore(parts)
            let blocked: [BackupPart] = first.filter(\.hasMetLoss).map(\.part)
            guard !blocked.isEmpty, let gaps = try await giveUpLoss(for: blocked, through: links, on: console) else {
                return first
            }
            let replacement = try await PartRestore(
                of: backup, through: links, by: OverwriteRule(replaces: true), at: rate, on: console)
            return try await Self.complete(first, after: gaps) { part, isUndone in
                try await (isUndone ? replacement : restore).restore([part])
            }
        }
        let restored: String = reports.filter { $0.shortfall == nil }.map { $0.sentence + "\n" }.joined()
        if !restored.isEmpty {
            let fields: [String: [PartReport]?] = ["atomicDatabases": reports.databases, "tables": reports.tables]
            try console.write(
                cluster.json ? fields.compactMapValues(\.self).json : restored, effect: " The restore is finished.")
        }
        let failures: [CommandFailure] = reports.compactMap {
            if case .leftAlone = $0.outcome { CommandFailure(.usage, $0.sentence + ".") } else { $0.shortfall }
        }
        if let failure = CommandFailure(joining: failures) { throw failure }
    }

    /// Restores the tables that lost data has blocked. If a shard has gone back, it has also lost what was restored
    /// just now, so those tables are restored again.
    static func complete(
        _ first: [PartReport], after gaps: [TableRecovery.Gap],
        restore: (BackupPart, _ isUndone: Bool) async throws -> [PartReport]
    ) async throws -> [PartReport] {
        let hasGoneBack: Bool = gaps.contains { $0.givenUp && $0.keptBy != nil }
        var reports: [PartReport] = []
        for report in first {
            if report.hasMetLoss {
                reports += try await restore(report.part, false)
            } else if hasGoneBack, report.part.isTable, case .restored = report.outcome {
                reports += try await restore(report.part, true)
            } else {
                reports.append(report)
            }
        }
        return reports
    }

    /// Gives up the lost data that keeps some tables from being restored. Returns `nil` if the options forbid that.
    private func giveUpLoss(for parts: [BackupPart], through links: MemberLinks, on console: Console) async throws
        -> [TableRecovery.Gap]?
    {
        let recovery = try TableRecovery(links, on: console)
        var replaced: [String] = []
        for case .table(let file, let name) in parts where selection.replace { replaced.append(name ?? file.table) }
        if !selection.acceptLoss {
            let found = try await recovery.run(.survey)
            guard found.allSatisfy({ $0.shard != nil && Set($0.tables).isSubset(of: replaced) }) else {
                console.remark(found.text + "That is not only data to be replaced. To give it up, add --accept-loss.\n")
                return nil
            }
        }
        console.ifInterrupted(say: "Lost items may count as absent now. Run the command again.")
        let gaps = try await recovery.run(selection.acceptLoss ? .acceptAll : .accept(of: replaced))
        console.remark(gaps.text)
        return gaps
    }

    private func checkDamage(of backup: CheckedBackup) throws(CommandFailure) {
        guard let file = backup.damagedFiles.first, !acceptDamage else { return }
        throw CommandFailure(
            .no,
            """
            the backup is damaged, and nothing was restored: \(file.name): \(file.problem). toystore backup --verify \
            shows what is left, and --accept-damage restores that.
            """)
    }

    /// Brings the copies of a backup into the cluster with their versions, and then its other parts and its tokens. One
    /// of these that fails does not stop the others.
    private func restoreCopies(
        _ backup: CheckedBackup, through links: MemberLinks, failures: inout [CommandFailure], on console: Console
    ) async throws -> RestoreReport {
        let tokens = noTokens ? nil : try BackedUpTokens(in: directory).read()
        var batches = try BackupBatches(of: backup, on: console)
        var run = try await RestoreRun(of: backup, choice: RestorePlan.Choice(revives: revive), through: links)
        if run.plan.needsComparison {
            try await batches.lookAhead("comparing") { try await run.compare($0) }
            try run.checkComparison()
        }
        let rule: OverwriteRule = OverwriteRule(inOwnCluster: backup.manifest.isOf(links.cluster), revives: revive)
        let parts: PartRestore = try await PartRestore(of: backup, through: links, by: rule, at: rate, on: console)
        func attempt(_ body: () async throws -> Void) async throws {
            do { try await Self.writing(on: console, body) } catch {
                if Task.isCancelled { throw error }
                failures.append(error)
            }
        }
        try await attempt { try await batches.forEach("restoring", at: rate) { try await run.restore($0) } }
        let hasKeys: Bool = failures.isEmpty
        // After the keys, because a draft leaves tombstones, whose reaping could stop their restore.
        let outcomes: [PartReport] = try await parts.restore(BackupPart.all(in: backup.manifest))
        if let tokens { try await attempt { try await BackedUpTokens.restore(tokens, through: links, on: console) } }
        if !hasKeys, let failure = CommandFailure(joining: failures + outcomes.compactMap(\.shortfall)) {
            for outcome in outcomes where outcome.shortfall == nil { console.remark(outcome.sentence + "\n") }
            throw failure
        }
        if backup.manifest.isOf(links.cluster), run.session.tally.merged > 0 {
            console.remark("keys that were deleted since the backup stay deleted: --as-writes brings them back\n")
        }
        var report: RestoreReport = RestoreReport(backup, read: batches.reader, by: run.session)
        report.atomicDatabases = outcomes.databases
        report.tables = outcomes.tables
        if rule.isRecovery { failures += report.omissions.map { CommandFailure(.no, $0 + ".") } }
        return report
    }

    /// Writes the values of a backup again, like a client.
    private func restoreAsWrites(
        _ backup: CheckedBackup, under prefix: ByteBuffer, through links: MemberLinks, on console: Console
    ) async throws -> RestoreReport {
        var batches = try BackupBatches(of: backup, on: console)
        var rewrite = Rewrite(prefix: prefix, client: links.contact, time: links.cluster.time, console: console)
        try await Self.writing(on: console) {
            try await batches.forEach("restoring", at: rate) { batch in
                // A signal lets the keys that have been begun get all of their values.
                rewrite = try await console.interruption.delaying { [rewrite] in
                    var next: Rewrite = rewrite
                    try await next.write(batch)
                    return next
                }
            }
        }
        return RestoreReport(backup, read: batches.reader, by: rewrite)
    }

    /// Runs the part of a restore that writes. Whatever stops it, the operator learns that it has had an effect.
    static func writing(on console: Console, _ body: () async throws -> Void) async throws(CommandFailure) {
        let effect: String = "What was restored stays."
        console.ifInterrupted(say: "\(effect) Run the command again.")
        do {
            try await body()
        } catch {
            throw CommandFailure(error, to: "go on with the restore").adding(effect)
        }
    }

    /// Raises the limit of open files as far as possible, because all segments of the backup are open at once.
    private static func raiseDescriptorLimit() {
        var limit = rlimit()
        let resource = Int32(RLIMIT_NOFILE.rawValue)
        guard getrlimit(resource, &limit) == 0 else { return }
        limit.rlim_cur = limit.rlim_max
        _ = setrlimit(resource, &limit)
    }
}

extension CommandFailure {
    /// Creates a failure with the messages of some, and the status of the first; `nil` if there are none.
    fileprivate init?(joining failures: [CommandFailure]) {
        guard let first = failures.first else { return nil }
        self.init(first.status, failures.map(\.message).joined(separator: "\n"))
    }

    /// Creates the failure of a restore that does not begin.
    init(_ refusal: RestoreRefusal) {
        switch refusal {
        case .revivalInOwnCluster:
            self.init(
                .usage, "--revive is for another cluster than that of the backup. To undo deletes, use --as-writes.")
        case .otherClusterHasReaped:
            self.init(
                .usage,
                """
                this is not the cluster of the backup, and it has reaped tombstones. If this data was restored into it \
                before, keys that were deleted since would come back. Pass --revive to restore everything, as for a first \
                or an interrupted restore, or --no-revive to quarantine what the cluster does not know.
                """)
        case .mixedHistories(let count):
            let effect =
                count == 0 ? "" : " \(Quantity.keys(count)) of the backup would get siblings there, or come back."
            self.init(
                .usage,
                """
                this is not the cluster of the backup, and it has data of its own, so nothing was restored.\(effect) Check \
                --node. Pass --revive to merge the backup into it, or --no-revive to quarantine what it does not know.
                """)
        }
    }
}
