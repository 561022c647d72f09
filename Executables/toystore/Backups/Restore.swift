import ArgumentParser
import Backup
import ClusterClient
import Glibc
import NodeCore
import ReplicaHandoff
import StateMachines

/// Brings the data of a backup into a cluster.
struct Restore: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Bring a backup into a cluster of any size.",
        usage: "toystore restore <directory> [--as-writes <prefix>] [<options>]",
        discussion: """
            Each key goes to its owners with its versions. So newer writes and deletes win, and you can repeat a restore.

            A new cluster gets everything. In the cluster of the backup, a value that the members do not know was \
            probably deleted if they have reaped tombstones since. It then goes to the quarantine of the node that \
            --node names: see toystore quarantine.

            To undo deletes, use --as-writes. It writes the backup's values again for the keys that have none now.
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
            "For another cluster that has reaped tombstones: serve the values that it does not know, or quarantine them."
    )
    var revive: Bool?
    @Flag(help: "Restore a damaged backup from the members whose files are intact, or else from the intact records.")
    var acceptDamage = false
    @Option(
        help: ArgumentHelp("Bytes of data per second, such as 20MiB. (default: unlimited)", valueName: "size"),
        transform: ByteRate.parse)
    var rate: ByteRate?

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func run(on console: Console) async throws(CommandFailure) {
        guard !directory.isEmpty else { throw CommandFailure(.usage, "the name of the directory is empty.") }
        try ExpectedPath.backup.check(directory)
        guard asWrites == nil || revive == nil else {
            throw CommandFailure(.usage, "give only one of --as-writes, --revive and --no-revive.")
        }
        var prefix: ByteBuffer?
        if let asWrites { prefix = try keyEncoding.decode(asWrites).bytes }
        Self.raiseDescriptorLimit()
        var isMergedIntoItsCluster = false
        let report = try await cluster.withMembers(on: console, to: "restore \(directory)") { links in
            let backup = try CheckedBackup(at: directory, on: console)
            try checkDamage(of: backup)
            var report = RestoreReport(backup)
            if let prefix {
                var rewrite = Rewrite(prefix: prefix, client: links.contact, time: links.cluster.time)
                try await forEachBatch(of: backup, on: console) { try await rewrite.write($0) }
                (report.written, report.present) = (rewrite.written, rewrite.present)
            } else {
                var run = RestoreRun(
                    links: links, mode: try await mode(for: backup, through: links),
                    isSameCluster: backup.manifest.isOf(links.cluster))
                try await forEachBatch(of: backup, on: console) { try await run.restore($0) }
                report.add(run)
                isMergedIntoItsCluster = backup.manifest.isOf(links.cluster) && run.tally.merged > 0
            }
            return report
        }
        try console.write(cluster.json ? report.json : report.text, effect: " The restore is finished.")
        if isMergedIntoItsCluster {
            console.remark("keys that were deleted since the backup stay deleted: --as-writes brings them back\n")
        }
        guard let large = report.tooLarge else { return }
        let names = large.prefix(3).joined(separator: ", ") + (large.count > 3 ? " and \(large.count - 3) more" : "")
        throw CommandFailure(
            .no,
            """
            left out for their size: \(names); --json has all. If the values are too large, raise --max-value-size of \
            the nodes, and restore again. If a key has too many, --as-writes brings back those that fit.
            """)
    }

    private func checkDamage(of backup: CheckedBackup) throws(CommandFailure) {
        guard let (file, reason) = backup.damage.first, !acceptDamage else { return }
        throw CommandFailure(
            .no,
            """
            the backup is damaged, and nothing was restored: segments/\(file.name): \(reason). toystore backup --verify \
            shows what is left, and --accept-damage restores that.
            """)
    }

    private func mode(for backup: CheckedBackup, through links: MemberLinks) async throws -> RestoreMode {
        let status = try await links.contact.status()
        let isEmpty = status.members.filter(\.isPresent).allSatisfy {
            $0.answered && $0.keys == 0 && $0.tombstones == 0
        }
        return try RestoreMode(
            for: backup.manifest, damaged: backup.damagedMembers, into: links.cluster, isEmpty: isEmpty, revives: revive
        )
    }

    private func forEachBatch(
        of backup: CheckedBackup, on console: Console, _ body: ([TransferEntry]) async throws -> Void
    ) async throws {
        var reader = try BackupReader(backup.manifest, in: backup.directory, damaged: backup.damagedMembers)
        let progress = BackupProgress("restoring", byteCount: reader.byteCount, on: console)
        defer { progress.end() }
        var (began, shown) = (ContinuousClock.now, 0)
        while let entries = try reader.nextBatch() {
            try await body(entries)
            progress.advance(by: reader.bytesRead - shown)
            try await rate?.pause(after: entries.storedByteCount, since: began)
            (began, shown) = (.now, reader.bytesRead)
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
    /// Creates the failure of a restore that has no mode.
    init(_ refusal: RestoreMode.Refusal) {
        let message =
            switch refusal {
            case .sameCluster:
                "--revive is for another cluster than that of the backup. To undo deletes, use --as-writes."
            case .undecided:
                """
                this is not the cluster of the backup, and it has reaped tombstones. If this data was restored into it \
                before, keys that were deleted since would come back. Pass --revive to restore everything, as for a first \
                or an interrupted restore, or --no-revive to quarantine what the cluster does not know.
                """
            }
        self.init(.usage, message)
    }
}
