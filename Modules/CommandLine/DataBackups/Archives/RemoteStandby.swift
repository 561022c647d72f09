import AccessControl
import ArchivePlaces
import ClusterArchive
import ClusterBackup
import ClusterClient
import CommandSupport
import Ring
import Standby
import StateMachines
import Synchronization
import TableItems

/// The port from a command to a standby. If the nodes of `--node` fail, it tries the other members in turn.
package final class RemoteStandby: StandbyPort, Sendable {
    private struct State {
        var cluster: ClusterDescription
        /// Counts the failures of calls that any node can serve.
        var turn: Int = 0
        /// Whether the last call was denied.
        var isDenied: Bool = false

        /// The member whose turn it is, or `nil` for the nodes of `--node`.
        var substitute: NodeID? {
            let members = cluster.membership.records.filter { $0.effectiveState.isInRing }
            let place = turn % (members.count + 1)
            return place == 0 ? nil : members[place - 1].id
        }
    }

    private let links: MemberLinks
    private let loop: JobLoop
    private let console: Console
    private let state: Mutex<State>

    package init(_ links: MemberLinks, on loop: JobLoop, console: Console) {
        self.links = links
        self.loop = loop
        self.console = console
        state = Mutex(State(cluster: links.cluster))
    }

    package var link: StandbyLink {
        var limits = FollowerLimits()
        limits.requests.patience = links.timeout
        limits.requests.retryDelay = .milliseconds(200)
        return StandbyLink(self, scheduler: loop, limits: limits)
    }

    /// Returns the failure of a command. `purpose` completes “cannot …”.
    package func failure(_ failure: FollowFailure, to purpose: String) -> CommandFailure {
        let isDenied: Bool = state.withLock { $0.isDenied }
        let status: ExitStatus =
            switch failure {
            case .archive(let cause): cause.status
            case .cluster where isDenied: .denied
            case .cluster(let cause): cause.kind == .refused ? .no : .cannotServe
            }
        return CommandFailure(status, "cannot \(purpose): \(failure).")
    }

    package func describe(then next: @escaping (ApplyResult<ClusterDescription>) -> Void) {
        call(at: nil, then: next) { [self] client in
            let cluster = try await MemberLinks.describe(through: client, timeout: links.timeout)
            guard cluster.configuration.clusterID == links.cluster.configuration.clusterID else {
                throw ApplyFailure(.unavailable, "a node of another cluster answers at the standby's address")
            }
            state.withLock { $0.cluster = cluster }
            return cluster
        }
    }

    package func apply(_ request: ApplyRequest, at member: NodeID?, then next: @escaping (ApplyAnswer) -> Void) {
        let answered: (ApplyResult<ApplyAnswer>) -> Void = { result in
            switch result {
            case .success(let answer): next(answer)
            case .failure(let failure): next(.failed(failure))
            }
        }
        call(at: member, then: answered) { [links] client in
            let answer = try ApplyAnswer(packed: await client.apply(request.packed, timeout: links.timeout))
            // A node that is cut off from the others loses its turn too.
            if case .failed(let failure) = answer, failure.kind == .unavailable { throw failure }
            return answer
        }
    }

    package func addTokens(_ row: ByteBuffer, then next: @escaping (ApplyResult<Void>) -> Void) {
        call(at: nil, then: next) { [console] client in
            var content = row
            let ledger = try StoredAccess(decoding: &content).ledger.withoutPlaintext
            guard ledger != AccessLedger() else { return }
            guard client.configuration.tls != nil else {
                return console.remark("the tokens of the archive are left out, since they need a login over TLS\n")
            }
            let answer = try await client.send(SecurityCommand.restore(ledger))
            guard answer.outcome == .done else {
                let isFinal = answer.outcome == .refused && answer.survey.hasMajority
                throw ApplyFailure(isFinal ? .refused : .unavailable, "the tokens are not stored: \(answer.reason)")
            }
            let lost = answer.lostSigners.map(\.name).joined(separator: ", ")
            guard !lost.isEmpty else { return }
            console.remark("these AWS keys cannot sign here, because the standby lacks the primary's secret: \(lost)\n")
        }
    }

    private func call<Value: Sendable>(
        at member: NodeID?, then next: @escaping (ApplyResult<Value>) -> Void,
        _ work: @escaping @Sendable (ToystoreClient) async throws -> Value
    ) {
        loop.call({ await self.result(of: work, at: member) }, then: next)
    }

    private func result<Value: Sendable>(
        of work: @Sendable (ToystoreClient) async throws -> Value, at member: NodeID?
    ) async -> ApplyResult<Value> {
        let known: State = state.withLock { $0 }
        do {
            var client = links.contact
            if let node = member ?? known.substitute { client = try links.client(of: node, in: known.cluster) }
            let value = try await work(client)
            state.withLock { $0.isDenied = false }
            return .success(value)
        } catch {
            let isDenied = (error as? ClientFailure)?.isDenied == true
            state.withLock { state in
                state.isDenied = isDenied
                if member == nil, state.turn == known.turn { state.turn += 1 }
            }
            if error is DecodingFailure {
                return .failure(ApplyFailure(.refused, "this release cannot read the data (\(error)): use a later one"))
            }
            return .failure(error as? ApplyFailure ?? ApplyFailure(isDenied ? .refused : .unavailable, "\(error)"))
        }
    }
}
