import CommandSupport
import NodeControl
import ProcessOutput

/// The status of anti-entropy, for people.
struct RepairReport {
    private let status: RepairStatus

    init(_ status: RepairStatus) {
        self.status = status
    }

    /// Returns the result in a line, a table of the members, and what an operator should know.
    func text(for screen: Screen) -> String {
        var table = Table(columns: [.left, .left, .right, .right, .right, .right, .right, .right])
        table.add(
            header: ["NAME", "REPAIRS", "COMPARED", "DIFFERING", "REPAIRED", "BY READS", "DAMAGED", "SCRUB"],
            optional: ["SCRUB", "BY READS", "REPAIRED"])
        for member in status.members {
            table.add(
                [
                    member.name, member.paused ? "paused" : "on",
                    member.asOfSeconds.map { "\(Quantity.seconds($0)) ago" } ?? "not all",
                    Self.count(member.divergentKeys),
                    Self.count(member.repairedKeys), Self.count(member.readRepairs ?? 0),
                    Self.count(member.damagedRecords),
                    "\(member.scrubPercent) % of pass \(member.scrubPasses &+ 1)",
                ], styles: [1: member.paused ? .warning : .good])
        }
        let age = status.asOfSeconds.map { "as of \(Quantity.seconds($0)) ago" } ?? "so far; \(Self.uncompared)"
        let paused = status.members.contains(where: \.paused) ? "repairs are paused: toystore repair --resume" : nil
        let notes = [silence, paused].compactMap { $0.map { "\n\($0)\n" } }
        let result = "\(difference) \(age)\(damage.map { "; \($0)" } ?? "")\n\n"
        return screen.wrapped(result + table.text(for: screen) + notes.joined())
    }

    /// The members that are still comparing for an operator, or `nil` if all are done.
    var progress: String? {
        let names = status.members.filter { $0.pendingComparisons > 0 }.map(\.name)
        return names.isEmpty ? nil : "comparing: \(names.joined(separator: ", "))"
    }

    /// Why the copies are not known to agree, or `nil` if they are.
    var problem: String? {
        status.divergentKeys > 0 ? difference : damage ?? silence ?? (status.asOfSeconds == nil ? Self.uncompared : nil)
    }

    private static let uncompared = "not all owners have been compared yet, as during a start, an outage or a join"

    private var difference: String {
        switch status.divergentKeys {
        case 0: "no key differs between its owners"
        case 1: "1 key differs between its owners"
        default: "\(Self.count(status.divergentKeys)) keys differ between their owners"
        }
    }

    private var damage: String? {
        let names = status.members.filter { $0.damagedRecords > 0 }.map(\.name)
        return names.isEmpty ? nil : "records are damaged at \(names.joined(separator: ", "))"
    }

    private var silence: String? {
        guard !status.unreported.isEmpty else { return nil }
        return "no report from \(status.unreported.joined(separator: ", ")) (down)"
    }

    private static func count(_ number: Int) -> String { Quantity.count(UInt64(clamping: number)) }
}
