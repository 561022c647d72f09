import ClusterMessages
import CommandSupport
import ProcessOutput
import StateMachines

/// The requests and the sizes of atomic databases and tables, formatted as a table.
struct UsageReport {
    let rows: [DataUsage]

    func text(for screen: Screen) -> String {
        func count(_ value: Int?) -> String? { value.map { Quantity.count(UInt64(clamping: $0)) } }
        func bytes(_ value: Int?) -> String? { value.map { Quantity.bytes(UInt64(clamping: $0)) } }
        let hasStreams = rows.contains { $0.streamBytes != nil || $0.outboxBytes != nil }
        var header = ["DATA", "REQUESTS/S", "ERRORS/S", "FAILS/S", "P99", "ITEMS", "SIZE"]
        if hasStreams { header += ["RECORDS", "STREAMS", "OUTBOX"] }
        var table = Table(columns: [.left] + Array(repeating: .right, count: header.count - 1))
        table.add(header: header, optional: ["RECORDS", "ERRORS/S", "ITEMS", "OUTBOX", "STREAMS", "SIZE"])
        for row in rows {
            let rates = [row.requestsPerSecond, row.errorsPerSecond, row.failuresPerSecond].map(Quantity.rate)
            var figures: [String?] = [
                row.p99Microseconds.map(Quantity.microseconds), count(row.items), bytes(row.bytes),
            ]
            if hasStreams { figures += [count(row.streamRecords), bytes(row.streamBytes), bytes(row.outboxBytes)] }
            let title = "\(row.deleted == true ? "deleted " : "")\(row.kind.rawValue) \(row.name)"
            let cells: [String] = [title] + rates + figures.map { $0 ?? "-" }
            table.add(cells, styles: row.failuresPerSecond > 0 ? [3: .bad] : [:])
        }
        return table.text(for: screen)
    }

    static func line(forShards count: Int?) -> String {
        count.map { "The tables share \(Wording.count($0, "shard")).\n" } ?? ""
    }

    var shards: String { Self.line(forShards: rows.compactMap(\.shards).first) }

    /// A line that says that there may be further tables, if a node would not report them.
    var omission: String {
        guard rows.count(where: { $0.kind == .table }) >= DataUsage.tableLimit else { return "" }
        return "Only the \(DataUsage.tableLimit) busiest tables are shown: toystore tables lists all.\n"
    }

    /// Returns an empty line and as much of the table as fits into `lines`; nothing if that has no row.
    func section(for screen: Screen, lines: Int = .max) -> String {
        let shown = Array(rows.prefix(max(lines - 2, 0)))
        return shown.isEmpty ? "" : "\n" + UsageReport(rows: shown).text(for: screen)
    }
}
