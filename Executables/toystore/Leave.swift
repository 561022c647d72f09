import ArgumentParser
import ClusterClient
import ClusterMessages
import CommandSupport
import StateMachines

/// Has members leave, or cancels that.
struct Leave: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Have members hand over their data and leave.",
        usage: """
            toystore leave [--stop | --cancel] [<options>] <member> …
            toystore leave --when-removed [--pods <number>] [<options>]
            """,
        discussion: """
            Members are given by name, by ID, or by the first digits of the ID. A member that has left runs on, and only \
            forwards requests, until it is stopped. With --stop, that happens as soon as its data directory is not needed \
            any more.

            --when-removed is for the hook that runs before a container stops, and is about the node that is asked. If \
            that node is removed for good, it works like --stop. Otherwise it returns at once, and no data moves. A node \
            counts as removed if an operator has told it to leave, or if the number at the end of its name is not below \
            --pods, as for toystore-3 in a StatefulSet that was scaled to 3. Scaling to 0 removes no node.
            """)

    @Argument(help: "The members that leave.") var member: [String] = []
    @Flag(help: "Wait until they have left, and then stop their processes.") var stop = false
    @Flag(help: "Cancel their departure. Possible until they have left.") var cancel = false
    @Flag(help: "Leave only if the node is removed, and not if it is restarted.") var whenRemoved = false
    @Option(help: ArgumentHelp("With --when-removed: how many pods should run.", valueName: "number"))
    var pods: Int?

    @OptionGroup var changing: ChangeOptions

    /// The JSON output of --when-removed.
    private struct Outcome: Encodable {
        let id: String
        let name: String
        let left: Bool
    }

    private static let interval: Duration = .milliseconds(500)

    func validate() throws {
        guard !stop || !cancel else { throw ValidationError("--stop and --cancel exclude each other.") }
        if whenRemoved {
            guard member.isEmpty, !cancel, !changing.wait else {
                throw ValidationError("--when-removed takes neither a member nor --cancel or --wait.")
            }
        } else {
            guard !member.isEmpty else { throw ValidationError("Give the members that leave.") }
            guard pods == nil else { throw ValidationError("--pods needs --when-removed.") }
        }
    }

    /// Returns those of the named members that have left, and the names of the others. A text that also names a present
    /// member means that one.
    private func sortOut(among members: [MemberStatus]) -> (departed: [MemberStatus], others: [String]) {
        let texts: [String] = member.filter { text in
            let named: [MemberStatus] = members.filter { $0.isNamed(text) }
            return named.contains(where: \.hasLeft) && !named.contains(where: \.isPresent)
        }
        return (
            members.filter { $0.hasLeft && texts.contains(where: $0.isNamed) }, member.filter { !texts.contains($0) }
        )
    }

    func run(on console: Console) async throws(CommandFailure) {
        if whenRemoved {
            try await leaveIfRemoved(on: console)
        } else if stop {
            try await leaveAndStop(on: console)
        } else {
            try await changing.run(member.map { cancel ? .stay($0) : .leave($0) }, commits: true, on: console)
        }
    }

    /// Has the members leave, and stops them. Those that have left already are only stopped.
    private func leaveAndStop(on console: Console) async throws(CommandFailure) {
        let status: ClusterStatus = try await changing.cluster.status(on: console)
        let (departed, others): ([MemberStatus], [String]) = sortOut(among: status.members)
        let leaving: [MemberStatus] = try await commitDepartures(of: others, on: console)
        try await stopAll(departed + leaving, on: console)
    }

    /// Stops members one after another. It goes on after a failure, because an earlier command may have stopped some.
    private func stopAll(_ members: [MemberStatus], on console: Console) async throws(CommandFailure) {
        var (rest, failures): ([MemberStatus], [CommandFailure]) = (members, [])
        while let address = rest.first?.address {
            var own: ConnectionOptions = changing.cluster
            own.node = [address]
            do {
                // A member that has left twice, under one name, has two records with one address.
                try await stopWhenLeft(oneOf: rest.filter { $0.address == address }, through: own, on: console)
            } catch {
                failures.append(error)
            }
            rest.removeAll { $0.address == address }
        }
        guard let last = failures.popLast() else { return }
        for failure in failures { console.complain(failure.line) }
        throw last
    }

    /// Commits the departures of the named members. Returns the members that leave now.
    private func commitDepartures(
        of names: [String], on console: Console
    ) async throws(CommandFailure) -> [MemberStatus] {
        guard !names.isEmpty else { return [] }
        let (changes, members) = try await changing.run(names.map { .leave($0) }, commits: true, on: console)
        return members.filter { changes.contains(.leave($0.id)) }
    }

    /// Has the node that is asked leave, unless it is only restarted.
    private func leaveIfRemoved(on console: Console) async throws(CommandFailure) {
        // With several nodes, one that stays could answer in place of the one that goes.
        guard try await !changing.cluster.namesSeveralNodes(on: console) else {
            throw CommandFailure(.usage, "--when-removed is about one node: give only that one with --node.")
        }
        let status = try await changing.cluster.status(on: console)
        guard let own = status.members.first(where: { $0.id == status.`self` }) else {
            throw CommandFailure(.cannotServe, "the node is not a member of a cluster yet, so it cannot leave one.")
        }
        let reason = try StopReason(of: own, pods: pods)
        if reason == .scaleDown {
            var planning = console
            // A program gets one JSON document: the outcome below.
            if changing.cluster.json { planning.writeBytes = { _ in nil } }
            try await changing.run([.leave(own.id)], commits: true, on: planning)
        }
        if reason != .restart { try await stopWhenLeft(oneOf: [own], through: changing.cluster, on: console) }
        if changing.cluster.json {
            try console.write(Outcome(id: own.id, name: own.name, left: reason != .restart).json)
        } else if reason == .restart {
            try console.write("\(own.name) stays a member, because nothing says that it is removed\n")
        }
    }

    /// Stops the process of a member as soon as it has left. `cluster` names the node of one of the `members`, and no
    /// other: the node that has applied the change may have been stopped.
    private func stopWhenLeft(
        oneOf members: [MemberStatus], through cluster: ConnectionOptions, on console: Console
    ) async throws(CommandFailure) {
        var display = ProgressDisplay(on: console)
        var watch: CancellationWatch = CancellationWatch()
        while true {
            // A stop names no member, so this checks first who would get it.
            let status: ClusterStatus = try await cluster.status(on: console, to: "stop \(members[0].name)")
            guard let member = members.first(where: { $0.id == status.`self` }) else {
                throw CommandFailure(
                    .no,
                    "cannot stop \(members[0].name): another node runs at its address, \(members[0].address). Nothing was stopped there."
                )
            }
            if watch.isCancelled(by: status) {
                throw CommandFailure(
                    .no, "\(member.name) does not leave any more: its departure was cancelled, or is held back")
            }
            let json = try await cluster.withClient(on: console, to: "stop \(member.name)") {
                (client) async throws(ClientFailure) in
                try await client.stopFormerMember()
            }
            let answer = try NodeJSON.decode(MembershipAnswer.self, from: json)
            switch answer.outcome {
            case .applied:
                display.clear()
                return console.remark("\(member.name) has left, and stops\n")
            case .notReady: break
            default: throw CommandFailure(.no, "cannot stop \(member.name): \(answer.detail)")
            }
            let current: MemberStatus? = status.members.first { $0.id == member.id }
            let progress = current.flatMap { status.progress(of: $0) }.map { " (\($0.text))" } ?? ""
            let text = "\(member.name): \(answer.detail)\(progress)"
            display.show(text, line: text, at: .now)
            // The member does not notify this command, so it is asked again.
            guard (try? await Task.sleep(for: Self.interval)) != nil else {
                throw CommandFailure(.cannotServe, "the wait was cancelled: \(answer.detail)")
            }
        }
    }
}
