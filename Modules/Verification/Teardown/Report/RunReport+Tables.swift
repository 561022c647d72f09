import ProcessOutput

/// The tables of a report.
extension RunReport {
    /// The most faults that are listed one by one.
    static let faultLimit = 1000

    var tables: Markup {
        let requests = ["all", "succeeded", "declined", "failed", "unknown", "p50", "p99", "maximum"]
        var tables: Markup = Self.table(
            "Requests", ["kind"] + requests, timeline.requests.map { [$0.kind] + Self.cells(of: $0.tally) })
        tables += Self.table(
            "Phases", ["phase", "begin", "length"] + requests,
            timeline.phases.map {
                [$0.phase.name, Quantity.seconds($0.begin), Quantity.seconds($0.end - $0.begin)]
                    + Self.cells(of: $0.requests)
            })
        tables += Self.table(
            "Reasons of failures", ["reason", "requests"],
            timeline.reasons.map { [$0.reason, NumberText.grouped($0.count)] })
        tables += Self.table(
            "Nodes", ["node", "starts", "down", "paused", "most memory", "processor time"],
            timeline.nodes.map {
                [
                    $0.name, NumberText.grouped($0.starts), Quantity.seconds($0.length(of: .down)),
                    Quantity.seconds($0.length(of: .paused)), Quantity.bytes($0.peakMemory),
                    Quantity.seconds(Int64(min($0.processorTime, Double(Instants.limit)))),
                ]
            })
        let byKind = Dictionary(grouping: timeline.faults, by: \.kind)
        tables += Self.table(
            "Faults", ["kind", "number", "first", "in all", "longest"],
            FaultKind.allCases.compactMap { kind in
                guard let faults = byKind[kind], let first = faults.first else { return nil }
                let lengths = faults.map { $0.end - $0.begin }
                return [
                    kind.rawValue, NumberText.grouped(faults.count), Quantity.seconds(first.begin),
                    Quantity.seconds(lengths.reduce(0) { min($0 + $1, Instants.limit) }),
                    Quantity.seconds(lengths.max() ?? 0),
                ]
            })
        return tables
    }

    private static func cells(of tally: RequestTally) -> [String] {
        let latencies = tally.summarizedLatencies()
        return [
            NumberText.grouped(tally.count), Quantity.share(tally.succeeded, of: tally.count),
            NumberText.grouped(tally.declined), NumberText.grouped(tally.failed), NumberText.grouped(tally.unknown),
        ] + [latencies?.median, latencies?.p99, latencies?.maximum].map { $0.map(Quantity.latency) ?? "–" }
    }

    /// Every fault, to be searched.
    var faultList: Markup {
        guard !timeline.faults.isEmpty else { return "" }
        let rows = timeline.faults.prefix(Self.faultLimit).map {
            ["\($0.kind.rawValue):\($0.number)", Quantity.seconds($0.begin), Quantity.seconds($0.end), $0.text]
        }
        let left = timeline.faults.count - rows.count
        let more: Markup = left > 0 ? "<p>and \(left) more</p>" : ""
        return """
            <details><summary>All faults, one by one</summary>
            \(Self.table("", ["fault", "begin", "end", "what"], rows))\(more)
            </details>
            """
    }

    /// Returns a table; nothing if it has no rows. Cells that begin with a digit are set as numbers.
    private static func table(_ title: String, _ header: [String], _ rows: [[String]]) -> Markup {
        guard !rows.isEmpty else { return "" }
        func row(_ cells: [String], _ tag: Markup) -> Markup {
            let cells: [Markup] = cells.map { "<\(tag)>\($0)</\(tag)>" }
            return "<tr>\(cells)</tr>\n"
        }
        let body = rows.map { row($0, "td") }
        let caption: Markup = title.isEmpty ? "" : "<caption>\(title)</caption>"
        return """
            <table>\(caption)<thead>\(row(header, "th"))</thead><tbody>
            \(body)</tbody></table>

            """
    }
}
