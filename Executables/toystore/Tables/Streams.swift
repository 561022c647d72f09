import ArgumentParser
import CommandSupport
import ProcessOutput
import Ring
import StateMachines

/// Lists the streams of tables, or drops their records.
struct Streams: Verb {
    static let configuration: CommandConfiguration = CommandConfiguration(
        abstract: "List the streams of tables, or free their space.", usage: "toystore streams [<options>]",
        discussion: """
            Records stay for 24 hours, even if their stream is disabled or their table is deleted. OUTBOX is what \
            the shards keep until the stream has it, and for some seconds more. A token sees only the streams of \
            the tables that it may read or write.
            """)

    @Option(
        help: ArgumentHelp(
            "Drop all records of this table's streams, including unread ones. Its items stay.", valueName: "table"),
        transform: TableName.parse)
    var purge: String?

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    private struct PurgeReport: Encodable {
        let table: String
        let purgedStreams: Int
    }

    func run(on console: Console) async throws(CommandFailure) {
        if let purge { return try await dropRecords(of: purge, on: console) }
        let purpose = "list the streams"
        let streams: [StreamReport] = try await cluster.withMembers(on: console, to: purpose) { links in
            try await StreamReport.all(through: links)
        }
        guard !cluster.json else { return try console.write(["streams": streams].json) }
        guard !streams.isEmpty else { return try console.write("there are no streams\n") }
        var table = Table(columns: [.left, .left, .left, .left, .right, .right, .right])
        table.add(
            header: ["TABLE", "LABEL", "STATUS", "VIEW", "RECORDS", "SIZE", "OUTBOX"], optional: ["VIEW", "LABEL"])
        for stream in streams {
            table.add([stream.table, stream.label, stream.status, stream.view] + [stream].sizeCells)
        }
        try console.write(table.text(for: console.screen))
    }

    private func dropRecords(of table: String, on console: Console) async throws(CommandFailure) {
        let purpose = "purge the streams of \(table)"
        let count: Int = try await cluster.withMembers(on: console, to: purpose) { links in
            try await RemoteTable(table, through: links).call("PurgeStreams")["StreamCount"]?.wholeNumber ?? 0
        }
        guard count > 0 else {
            throw CommandFailure(.no, "there is no stream of \(table). toystore streams lists them.")
        }
        try console.write(
            cluster.json
                ? PurgeReport(table: table, purgedStreams: count).json
                : "dropped the records of \(Wording.count(count, "stream")) of \(table)\n",
            effect: " The records are dropped.")
    }
}
