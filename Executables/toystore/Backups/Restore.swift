import ArchivePlaces
import ArgumentParser
import ClusterBackup
import CommandSupport
import DataBackups

/// Brings the data of a backup or an archive into a cluster.
struct Restore: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Bring a backup or an archive into a cluster of any size.",
        usage: """
            toystore restore <place> [--at <time>] [<options>]
            toystore restore <place> --table <name> | --atomic-db <number> | --as-writes <prefix> [<options>]
            toystore restore <place> --follow | --verify
            """,
        discussion: """
            Each key goes to its owners with its versions, so you can repeat a restore. Newer writes and deletes win if \
            they descend from the backup: in its own cluster, or in one that it was restored into.

            A new cluster gets everything. Another one that has keys of its own, or has reaped tombstones, needs \
            --revive or --no-revive. In the cluster of the backup, a value that the members do not know was probably \
            deleted if they have reaped tombstones since. It then goes to the quarantine of the node that --node \
            names: see toystore quarantine.

            Exits with 1 if it leaves out something of the backup: a key that was deleted since or is too large, what \
            damage has left unread, a table or a database.

            To undo deletes, use --as-writes. It writes the backup's values again for the keys that have none now. \
            With --replace, it also undoes overwrites.

            Tables and the databases of the atomic Redis port are not merged. Another cluster gets those that it has \
            not used. Otherwise, name them with --table or --atomic-db. Each appears in one step, once it is whole.

            From an archive, everything comes from one point: the latest, or the last one that is not after --at. With \
            --at or --as, the time to live of tables is off. The archive's own cluster only gets what --table, \
            --atomic-db or --as-writes name. Another cluster remembers the point of its whole restore, and a repetition \
            goes on with that point.
            """)

    @Argument(
        help: "The directory of a backup or an archive on this machine, or s3://BUCKET/PREFIX.", completion: .directory)
    var place: String
    @OptionGroup var options: RestoreOptions
    @Flag(help: "Restore a damaged backup from the members whose files are intact, or else from the intact records.")
    var acceptDamage = false
    @Flag(help: "Only check all files, without a cluster. Exits with 1 if any is damaged.") var verify: Bool = false
    @Flag(help: "Make a new cluster a standby, and apply each new point of the archive until toystore promote.")
    var follow: Bool = false
    @OptionGroup(title: "Archive") var point: PointOptions
    @OptionGroup(title: "Archive") var archive: ArchiveOptions

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func run(on console: Console) async throws(CommandFailure) {
        let kind = try check(hasKeyVariable: console.environment[ArchiveOptions.keyVariable]?.isEmpty == false)
        let scope = try options.scope(on: console)
        switch kind {
        case .backup where verify:
            try Backup.check(place, asJSON: cluster.json, on: console)
        case .backup:
            try await cluster.withMembers(on: console, to: "restore \(place)") { links in
                let source = try BackupSource(
                    at: place, for: options.selection, acceptsDamage: acceptDamage, on: console)
                try await restore(scope, from: source, through: links, on: console)
            }
        case .archive where verify:
            try await Archive.show(place, with: archive, verifies: true, asJSON: cluster.json, on: console)
        case .archive where follow:
            try await FollowRun(place: place, archive: archive, cluster: cluster, rate: options.rate).run(on: console)
        case .archive:
            // A signal lets the restore remove its scratch files, and discard its draft.
            do {
                try await console.interruption.delaying { try await restoreArchive(scope, on: console) }
            } catch {
                throw CommandFailure(error, to: "restore the archive")
            }
        }
    }

    /// Returns what the place has, if the options fit that and each other.
    private func check(hasKeyVariable: Bool) throws(CommandFailure) -> PlaceKind {
        func require(_ condition: Bool, else message: String) throws(CommandFailure) {
            guard condition else { throw CommandFailure(.usage, message) }
        }
        try require(!place.isEmpty, else: "the name of the directory is empty.")
        try ExpectedPath.backup.check(place)
        try options.check()
        try point.check(with: options.selection)
        let isPlain = options.isUnused && point.isUnused
        try require(
            !verify || isPlain && !follow && !acceptDamage && options.rate == nil,
            else: "--verify checks everything and restores nothing, so it takes no options about what to restore.")
        try require(
            !follow || isPlain,
            else: "--follow applies everything, from the latest point on. It takes no --at, --table, --atomic-db, "
                + "--as-writes, --revive, --no-revive or --no-tokens.")
        let needsArchive = follow || !point.isUnused || archive.archiveKeyFile != nil
        let kind = try PlaceKind(of: place, prefersArchive: needsArchive || hasKeyVariable)
        try require(
            kind == .archive || !needsArchive,
            else: "\(place) is a backup, which has only one time. --at, --named-backup, --follow and "
                + "--archive-key-file need an archive.")
        // Whoever can write to the place of an encrypted archive could have put it there.
        try require(
            kind == .archive || !hasKeyVariable,
            else:
                "\(place) is a backup, which no key protects. If you expect that, unset \(ArchiveOptions.keyVariable).")
        try require(
            kind == .backup || !acceptDamage,
            else: "--accept-damage is for a backup. --verify shows the times and parts that an archive has lost, and "
                + "--at, --table, --atomic-db and --as-writes restore the others.")
        return kind
    }

    private func restoreArchive(_ scope: RestoreScope, on console: Console) async throws {
        try await archive.withArchive(at: place, on: console) { opened in
            try await cluster.withMembers(on: console, to: "restore \(opened.place)") { links in
                do {
                    let source = try await ArchiveSource.open(
                        opened, at: point, for: scope, with: options, through: links, on: console)
                    try await restore(scope, from: source, through: links, on: console)
                } catch let refusal as RestoreRefusal {
                    throw CommandFailure(refusal, of: "archive")
                }
            }
        }
    }

    private func restore(
        _ scope: RestoreScope, from source: any RestoreSource, through links: MemberLinks, on console: Console
    ) async throws {
        try await Restoration(source: source, options: options, links: links, isJSON: cluster.json, console: console)
            .run(scope)
    }
}
