import ArgumentParser
import ClusterClient
import ClusterMessages
import CommandSupport
import FoundationEssentials
import ProcessOutput
import StateMachines

/// The options of commands that change the membership.
struct ChangeOptions: ParsableArguments {
    @Option(help: ArgumentHelp("Accept a risk that the plan names; may be repeated.", valueName: "risk"))
    var force: [String] = []
    @Flag(help: "Show the progress until the data has moved.") var wait = false

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    /// Plans changes, and applies them if `commits` is set or a person agrees. Prints the plan. Returns the changes
    /// with the members' IDs, and the members.
    ///
    /// With `guardsRunningMembers`, a person at a terminal is asked anyway before a member that answers is removed.
    @discardableResult
    func run(
        _ changes: [RequestedChange], balancesTables: Bool = false, commits: Bool, guardsRunningMembers: Bool = false,
        on console: Console
    ) async throws(CommandFailure) -> (changes: [RequestedChange], members: [MemberStatus]) {
        let purpose = commits ? "change the membership" : "plan changes"
        var wanted = PlanRequest(changes: changes)
        if balancesTables { wanted.balanceTables = true }
        let request = ByteBuffer(string: wanted.json)
        let (planned, status) = try await cluster.withClient(on: console, to: purpose) {
            (client) async throws(ClientFailure) in
            (try await client.plan(request), try await client.statusJSON())
        }
        var (json, answer) = (planned, try NodeJSON.decode(MembershipAnswer.self, from: planned))
        let before = try NodeJSON.decode(ClusterStatus.self, from: status)
        let members = before.members
        let removesRunningMember = members.contains {
            $0.reachable && $0.answered && answer.plan?.changes.contains(.remove($0.id)) == true
        }
        let canAsk = !cluster.json && console.isTerminal && console.readAnswer != nil
        let mustAsk = guardsRunningMembers && removesRunningMember && canAsk
        if commits, !mustAsk {
            (json, answer) = try await commitRetrying((json, answer), on: console)
            try check(answer, is: .applied)
            try show(answer, json: json, members, on: console)
        } else {
            try check(answer, is: .planned)
            try show(answer, json: json, members, on: console)
            answer = try await applyIfApproved(answer, members, on: console)
        }
        adviseRepair(after: answer, in: before, on: console)
        try adviseRotation(after: answer, on: console)
        if wait, answer.outcome == .applied {
            try await cluster.waitForTransfers(on: console, planned: answer.plan)
        }
        return (answer.plan?.changes ?? [], members)
    }

    /// Applies exactly the plan with this token. If the membership has changed since, prints the new plan instead.
    func apply(_ token: String, on console: Console) async throws(CommandFailure) {
        let before = try await cluster.status(on: console)
        let members = before.members
        let (json, answer) = try await commit(token, on: console)
        if answer.outcome == .outdated, let plan = answer.plan {
            try show(answer, json: json, members, on: console)
            throw CommandFailure(.no, "\(answer.detail). To apply the new plan: \(Commit.command(for: plan.token))")
        }
        try check(answer, is: .applied)
        try show(answer, json: json, members, on: console)
        adviseRepair(after: answer, in: before, on: console)
        try adviseRotation(after: answer, on: console)
        if wait { try await cluster.waitForTransfers(on: console, planned: answer.plan) }
    }

    /// Says what tables need if a majority of a partition's holders may be gone. Members that are down count too,
    /// because they may be removed one by one. Whether there are tables cannot be asked without a majority.
    private func adviseRepair(after answer: MembershipAnswer, in status: ClusterStatus, on console: Console) {
        let removed: [String] = (answer.plan?.changes ?? []).compactMap { change -> String? in
            switch change {
            case .remove(let member), .replace(let member, _): member
            case .leave, .stay, .weight, .zone, .admit: nil
            }
        }
        let gone = status.members.filter { removed.contains($0.id) || (!$0.reachable && $0.partitionsOwned > 0) }
        guard answer.outcome == .applied, !removed.isEmpty, gone.count > status.replicas / 2 else { return }
        let names: String = gone.map(\.name).joined(separator: ", ")
        console.remark(
            "without the data of \(names), recent writes may be lost: after toystore wait, run toystore repair --lost, "
                + "and then, if you have tables, toystore repair --accept-loss, even if nothing is found\n")
    }

