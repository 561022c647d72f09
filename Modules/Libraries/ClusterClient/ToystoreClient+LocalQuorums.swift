import ClusterAdministration
import Coordinator
import Ring
import StateMachines

extension ToystoreClient {
    /// The first release with local quorums.
    private static let releaseOfLocalQuorums: [Int] = [0, 8]

    /// Returns why the cluster refuses local quorums, in a sentence that names the members to upgrade, or `nil` if its
    /// status has no such member.
    package func refusalOfLocalQuorums(timeout: Duration? = nil) async throws(ClientFailure) -> String? {
        let earlier: [String] = try await status(timeout: timeout).members.filter { member in
            let release: [Int] = member.version.split(separator: ".").compactMap { Int($0) }
            return member.isPresent && release.lexicographicallyPrecedes(Self.releaseOfLocalQuorums)
        }.map(\.name)
        return Capabilities.refusal(naming: earlier).map { "local quorums: \($0)" }
    }

    /// Returns the failure of a request. If its node cannot decode a local quorum, it names the members to upgrade.
    func explained(_ failure: ClientFailure, of question: Question) async -> ClientFailure {
        guard question.isLocal, failure == .lacksLocalQuorums,
            let refusal = try? await refusalOfLocalQuorums(timeout: question.timeLeft)
        else { return failure }
        return .failed(.invalid(refusal))
    }
}

extension ClientFailure {
    /// The failure of a local request that was not sent, because its node cannot decode it.
    static let lacksLocalQuorums: ClientFailure = .failed(
        .invalid("local quorums: the node runs an earlier release that lacks them; upgrade all members"))
}
