import Histories

extension RunOutcome {
    /// The result of the run as text.
    package var report: String {
        var lines: [String] = []
        let faults = faults.kinds.map(\.rawValue).joined(separator: ",")
        if let violation {
            lines.append("VIOLATION of \(violation.invariant): \(violation.invariant.sentence)")
            lines.append((violation.key.map { "\($0): " } ?? "") + violation.what)
            if let failedDrill {
                lines.append("in the drill for \(failedDrill), which follows the run in other clusters:")
            }
            lines += violation.story.map { "  " + $0 }
            lines.append("replay: \(options.command)")
        } else {
            lines.append("pass")
        }
        lines.append(
            "seed \(options.seed): \(Int(seconds)) simulated seconds, \(events) events, \(operations) requests, trace "
                + String(traceHash, radix: 16))
        if let drawn { lines.append("drawn: \(drawn)") }
        lines.append("faults: \(faults.isEmpty ? "none" : faults)")
        lines.append("further checks: \(furtherChecks.isEmpty ? "none" : furtherChecks.joined(separator: ", "))")
        if options.usesStreams { lines.append("streams: \(marks.groups.records) records were judged") }
        lines += exceptions
        return lines.joined(separator: "\n")
    }
}
