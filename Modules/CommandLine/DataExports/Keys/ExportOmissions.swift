import ClusterBackup
import ClusterClient
import CommandSupport
import RedisCommands
import Ring

/// The tables and the atomic databases of a cluster, which an export of its keys lacks.
package struct ExportOmissions: Sendable {
    /// How long the search may take without `--timeout`. An export can succeed without the majorities that it needs.
    private static let patience: Duration = .seconds(10)

    package private(set) var tables: [String] = []
    /// Those that have keys.
    package private(set) var databases: [Int] = []
    /// Why there may be more; `nil` if there are not.
    package private(set) var doubt: String?
    private var isDenied: Bool = false

    /// Whether the export lacks, or may lack, something that its caller may read.
    package var isShortfall: Bool { !tables.isEmpty || !databases.isEmpty || doubt != nil && !isDenied }

    /// Asks the cluster. It only reads, so it creates no group.
    package static func find(in cluster: ConnectionOptions, on console: Console) async -> ExportOmissions {
        let search = Task {
            var found = ExportOmissions()
            do throws(CommandFailure) {
                try await cluster.withMembers(on: console, to: "look for other data") { try await found.search($0) }
            } catch {
                found.isDenied = error.status == .denied
                found.doubt = found.isDenied ? "the token may not see them all" : "the cluster has not answered"
            }
            return found
        }
        let deadline = Task {
            try await Task.sleep(for: cluster.timeout ?? patience)
            search.cancel()
        }
        defer { deadline.cancel() }
        return await search.value
    }

    /// Returns lines that name them, each with its command.
    package func text(at cluster: ConnectionOptions) -> String {
        var lines: [String] = tables.map { name in
            let command = PrintedCommand(["export", "table-\(name).jsonl"], options: [("--table", name)], at: cluster)
            return "the export leaves out the table \(name). For its items: \(command)"
        }
        for number in databases {
            let command = PrintedCommand(["export", "atomic-\(number).jsonl", "--atomic-db", "\(number)"], at: cluster)
            lines.append("the export leaves out atomic database \(number). For its keys: \(command)")
        }
        if let doubt {
            lines.append(
                "the export leaves out any tables and atomic databases, and cannot name them all, because \(doubt). "
                    + "An administrator's backup has everything.")
        } else if !lines.isEmpty {
            let command = PrintedCommand(["backup", "cluster-backup"], at: cluster)
            lines.append("an administrator's backup has everything: \(command)")
        }
        return lines.map { "toystore: \($0)\n" }.joined()
    }

    /// Ends at the first failure, so that a token causes at most one denial in the audit log.
    private mutating func search(_ links: MemberLinks) async throws {
        tables = try await TableClient(links).tables().map(\.name)
        for number in AtomicDatabase.numbers where try await links.database(number).survey().keyCount > 0 {
            databases.append(number)
        }
        // The list has only the tables that a token may use. Unless these are all, an arbitrary name is denied.
        _ = try await RemoteTable("...", through: links).describe()
    }
}
