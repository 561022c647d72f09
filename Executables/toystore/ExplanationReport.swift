import NodeCore
import ProcessOutput
import StateMachines

/// What each member has of a key, for people.
struct ExplanationReport {
    private let explanation: KeyExplanation

    init(_ explanation: KeyExplanation) {
        self.explanation = explanation
    }

    /// Returns what the copies amount to, and a row for each version at each member.
    func text(for screen: Screen) -> String {
        var table = Table(columns: [.left, .left, .left, .left, .left, .left])
        table.add(header: ["NAME", "ROLE", "COPY", "VERSION", "WRITTEN", "DOT"], optional: ["DOT", "ROLE"])
        for replica in explanation.replicas {
            let rows = replica.versions.map {
                [
                    $0.kind == .value ? Quantity.bytes(UInt64(clamping: $0.bytes)) : "\($0.kind)",
                    ValueReport.time($0.writtenMilliseconds), $0.dot,
                ]
            }
            table.add(
                [replica.name, "\(replica.role)", "\(replica.state)"] + (rows.first ?? ["–", "", ""]),
                styles: [2: replica.state == .current ? .good : .warning])
            rows.dropFirst().forEach { table.add(["", "", ""] + $0) }
        }
        let notes = (findings + reaping).map { $0 + "\n" }.joined()
        let result = "\(name), partition \(explanation.partition): \(outcome)\n\n"
        return screen.wrapped(result + table.text(for: screen) + (notes.isEmpty ? "" : "\n" + notes))
    }

    /// The key, and why its copies differ.
    var line: String {
        "\(name): \(findings.isEmpty ? "the copies agree now" : findings.joined(separator: "; "))\n"
    }

    /// Whether the copies of all owners and holders could be read.
    var isComplete: Bool { !explanation.replicas.contains { $0.state == .damaged || $0.state == .unknown } }

    private var name: String {
        explanation.key.map { Key(bytes: ByteBuffer(string: $0)).quoted } ?? "token \(explanation.token)"
    }

    private var outcome: String {
        let values = explanation.versions.count { $0.kind == .value }
        guard values == 0 else { return values == 1 ? "one value" : "\(values) siblings, written concurrently" }
        guard !explanation.versions.isEmpty else { return isComplete ? "no copy exists" : "unknown" }
        return explanation.versions.contains { $0.kind == .expired } ? "expired" : "deleted"
    }

    private var reaping: [String] {
        let blockers = explanation.reapBlockedBy.joined(separator: ", ")
        let isDeleted = !explanation.versions.isEmpty && !explanation.versions.contains { $0.kind == .value }
        let reason =
            blockers.isEmpty ? "waits for a round: see toystore reap" : "is not reaped yet because of \(blockers)"
        return (isDeleted ? ["its tombstone \(reason)"] : [])
            + explanation.quarantinedAt.map { "\($0) has values of it in quarantine: see toystore quarantine --help" }
    }

    private var findings: [String] {
        explanation.replicas.flatMap { replica in
            let state: [String] =
                switch replica.state {
                case .current: []
                case .behind: ["lacks writes that others have"]
                case .missing: ["has no copy"]
                case .damaged: ["has a damaged or lost copy"]
                case .unknown: ["has not answered: it is down, slow, checking its store, or runs a release before 0.3"]
                }
            return (state + replica.hintsFor.map { "has a hint for \($0)" }).map { "\(replica.name) \($0)" }
        }
    }
}
