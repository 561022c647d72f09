import ClusterBackup
import CommandSupport
import Ring
import StateMachines

/// Carries out the steps of a ``BackupSession``, and keeps its snapshots meanwhile.
package struct BackupRun: Sendable {
    /// The time limit for releasing the snapshot of a member that has failed, and may not answer.
    private static let shortTimeout = Duration.seconds(2)

    private let links: MemberLinks
    private let directory: BackupDirectory
    private let scope: NodeID?
    private let rate: ByteRate?
    private let isPartial: Bool
    private var session: BackupSession
    var renewalInterval: Duration = SnapshotRenewals.standardInterval

    /// Creates the backup of one member, or of all if `scope` is `nil`. If it `isPartial`, it needs neither a read
    /// quorum nor one instant.
    package init(links: MemberLinks, directory: BackupDirectory, scope: NodeID?, isPartial: Bool, rate: ByteRate?) {
        self.links = links
        self.directory = directory
        self.scope = scope
        self.rate = rate
        self.isPartial = isPartial
        session = BackupSession(
            id: .random(in: 0...UInt64.max), of: links.cluster, into: directory, scope: scope, isPartial: isPartial)
    }

    /// Makes the backup. If the task is cancelled, it commits nothing, and still releases the snapshots.
    package mutating func run(on console: Console) async throws -> BackupReport {
        // It would take the place of an earlier backup that still has those keys.
        guard isPartial || links.cluster.makeRing().lostPartitions == nil else {
            throw CommandFailure(
                .cannotServe,
                """
                the backup would lack the partitions that were lost with removed members. toystore repair --lost \
                says how to bring them back, or to give them up. Or accept such a backup with --partial.
                """)
        }
        let result: Result<BackupReport, any Error>
        do {
            result = .success(try await carryOutSteps(on: console))
        } catch {
            result = .failure(error)
        }
        await Task { [links, releases = session.releases] in
            async let included = links.ask(all: releases.included, in: links.cluster)
            async let leftOut = links.ask(all: releases.leftOut, in: links.cluster, within: Self.shortTimeout)
            _ = await (included, leftOut)
        }.value
        return try result.get()
    }

    private mutating func carryOutSteps(on console: Console) async throws -> BackupReport {
        let began = ContinuousClock.now
        var snapshotTime = Duration.zero
        var copiedBytes: [NodeID: Int] = [:]
        let renewals: SnapshotRenewals = SnapshotRenewals()
        let renewing: Task<Void, Never> = Task { [links, renewalInterval] in
            await renewals.run(over: links, every: renewalInterval)
        }
        defer { renewing.cancel() }
        var step = BackupSession.Step.ask(session.requests)
        while true {
            switch step {
            case .ask(let requests):
                step = session.membersAnswered(
                    await links.ask(all: requests, in: links.cluster) { renewals.note($1, to: $0) })
                try links.checkAccess(to: requests.map(\.member))
                renewals.keepOnly(thoseOf: session)
                snapshotTime = ContinuousClock.now - began
            case .copy(let begun):
                let copies = try await copy(try await checkFiles(of: begun, on: console), on: console)
                step = session.copiesEnded(copies)
                for copy in copies where session.problems[copy.member] == nil {
                    copiedBytes[copy.member] = copy.copiedByteCount
                }
            case .commit(var manifest):
                let earlier = try directory.manifest()
                let lack = try await addParts(to: &manifest, after: earlier, on: console)
                manifest.isTorn = lack != nil && !manifest.chunkedFiles.isEmpty
                // The members whose requests were cancelled look like failed ones, which --partial would accept.
                try Task.checkCancellation()
                if let earlier { try check(manifest, mayReplace: earlier) }
                try directory.commit(manifest)
                var report = BackupReport(manifest, problems: session.problems, copiedBytes: copiedBytes)
                report.snapshotSeconds = snapshotTime / .seconds(1)
                if !manifest.chunkedFiles.isEmpty {
                    report.oneInstant = lack == nil
                    report.whyNotOneInstant = lack
                }
                return report
            case .fail(let shortfall):
                throw failure(shortfall)
            }
        }
    }

    /// Copies the databases and the tables. Returns why they are not of one instant, if they are not.
    private func addParts(to manifest: inout BackupManifest, after earlier: BackupManifest?, on console: Console)
        async throws -> String?
    {
        directory.removeChunkedFiles(except: earlier?.chunkedFiles ?? [])
        // A snapshot would create the cluster's first groups.
        guard manifest.hasGroups else { return nil }
        guard scope == nil else {
            manifest.omittedDatabases = Array(AtomicDatabase.numbers)
            manifest.tables.omitted = [BackedUpTables.all]
            return nil
        }
        var mayBeginAgain: Bool = true
        while true {
            do {
                var filled: BackupManifest = manifest
                let lack: String? = try await copyParts(to: &filled, after: earlier, on: console)
                manifest = filled
                return lack
            } catch let lack as RemoteSnapshot.Lack {
                directory.removeChunkedFiles(except: earlier?.chunkedFiles ?? [])
                try Task.checkCancellation()
                guard mayBeginAgain, !lack.isLoss else {
                    throw CommandFailure(
                        .cannotServe,
                        """
                        the tables and databases cannot be copied as they are at one instant: \(lack.reason)
                        An earlier backup in the directory is unchanged. Try again once that is resolved. In a new \
                        directory, --partial saves what can be read, which can have a part of a transaction.
                        """)
                }
                mayBeginAgain = false
                console.remark("toystore: beginning the tables and databases again: \(lack.reason)\n")
            }
        }
    }

    /// Makes one attempt of that, with a new snapshot.
    private func copyParts(to manifest: inout BackupManifest, after earlier: BackupManifest?, on console: Console)
        async throws -> String?
    {
        try await RemoteSnapshot.with(
            table: nil, tolerating: isPartial ? .everything : .nothing, through: links, on: console
        ) { (snapshot) -> String? in
            let databases = DatabaseBackup(
                links: links, directory: directory, isPartial: isPartial, rate: rate, snapshot: snapshot,
                earlier: earlier?.databases ?? [])
            let tables = TableBackup(
                links: links, directory: directory, isPartial: isPartial, rate: rate, snapshot: snapshot,
                earlier: earlier?.tables.files ?? [])
            let lack = try await databases.add(to: &manifest, on: console)
            return try await tables.add(to: &manifest, on: console) ?? lack
        }
    }

    /// Throws if a partial backup would destroy what may be the last copy of a site's writes, or the last whole copy of
    /// a table or a database.
    private func check(_ manifest: BackupManifest, mayReplace earlier: BackupManifest) throws(CommandFailure) {
        let sites: [String] = manifest.lackedSites().filter { !earlier.lackedSites().contains($0) }
        guard sites.isEmpty || isPartial else {
            directory.removeChunkedFiles(except: earlier.chunkedFiles)
            throw CommandFailure(
                .no,
                "\(Wording.lack(of: sites, in: "a new backup")). The earlier backup in the directory is kept. "
                    + "Use a new directory, or replace it with --partial.")
        }
        let omitted = manifest.tables.omitted
        let tables = omitted.contains(BackedUpTables.all) ? earlier.tables.files.map(\.table) : omitted
        let parts = BackupPart.all(in: earlier).filter {
            manifest.isTorn && !earlier.isTorn || $0.isAmong(databases: manifest.omittedDatabases, tables: tables)
        }
        guard !parts.isEmpty else { return }
        directory.removeChunkedFiles(except: earlier.chunkedFiles)
        throw CommandFailure(
            .cannotServe,
            "the earlier backup in the directory is kept, because it has what cannot be copied whole now: "
                + "\(parts.map(\.title).joined(separator: ", ")). Make the partial backup in a new directory.")
    }

    private func checkFiles(of copies: [SnapshotCopy], on console: Console) async throws -> [SnapshotCopy] {
        let progress = BackupProgress(
            "checking", byteCount: copies.reduce(0) { $0 + $1.uncheckedByteCount }, on: console)
        defer { progress.end() }
        var copies = copies
        for index in copies.indices {
            while let byteCount = copies[index].checkNextFile() {
                progress.advance(by: byteCount)
                // The renewals need a thread too.
                await Task.yield()
                try Task.checkCancellation()
            }
        }
        return copies
    }

    /// Copies from all members at the same time. Throws if the directory fails.
    private func copy(_ copies: [SnapshotCopy], on console: Console) async throws -> [SnapshotCopy] {
        let progress = BackupProgress("copying", byteCount: copies.reduce(0) { $0 + $1.missingByteCount }, on: console)
        defer { progress.end() }
        return try await withThrowingTaskGroup(of: SnapshotCopy.self) { group in
            for begun in copies {
                group.addTask {
                    var copy = begun
                    while let request = try copy.nextRequest() {
                        let began = ContinuousClock.now
                        let missing = copy.missingByteCount
                        let byteCount = try copy.handle(await links.ask(request, in: links.cluster))
                        progress.advance(by: missing - copy.missingByteCount)
                        try await rate?.pause(after: byteCount, since: began)
                    }
                    return copy
                }
            }
            return try await group.reduce(into: []) { $0.append($1) }
        }
    }

    private func failure(_ shortfall: BackupSession.Shortfall) -> CommandFailure {
        let causes = shortfall.reasons.map { "\n  \(links.cluster.name(of: $0)): \($1)" }.sorted().joined()
        let subject =
            scope == nil
            ? "a majority of the holders of \(shortfall.partitionCount) partitions" : "a sound copy of the member"
        var advice = shortfall.hasMembers ? ", or accept such a backup with --partial." : "."
        if shortfall.hasDamage {
            advice += " toystore repair --lost has the members find their damage, and repair what they can."
        }
        return CommandFailure(
            .cannotServe,
            """
            the backup lacks \(subject):\(causes)
            The keys of an earlier backup in the directory are unchanged. Try again once that is resolved\(advice)
            """)
    }
}
