import ArgumentParser
import ClusterMessages
import CommandSupport
import ProcessOutput
import RedisCommands

/// Lists the atomic databases.
struct Databases: Verb {
    static let configuration: CommandConfiguration = CommandConfiguration(
        abstract: "List the databases of the atomic Redis port.", usage: "toystore databases [<options>]",
        discussion: """
            It lists those that have keys, or have had commands in the last ten seconds. ITEMS is the number of keys, \
            and the size is an estimate. It lists only those that the token may read.
            """)

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    private struct Survey {
        var rows: [DataUsage] = []
        var failures: [CommandFailure] = []
    }

    func run(on console: Console) async throws(CommandFailure) {
        let status = try await cluster.status(on: console, to: "list the databases")
        let found: Survey = try await cluster.withMembers(on: console, to: "list the databases") {
            try await Self.survey(through: $0, with: status)
        }
        if cluster.json {
            try console.write(["databases": found.rows].json)
        } else if found.rows.isEmpty {
            try console.write("no atomic database has keys\n")
        } else {
            try console.write(UsageReport(rows: found.rows).text(for: console.screen))
        }
        if let failure = found.failures.first { throw failure }
    }

    /// Measures all databases now, and at once, so that one which does not answer hides no other.
    private static func survey(through links: MemberLinks, with status: ClusterStatus) async throws -> Survey {
        let databases: [AtomicDatabase] = AtomicDatabase.numbers.map(links.database)
        let answers: [Task<CopyAnswer, any Error>] = databases.map { database in Task { try await database.survey() } }
        defer { for answer in answers { answer.cancel() } }
        var found = Survey()
        var denialCount = 0
        for (number, answer) in answers.enumerated() {
            var row = status.usage(ofDatabase: number)
            do {
                let survey = try await answer.value
                row.items = survey.keyCount
                row.bytes = survey.surveyedByteCount
                if survey.keyCount > 0 || row.requestsPerSecond > 0 { found.rows.append(row) }
            } catch let failure as CommandFailure where failure.status == .denied {
                denialCount += 1
                if denialCount == answers.count { throw failure }
            } catch let failure as CommandFailure {
                found.rows.append(row)
                found.failures.append(failure)
            }
        }
        return found
    }
}

extension ClusterStatus {
    func usage(ofDatabase number: Int) -> DataUsage {
        let idle = DataUsage(.database, name: String(number))
        let reported: [DataUsage] = usage ?? []
        return reported.first { $0.kind == .database && $0.name == idle.name } ?? idle
    }
}
