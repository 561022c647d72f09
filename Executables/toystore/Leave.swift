import ArgumentParser
import ClusterClient
import NodeCore
import StateMachines

/// Has members leave, or cancels that.
struct Leave: Verb {
    static let configuration = CommandConfiguration(
        abstract: "Have members hand over their data and leave the cluster.",
        usage: "toystore leave [--stop | --cancel] [<options>] <member> …",
        discussion: """
            Members are given by name, by ID, or by the first digits of the ID. A member that has left runs on, and only \
            forwards requests, until it is stopped. With --stop, that happens as soon as its data directory is not needed \
            any more.
            """)

    @Argument(help: "The members that leave.") var member: [String]
    @Flag(help: "Wait until they have left, and then stop their processes.") var stop = false
    @Flag(help: "Cancel their departure. Possible until they have left.") var cancel = false

    @OptionGroup var changing: ChangeOptions

    private static let interval: Duration = .milliseconds(500)

    func validate() throws {
        guard !stop || !cancel else { throw ValidationError("--stop and --cancel exclude each other.") }
    }

    func run(on console: Console) async throws(CommandFailure) {
        let members = stop ? try await status(on: console).members : []
        // Members that have left already can still be stopped.
        let former = members.filter { former in
            former.state == "left" && member.contains { $0 == former.name || $0 == former.id }
                && !members.contains { $0.isPresent && $0.name == former.name }
        }
        let others = member.filter { text in !former.contains { text == $0.name || text == $0.id } }
        var leaving = former
        if !others.isEmpty {
            let (changes, members) = try await changing.run(
                others.map { cancel ? .stay($0) : .leave($0) }, commits: true, on: console)
            leaving += members.filter { changes.contains(.leave($0.id)) }
        }
        guard stop else { return }
        for member in leaving {
            try await stop(member, on: console)
        }
    }

    private func status(on console: Console) async throws(CommandFailure) -> ClusterStatus {
        let json = try await changing.cluster.withClient(on: console, to: "get the cluster's status") {
            (client) async throws(ClientFailure) in
            try await client.status()
        }
        return try Self.decode(ClusterStatus.self, from: json)
    }

    /// Stops the process of a member as soon as it has left.
    private func stop(_ member: MemberStatus, on console: Console) async throws(CommandFailure) {
        var cluster = changing.cluster
        cluster.node = [member.address]
        var display = ProgressDisplay(on: console)
        // Another node than the one that has applied the change may not know of it yet.
        var isLeaving = false
        while true {
            let json = try await cluster.withClient(on: console, to: "stop \(member.name)") {
                (client) async throws(ClientFailure) in
                try await client.stopFormerMember()
            }
            let answer = try Self.decode(MembershipAnswer.self, from: json)
            switch answer.outcome {
            case .applied:
                display.clear()
                return console.complain("\(member.name) has left, and stops\n")
            case .notReady: break
            default: throw CommandFailure(.no, "cannot stop \(member.name): \(answer.detail)")
            }
            let status = try await status(on: console)
            let current = status.members.first { $0.id == member.id }
            if current?.state == "leaving" || current?.state == "left" {
                isLeaving = true
            } else if isLeaving {
                throw CommandFailure(
                    .no, "\(member.name) does not leave any more: its departure was cancelled, or is held back")
            }
            let progress = current.flatMap { status.progress(of: $0) }.map { " (\($0.text))" } ?? ""
            let text = "\(member.name): \(answer.detail)\(progress)"
            display.show(text, line: text, at: .now)
            // The member does not announce that it has left, so it is asked again.
            guard (try? await Task.sleep(for: Self.interval)) != nil else {
                throw CommandFailure(.cannotServe, "the wait was cancelled: \(answer.detail)")
            }
        }
    }
}
