import AccessControl
import ArgumentParser
import ClusterClient
import CommandSupport
import FoundationEssentials

/// Shows the security of a cluster, or requires TLS.
struct Security: Verb {
    enum Action: String, CaseIterable, ExpressibleByArgument {
        case require
    }

    static let configuration: CommandConfiguration = CommandConfiguration(
        abstract: "Show what is encrypted, or end plaintext for good.",
        usage: "toystore security [require [--force]] [<options>]",
        discussion: """
            In a cluster that was created without a secret, the nodes with --keep-plaintext serve plaintext beside TLS. \
            toystore security require ends that, and cannot be undone. It changes nothing while a member does not answer \
            over TLS, or while a client has used plaintext in the last \(PlaintextUser.quietSeconds) seconds.
            """)

    @Argument(help: "Refuse plaintext from now on.") var action: Action?
    @Flag(help: "With require: cut off the clients that still use plaintext.") var force: Bool = false

    @OptionGroup(title: "Cluster") var cluster: ConnectionOptions

    func validate() throws {
        guard !force || action != nil else { throw ValidationError("--force needs require.") }
    }

    func run(on console: Console) async throws(CommandFailure) {
        let purpose = action == nil ? "show the security" : "require TLS"
        var answer = try await cluster.send(
            action == nil ? .report : .require(isForced: force), to: purpose, on: console)
        // A client that has just moved to TLS still counts for some seconds.
        let uses = answer.survey.members.flatMap { $0.security?.plaintextUsers ?? [] }.filter(\.isActive)
        if answer.outcome == .refused, answer.survey.silences.isEmpty, let latest = uses.map(\.secondsAgo).min() {
            let seconds = PlaintextUser.quietSeconds - latest + 1
            console.remark("plaintext was used just now: looking again in \(seconds) s\n")
            // The sleep only throws if the command is cancelled. The first refusal then stands.
            if (try? await Task.sleep(for: .seconds(seconds))) != nil {
                answer = try await cluster.send(.require(isForced: force), to: purpose, on: console)
            }
        }
        let report = SecurityReport(answer, now: Int64(Date.now.timeIntervalSince1970))
        try console.write(cluster.json ? report.json : report.text(for: console.screen) + answer.laggingLine)
        try answer.check(to: purpose, doubt: "The members that were reached require it now, and tell the others.")
    }
}
