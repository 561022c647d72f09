import ClusterBackup
import ClusterClient
import GroupKinds
import Ring
import RowGroups
import StateMachines

/// The earlier states of damaged groups, which the members keep that were behind.
package struct KeptStates {
    static let warning: String = "What has gone back has lost all later writes, and its later deletes are undone."

    package let links: MemberLinks

    package init(links: MemberLinks) {
        self.links = links
    }

    /// Says how far a state goes back, after the words that name it.
    package static func distance(_ commitsBehind: UInt64?) -> String {
        commitsBehind.map { " (at least \(Wording.count($0, "commit")) behind)" } ?? " (of unknown age)"
    }

    /// Returns the state to which a damaged group would go back, if that can be found out.
    package func offer(for group: GroupKind) async -> (keptBy: String, commitsBehind: UInt64?)? {
        let end = try? await run(Salvage(of: group.name, onlyLooks: true, seed: 0))
        guard case .offer(let member, let count)? = end else { return nil }
        return (name(of: member), count > 0 ? count : nil)
    }

    /// If a group is damaged and a member keeps a state of it, passes a draft with that state, and returns the member.
    package func goBack(_ group: GroupKind, install: (_ draft: UInt64) async throws -> Void) async throws -> String? {
        switch try await run(Salvage(of: group.name, seed: .random(in: 0 ... .max))) {
        case .install(let draft, let member):
            try await install(draft)
            return name(of: member)
        case .fail(let failure):
            throw CommandFailure(
                .cannotServe, "cannot go back to an earlier state: \(failure.reason). You can run the command again.")
        case .ask, .offer, .leave:
            return nil
        }
    }

    private func run(_ begun: Salvage) async throws -> Salvage.Step {
        var salvage = begun
        var step = salvage.firstStep
        while case .ask(let request, let member) = step { step = salvage.handle(try await send(request, to: member)) }
        return step
    }

    private func send(_ request: SalvageRequest, to member: NodeID?) async throws -> SalvageRequest.Answer {
        do throws(ClientFailure) {
            var client = links.contact
            if let member { client = try links.client(of: member, in: links.cluster) }
            return SalvageRequest.decode(answer: try await client.copy(request.encoded, timeout: links.timeout))
        } catch {
            guard !error.isDenied else { throw error }
            let subject: String = member.map { "\(name(of: $0)) may keep one, but cannot be asked: " } ?? ""
            return .failure(GroupFailure(.unavailable, "\(subject)\(error)"))
        }
    }

    private func name(of member: NodeID) -> String { links.cluster.membership[member]?.name ?? "\(member)" }
}
