import CommandSupport
import NodeControl
import ProcessOutput
import StateMachines

/// What each member has of a key, for people.
struct ExplanationReport {
    private let explanation: KeyExplanation

    init(_ explanation: KeyExplanation) {
        self.explanation = explanation
    }

    /// Returns what the copies amount to, a row for each version at each member, and one for each register.
    func text(for screen: Screen) -> String {
        var table = Table(columns: [.left, .left, .left, .left, .left, .left])
        table.add(header: ["NAME", "ROLE", "COPY", "VERSION", "WRITTEN", "DOT"], optional: ["DOT", "ROLE"])
        for replica in explanation.replicas {
            let rows = replica.versions.map { [$0.content, Quantity.time($0.writtenMilliseconds), $0.dot] }
            table.add(
                [replica.name, "\(replica.role)", "\(replica.state)"] + (rows.first ?? ["–", "", ""]),
                styles: [2: replica.state == .current ? .good : .warning])
            rows.dropFirst().forEach { table.add(["", "", ""] + $0) }
        }
        let notes = (findings + reaping).map { $0 + "\n" }.joined()
        let result = "\(name), partition \(explanation.partition): \(outcome)\n\n"
        let parts = [table.text(for: screen), registers?.text(for: screen) ?? "", notes]
        return screen.wrapped(result + parts.filter { !$0.isEmpty }.joined(separator: "\n"))
    }

    /// The key, and why its copies differ.
    var line: String {
        "\(name): \(findings.isEmpty ? "the copies agree now" : findings.joined(separator: "; "))\n"
    }

    /// Whether the copies of all owners and holders could be read.
    var isComplete: Bool { !explanation.replicas.contains { $0.state == .damaged || $0.state == .unknown } }

    private var hasRegister: Bool { explanation.replicas.contains { $0.register != nil } }

    private var registers: Table? {
        guard hasRegister else { return nil }
        var table = Table(columns: [.left, .left, .left, .left, .left])
        table.add(header: ["NAME", "PROMISE", "VOTE", "VOTED", "HIDES"])
        for replica in explanation.replicas {
            guard let register = replica.register else { continue }
            let hidden = register.hidden.map { "\($0.content) (\($0.dot))" }
            table.add([
                replica.name, register.promise, register.vote ?? "–", register.hasVoted ? "yes" : "no",
                hidden.first ?? "–",
            ])
            hidden.dropFirst().forEach { table.add(["", "", "", "", $0]) }
        }
        return table
    }

    private var name: String {
        explanation.key.map { Key(bytes: ByteBuffer(string: $0)).quoted } ?? "token \(explanation.token)"
    }

    private var outcome: String {
        let values = explanation.versions.count { $0.kind == .value }
        guard values == 0 else { return values == 1 ? "one value" : "\(values) siblings, written concurrently" }
        guard !explanation.versions.isEmpty else {
            return !isComplete ? "unknown" : hasRegister ? "no value, only a register" : "no copy exists"
        }
        return explanation.versions.contains { $0.kind == .expired } ? "expired" : "deleted"
    }

    private var reaping: [String] {
        let blockers = explanation.reapBlockedBy.joined(separator: ", ")
        let hasCopy = !explanation.versions.isEmpty || hasRegister
        let isDeleted = hasCopy && !explanation.versions.contains { $0.kind == .value }
        let reason =
            blockers.isEmpty ? "waits for a round: see toystore reap" : "is not reaped yet because of \(blockers)"
        return (isDeleted ? ["its tombstone \(reason)"] : [])
            + explanation.quarantinedAt.map { "\($0) has values of it in quarantine: see toystore quarantine --help" }
    }

    private var findings: [String] {
        explanation.replicas.flatMap { replica in
            let state: [String] =
                switch replica.state {
                case .current: replica.isRegisterBehind == true ? ["has all versions, but not the latest register"] : []
                case .behind: ["lacks writes that others have"]
                case .missing: ["has no copy"]
                case .damaged: ["has a damaged or lost copy"]
                case .unknown where replica.isDown == true: ["is down, or cannot be reached"]
                case .unknown:
                    ["has not answered: it is down, slow, checking its store, or unable to read its disk"]
                }
            return (state + replica.hintsFor.map { "has a hint for \($0)" }).map { "\(replica.name) \($0)" }
        }
    }
}

extension KeyExplanation.Version {
    /// The size of a value, or why there is none.
    fileprivate var content: String { kind == .value ? Quantity.bytes(UInt64(clamping: bytes)) : "\(kind)" }
}
