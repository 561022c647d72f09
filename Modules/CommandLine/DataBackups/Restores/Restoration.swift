import ClusterBackup
import CommandSupport
import StateMachines

/// Brings what the options name from a source into a cluster, and reports it.
package struct Restoration {
    private struct SelectionReport: Encodable {
        let point: PointReport?
        let atomicDatabases: [PartReport]?
        let tables: [PartReport]?
        let oneInstant: Bool?
    }

    package let source: any RestoreSource
    package let options: RestoreOptions
    package let links: MemberLinks
    package let isJSON: Bool
    package let console: Console

    package init(source: any RestoreSource, options: RestoreOptions, links: MemberLinks, isJSON: Bool, console: Console)
    {
        self.source = source
        self.options = options
        self.links = links
        self.isJSON = isJSON
        self.console = console
    }

    private var selection: PartSelection { options.selection }
    /// What makes a repetition take the same data, although an archive gets later points.
    private var samePoint: String { source.report.point.map { " \($0.repetition)" } ?? "" }

    package func run(_ scope: RestoreScope) async throws {
        var failures: [CommandFailure] = []
        let report: RestoreReport
        switch scope {
        case .parts: return try await restoreSelection()
        case .prefix(let prefix, let newPrefix): report = try await restoreAsWrites(under: prefix, as: newPrefix)
        case .everything: report = try await restoreCopies(failures: &failures)
        }
        try console.write(isJSON ? report.json : report.text, effect: " The restore is finished.")
        if let failure = CommandFailure(joining: failures + report.shortfalls, advice: samePoint) { throw failure }
    }

    private func restoreSelection() async throws {
        console.ifInterrupted(say: "Nothing is replaced before its copy is whole. Run the command again.\(samePoint)")
        var reports = try await restore(
            selection.parts(among: source.parts), by: OverwriteRule(replaces: selection.replace))
        let blocked: [BackupPart] = reports.filter(\.hasMetLoss).map(\.part)
        if !blocked.isEmpty, let gaps = try await giveUpLoss(for: blocked) {
            reports = try await Self.complete(reports, after: gaps) { part, isUndone in
                try await restore([part], by: OverwriteRule(replaces: isUndone || selection.replace))
            }
        }
        let restored: [String] = reports.filter { $0.shortfall == nil }.map(\.sentence)
        if !restored.isEmpty {
            let point = source.report.point
            let lines: [String] = point.map { ["restored from \($0.title)"] + restored + $0.notes } ?? restored
            let report = SelectionReport(
                point: point, atomicDatabases: reports.databases, tables: reports.tables,
                oneInstant: source.report.oneInstant)
            try console.write(
                isJSON ? report.json : lines.map { $0 + "\n" }.joined() + source.report.verdict,
                effect: " The restore is finished.")
        }
        let failures: [CommandFailure] = reports.compactMap {
            if case .leftAlone = $0.outcome { CommandFailure(.usage, $0.sentence + ".") } else { $0.shortfall }
        }
        if let failure = CommandFailure(joining: failures, advice: samePoint) { throw failure }
    }

    private func restore(_ parts: [BackupPart], by rule: OverwriteRule) async throws -> [PartReport] {
        try await PartRestore(source: source, links: links, rule: rule, rate: options.rate, console: console).restore(
            parts)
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
    private func giveUpLoss(for parts: [BackupPart]) async throws -> [TableRecovery.Gap]? {
        let recovery = TableRecovery(links, on: console)
        var replaced: [String] = []
        for case .table(let file, let name) in parts where selection.replace { replaced.append(name ?? file.table) }
        if !selection.acceptLoss {
            let found = try await recovery.run(.survey)
            guard found.allSatisfy({ $0.shard != nil && Set($0.tables).isSubset(of: replaced) }) else {
                console.remark(found.text + "That is not only data to be replaced. To give it up, add --accept-loss.\n")
                return nil
            }
        }
        console.ifInterrupted(say: "Lost items may count as absent now. Run the command again.\(samePoint)")
        let gaps = try await recovery.run(selection.acceptLoss ? .acceptAll : .accept(of: replaced))
        console.remark(gaps.text)
        let affected = Set(gaps.filter(\.givenUp).flatMap(\.tables)).subtracting(replaced)
        let renewed = await recovery.tablesWithStreams()?.filter { affected.contains($0) }
        if let warning = TableRecovery.warning(ofNewStreams: renewed) { console.remark(warning + "\n") }
        return gaps
    }

    /// Brings the copies of the keys into the cluster with their versions, and then the other parts and the tokens. One
    /// of these that fails does not stop the others.
    private func restoreCopies(failures: inout [CommandFailure]) async throws -> RestoreReport {
        let noun = source.report.noun
        let tokens = options.noTokens ? nil : try await source.tokens()
        var run = try await RestoreRun(of: source, choice: RestorePlan.Choice(revives: options.revive), through: links)
        if run.plan.needsComparison {
            try await source.forEachKeyBatch("comparing", at: nil) { try await run.compare($0) }
            try run.checkComparison()
        }
        let rule = OverwriteRule(inOwnCluster: source.isOf(links.cluster), revives: options.revive)
        try await source.begin(by: rule, through: links)
        func attempt(_ body: () async throws -> Void) async throws {
            do { try await Self.writing(on: console, body) } catch {
                if Task.isCancelled { throw error }
                failures.append(error)
            }
        }
        try await attempt {
            try await source.forEachKeyBatch("restoring", at: options.rate) { try await run.restore($0) }
        }
        let hasKeys: Bool = failures.isEmpty
        // After the keys, because a draft leaves tombstones, whose reaping could stop their restore.
        let outcomes: [PartReport] = try await restore(source.parts, by: rule)
        if let tokens {
            try await attempt { try await BackedUpTokens.restore(tokens, of: noun, through: links, on: console) }
        }
        var report = source.report
        if !hasKeys, let failure = CommandFailure(joining: failures + outcomes.compactMap(\.shortfall)) {
            for outcome in outcomes where outcome.shortfall == nil { console.remark(outcome.sentence + "\n") }
            for note in report.point?.notes ?? [] { console.remark(note + "\n") }
            throw failure
        }
        if source.isOf(links.cluster), run.session.tally.quarantined == 0 {
            try await attempt { report.leftDeleted = try await DeletedKeys(links: links).count(in: source) }
        }
        report.add(run.session)
        report.add(outcomes)
        failures += report.omissions.map { CommandFailure(.no, $0 + ".") }
        return report
    }

    /// Writes the values again, like a client.
    private func restoreAsWrites(under prefix: ByteBuffer, as newPrefix: ByteBuffer?) async throws -> RestoreReport {
        var rewrite = Rewrite(prefix: prefix, client: links.contact, time: links.cluster.time, console: console)
        rewrite.links = links
        rewrite.newPrefix = newPrefix
        rewrite.replaces = selection.replace
        try await Self.writing(on: console, advice: samePoint) {
            try await source.forEachKeyBatch("restoring", at: options.rate) { batch in
                // A signal lets the keys that have been begun get all of their values.
                rewrite = try await console.interruption.delaying { [rewrite] in
                    var next: Rewrite = rewrite
                    try await next.write(batch)
                    return next
                }
            }
        }
        var report = source.report
        report.written = rewrite.written
        report.present = rewrite.present
        report.add(source.parts.map { PartReport(part: $0, outcome: .leftAlone(.notRequested, isMissing: false)) })
        if rewrite.replaces { console.remark("if any keys were created later, they stay: --replace deletes none\n") }
        return report
    }

    /// Runs the part of a restore that writes. Whatever stops it, the operator learns that it has had an effect.
    static func writing(on console: Console, advice: String = "", _ body: () async throws -> Void)
        async throws(CommandFailure)
    {
        let effect: String = "What was restored stays."
        console.ifInterrupted(say: "\(effect) Run the command again.\(advice)")
        do {
            try await body()
        } catch {
            throw CommandFailure(error, to: "go on with the restore").adding(effect + advice)
        }
    }
}

extension CommandFailure {
    /// Creates a failure with the messages of some, and the status of the first; `nil` if there are none.
    fileprivate init?(joining failures: [CommandFailure], advice: String = "") {
        guard let first = failures.first else { return nil }
        self.init(first.status, failures.map(\.message).joined(separator: "\n") + advice)
    }
}