    /// Says that a member which goes keeps the secret, if the cluster has one.
    private func adviseRotation(after answer: MembershipAnswer, on console: Console) throws(CommandFailure) {
        let takesMemberOut = (answer.plan?.changes ?? []).contains { change in
            switch change {
            case .remove, .replace, .leave: true
            case .stay, .weight, .zone, .admit: false
            }
        }
        guard answer.outcome == .applied, takesMemberOut, try cluster.login(on: console).tls != nil else { return }
        console.remark("a former member still has the secret: to shut it out, rotate that (toystore secret --help)\n")
    }

    /// Commits a plan. If it is outdated, commits the new one for the same changes. Returns the last answer.
    private func commitRetrying(
        _ planned: (ByteBuffer, MembershipAnswer), on console: Console
    ) async throws(CommandFailure) -> (ByteBuffer, MembershipAnswer) {
        var (json, answer) = planned
        // A new plan may have other risks than those that `--force` has accepted.
        let commitLimit = force.isEmpty ? 3 : 1
        for _ in 0..<commitLimit {
            guard let token = answer.plan?.token, [.planned, .outdated].contains(answer.outcome) else { break }
            (json, answer) = try await commit(token, on: console)
        }
        return (json, answer)
    }

    /// Asks whether to apply the plan that was printed. If nobody can answer, says how to apply it instead.
    private func applyIfApproved(
        _ planned: MembershipAnswer, _ members: [MemberStatus], on console: Console
    ) async throws(CommandFailure) -> MembershipAnswer {
        var answer = planned
        while !cluster.json, let plan = answer.plan, answer.outcome != .applied {
            let risks = (plan.refused ?? []).map(\.risk).filter { !force.contains($0) }
            // Without a terminal for the output, nobody has seen the plan.
            guard risks.isEmpty, console.isTerminal, let readAnswer = console.readAnswer else {
                let added = risks.map { " --force \($0)" }.joined()
                let command = Commit.command(for: plan.token, accepting: force + risks)
                try console.write("nothing has changed; to apply this, add --commit\(added), or run\n  \(command)\n")
                return answer
            }
            console.complain("Apply these changes? [y/N] ")
            guard ["y", "yes"].contains(readAnswer()?.lowercased()) else {
                throw CommandFailure(.no, "nothing has changed")
            }
            let json: ByteBuffer
            (json, answer) = try await commit(plan.token, on: console)
            if answer.outcome == .outdated {
                console.complain("\(answer.detail); this is the new plan:\n")
                try show(answer, json: json, members, on: console)
            } else {
                try check(answer, is: .applied)
                try console.write(appliedLine)
            }
        }
        return answer
    }

    private func commit(
        _ token: String, on console: Console
    ) async throws(CommandFailure) -> (ByteBuffer, MembershipAnswer) {
        let request = ByteBuffer(string: CommitRequest(plan: token, force: force).json)
        let json = try await cluster.withClient(
            on: console, to: "change the membership",
            unanswered: "The change may have taken effect: look at toystore status before you try again."
        ) { (client) async throws(ClientFailure) in
            try await client.commit(request)
        }
        return (json, try NodeJSON.decode(MembershipAnswer.self, from: json))
    }

    /// Prints a plan, and whether it is applied.
    private func show(
        _ answer: MembershipAnswer, json: ByteBuffer, _ members: [MemberStatus], on console: Console
    ) throws(CommandFailure) {
        guard !cluster.json else { return try console.write(json: json) }
        let text =
            answer.plan.map { PlanReport($0, members: members).text(for: console.screen) } ?? "\(answer.detail)\n"
        try console.write(text + (answer.outcome == .applied ? appliedLine : ""))
    }

    private var appliedLine: String { wait ? "applied\n" : "applied; toystore wait shows the progress\n" }

    /// Fails with the reason and the risks unless the answer has this outcome.
    private func check(_ answer: MembershipAnswer, is wanted: MembershipAnswer.Outcome) throws(CommandFailure) {
        guard answer.outcome != wanted else { return }
        let risks = (answer.plan?.refused ?? []).map { "\n\($0.detail): accept this with --force \($0.risk)" }.joined()
        let exit: ExitStatus =
            switch answer.outcome {
            case .invalid: .usage
            case .notReady, .failed: .cannotServe
            case .planned, .applied, .outdated, .refused, .tooLate: .no
            }
        throw CommandFailure(exit, "\(answer.detail)\(risks)")
    }
}
