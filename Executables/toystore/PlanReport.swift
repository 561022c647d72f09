import ClusterMessages
import CommandSupport
import ProcessOutput
import StateMachines

/// A plan, formatted for people.
struct PlanReport {
    private let plan: ChangePlan
    private let members: [MemberStatus]

    init(_ plan: ChangePlan, members: [MemberStatus]) {
        self.plan = plan
        self.members = members
    }

    /// Returns the changes, what moves, how long that takes, and what can go wrong.
    func text(for screen: Screen) -> String {
        var text = plan.changes.map { "\(sentence($0))\n" }.joined()
        if plan.balanceTables == true { text += "balance the tables\n" }
        if plan.moves.isEmpty {
            text += "no partitions move\n"
        } else {
            var table = Table(columns: [.left, .left, .right, .right])
            table.add(header: ["FROM", "TO", "PARTITIONS", "SIZE"])
            for move in plan.moves.sorted(by: { (name($0.from), name($0.to)) < (name($1.from), name($1.to)) }) {
                table.add([
                    name(move.from), name(move.to), "\(move.partitions)",
                    Quantity.bytes(UInt64(clamping: move.bytes)),
                ])
            }
            text += "\n\(table.text(for: screen))\n\(Quantity.bytes(UInt64(clamping: plan.bytesTotal))) move"
            text += plan.etaSeconds.map { " in about \(Quantity.seconds($0))" } ?? ""
            let losses = Wording.count(plan.failuresTolerated, "member loses its", "members lose their")
            let safety =
                plan.failuresTolerated > 0
                ? "no key is lost if \(losses) data" : "the loss of one member's data can lose keys"
            text += "; meanwhile, \(safety)\n"
        }
        text += plan.warnings.map { "\(screen.styled("warning:", .warning)) \($0)\n" }.joined()
        for refusal in plan.refused ?? [] {
            text += "\(screen.styled("risk:", .bad)) \(refusal.detail) (--force \(refusal.risk))\n"
        }
        return screen.wrapped(text)
    }

    private func sentence(_ change: RequestedChange) -> String {
        switch change {
        case .leave(let member): "\(name(member)) leaves, \(member)"
        case .stay(let member): "\(name(member)) stays, \(member)"
        case .remove(let member): "remove \(name(member)), \(member)"
        case .replace(let member, let replacement):
            "\(name(replacement)) takes the place of \(name(member)), \(member)"
        case .weight(let weight, let member): "set the weight of \(name(member)) to \(weight)"
        case .zone(let zone, let member): "put \(name(member)) into the zone “\(zone)”"
        case .admit(let member): "admit \(name(member)), \(member)"
        }
    }

    private func name(_ id: String) -> String {
        members.first { $0.id == id }?.name ?? id
    }
}
