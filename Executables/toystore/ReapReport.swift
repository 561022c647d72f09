import CommandSupport
import NodeControl
import ProcessOutput

/// The status of reaping, for people.
struct ReapReport {
    private let status: RepairStatus

    init(_ status: RepairStatus) {
        self.status = status
    }

    /// Returns the result in a line, a table of the members, and what an operator should know.
    func text(for screen: Screen) -> String {
        var table = Table(columns: [.left, .left, .right, .right, .right, .right])
        table.add(
            header: ["NAME", "REAPING", "GENERATION", "TOMBSTONES", "REAPED", "QUARANTINED"],
            optional: ["GENERATION", "REAPED"])
        for member in status.members {
            let report = member.reaping
            let state = report.revalidating ? "checking its store" : report.paused ? "paused" : "on"
            let counts = [report.tombstones, report.reapedKeys, report.quarantined]
            table.add(
                [member.name, state, report.generation] + counts.map { Quantity.count(UInt64(clamping: $0)) },
                styles: [1: report.revalidating || report.paused ? .warning : .good])
        }
        let notes = [
            obstacle,
            status.members.contains(where: \.reaping.paused) ? "reaping is paused: toystore reap --resume" : nil,
            status.quarantined > 0 ? "to list a member's quarantine: toystore quarantine --node ITS_ADDRESS" : nil,
        ]
        let footer = notes.compactMap { $0.map { "\n\($0)\n" } }.joined()
        return screen.wrapped("\(remainder)\n\n" + table.text(for: screen) + footer)
    }

    /// How many tombstones are left while an operator waits for rounds, or `nil` if all have ended.
    var progress: String? { status.members.contains(where: \.reaping.pending) ? "reaping: \(remainder)" : nil }

    /// The members that tombstones wait for, or `nil` if there are none.
    var obstacle: String? {
        guard !status.reapBlockedBy.isEmpty else { return nil }
        let reasons = status.reapBlockedBy.map { name in
            guard !status.unreported.contains(name), let member = status.members.first(where: { $0.name == name })
            else {
                return "\(name) (down: start or remove it)"
            }
            if member.reaping.revalidating { return "\(name) (checking its store)" }
            if member.damagedRecords > 0 { return "\(name) (damaged records: see its log)" }
            return
                "\(name) (in the last round it was away, lacked deletes, had copies to hand over, or waited for a former member)"
        }
        return "tombstones wait for \(reasons.joined(separator: ", "))"
    }

    private var remainder: String {
        switch status.tombstones {
        case 0: "no tombstones are left"
        case 1: "1 copy of a tombstone is left"
        default: "\(Quantity.count(UInt64(clamping: status.tombstones))) copies of tombstones are left"
        }
    }
}
