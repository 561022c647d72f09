import ArgumentParser
import ClusterBackup
import ClusterMessages
import CommandSupport
import DataBackups
import PosixDisk
import ProcessOutput
import Ring
import StateMachines
import Storage

/// Copies the cluster's data into a directory, or verifies such a copy.
struct Backup: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Copy the data into a directory on this machine.",
        usage: "toystore backup <directory> [--member <member>] [<options>]\ntoystore backup <directory> --verify",
        discussion: """
            Each member takes a snapshot, and the command copies the files that the directory does not have yet, and \
            reads all of them back. It connects to every member. The backup replaces the one in the directory only \
            when it is finished; to keep that, run cp -al first. An interrupted backup keeps what it has copied.

            Members may be down as long as the backup has a majority of the holders of every partition. Without a \
            local quorum of each site, it names the site, exits with 1, and replaces no backup that has it. Members \
            with --engine memory have no files to copy, and a data directory must allow hard links.

            All tables and all databases of the atomic Redis port are copied whole, as they are at one instant. If \
            that fails, it begins them again once, and then gives up. --member leaves both out.
            """)

    @Argument(help: "The directory. It is created if it does not exist.", completion: .directory)
    var directory: String
    @Option(help: ArgumentHelp("Copy only the member with this name or ID.", valueName: "member")) var member: String?
    @Option(
        help: ArgumentHelp("Bytes per second from each member, such as 20MiB. (default: unlimited)", valueName: "size"),
        transform: ByteRate.parse)
    var rate: ByteRate?
    @Flag(
        help: """
            Finish the backup even if it lacks a majority of the holders of some partitions or a site, data is lost, \
            or the tables and databases are not of one instant. The backup records that.
            """)
    var partial = false
    @Flag(help: "Only check the backup in the directory, without a cluster. Exits with 1 if it is damaged.")
    var verify = false

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func run(on console: Console) async throws(CommandFailure) {
        guard !directory.isEmpty else { throw CommandFailure(.usage, "the name of the directory is empty.") }
        guard !verify else { return try runVerification(on: console) }
        guard !isDataDirectory else {
            throw CommandFailure(.usage, "\(directory) is the data directory of a node. Choose another directory.")
        }
        let report = try await cluster.withMembers(on: console, to: "back up into \(directory)") { links in
            guard links.cluster.membership.role != .standby else {
                throw CommandFailure(
                    .cannotServe, "the cluster is a standby. Back up the primary, or run toystore promote first.")
            }
            let scope = try member.map { try Self.find($0, in: links.cluster) }
            let opened = try BackupDirectory(at: directory, on: PosixFileSystem(), creating: true)
            let tokens: BackedUpTokens = BackedUpTokens(in: directory)
            if let earlier = try opened.manifest() {
                try earlier.checkReplacement(by: links.cluster, scope: scope)
            } else {
                try tokens.discard()
            }
            try await tokens.save(from: links)
            let run = BackupRun(links: links, directory: opened, scope: scope, isPartial: partial, rate: rate)
            console.ifInterrupted(say: "Run the backup again: it keeps the files that it has copied.")
            return try await console.interruption.delaying {
                var run = run
                return try await run.run(on: console)
            }
        }
        try console.write(
            cluster.json ? report.json : report.text(for: console.screen), effect: " The backup is finished.")
        guard report.lackedSites.isEmpty || partial else {
            throw CommandFailure(
                .no,
                "the backup lacks \(Wording.sites(report.lackedSites)). Run it again once toystore status --check "
                    + "passes, or accept such a backup with --partial.")
        }
    }

    /// Whether the directory is that of a node, which has its tokens in a file with the same name as those of a backup.
    /// One of two files is enough, because the other may be damaged.
    private var isDataDirectory: Bool {
        ["identity", "membership"].contains { name in
            let file: CheckedFile = CheckedFile(
                path: "\(directory)/\(name)", directory: directory, fileSystem: PosixFileSystem(opensReadOnly: true))
            return (try? file.read()) != nil
        }
    }

    private func runVerification(on console: Console) throws(CommandFailure) {
        guard member == nil, rate == nil, !partial else {
            throw CommandFailure(
                .usage, "--verify checks the whole backup, and takes no --member, --rate or --partial.")
        }
        try Self.check(directory, asJSON: cluster.json, on: console)
    }

    static func check(_ directory: String, asJSON: Bool, on console: Console) throws(CommandFailure) {
        let backup: CheckedBackup
        do {
            backup = try CheckedBackup(at: directory, on: console)
        } catch {
            throw CommandFailure(error, to: "verify \(directory)")
        }
        let report = BackupReport(backup.manifest, checked: backup)
        try console.write(asJSON ? report.json : report.text(for: console.screen))
        guard backup.damagedFiles.isEmpty else {
            throw CommandFailure(.no, "the backup is damaged. The next backup into the directory replaces these files.")
        }
        _ = try BackedUpTokens(in: directory).read()
    }

    private static func find(_ member: String, in cluster: ClusterDescription) throws(CommandFailure) -> NodeID {
        let present = cluster.membership.records.filter(\.effectiveState.isInRing)
        let found = present.filter { $0.name == member || $0.id.description == member }
        guard found.count == 1 else {
            throw CommandFailure(
                .usage, "\(found.count) members have the name or ID “\(member)”. See toystore status --json.")
        }
        return found[0].id
    }
}
