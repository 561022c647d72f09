import ClusterBackup
import ClusterClient
import CommandSupport
import Ring
import StateMachines
import Synchronization
import TableTriggers

/// Calls DynamoDB's interface at one member, and at the next one after each failure. A member that is cut off still
/// answers, so the client's own failover would stay with it.
final class RotatingMembers: StreamEndpoint {
    private struct State {
        var cluster: ClusterDescription
        /// It selects a member, or with 0 the nodes of `--node`.
        var turn: Int = 0
        var describedTurn: Int = 0
    }

    private let links: MemberLinks
    private let timeout: Duration
    private let state: Mutex<State>

    init(_ links: MemberLinks, timeout: Duration) {
        (self.links, self.timeout) = (links, timeout)
        state = Mutex(State(cluster: links.cluster))
    }

    func call(_ operation: String, _ members: [(String, JSONSlice?)], within limit: Duration?)
        async throws(StreamFailure) -> JSONSlice
    {
        let before: State = state.withLock { $0 }
        let body: ByteBuffer = ByteBuffer(bytes: JSONSlice(members: members).bytes)
        var failure: StreamFailure
        do throws(ClientFailure) {
            let client: ToystoreClient = try client(in: before)
            let (status, json) = try await client.callTables(
                operation, body: body, timeout: min(limit ?? timeout, timeout))
            let reply: JSONSlice = JSONSlice(bytes: Array(json.readableBytesView)[...])
            if status == 200 {
                if limit == nil, before.describedTurn != before.turn { await learnMembers(from: client) }
                return reply
            }
            failure = Self.failure(reply, status: status)
        } catch {
            failure = error.isDenied ? .denied("\(error)") : .unavailable("\(error)")
        }
        if case .unavailable = failure { state.withLock { $0.turn = max($0.turn, before.turn + 1) } }
        throw failure
    }

    private func client(in state: State) throws(ClientFailure) -> ToystoreClient {
        let members: [NodeID] = state.cluster.membership.records.filter(\.effectiveState.isInRing).map(\.id)
        let place: Int = state.turn % (members.count + 1)
        return place == 0 ? links.contact : try links.client(of: members[place - 1], in: state.cluster)
    }

    /// A trigger can outlast all members that it has begun with.
    private func learnMembers(from client: ToystoreClient) async {
        let cluster: ClusterDescription? = try? await MemberLinks.describe(through: client, timeout: timeout)
        state.withLock { $0 = State(cluster: cluster ?? $0.cluster, turn: $0.turn, describedTurn: $0.turn) }
    }

    private static func failure(_ reply: JSONSlice, status: Int) -> StreamFailure {
        let message: String = (reply["message"] ?? reply["Message"])?.string ?? "the status is \(status)"
        switch reply["__type"]?.string?.split(separator: "#").last ?? "" {
        case "ExpiredIteratorException": return .expiredIterator
        case "TrimmedDataAccessException": return .trimmed
        case "ResourceNotFoundException": return .forgotten
        case "AccessDeniedException", "ExpiredTokenException", "UnrecognizedClientException": return .denied(message)
        case "ThrottlingException", "LimitExceededException": return .unavailable(message)
        default: return status >= 500 ? .unavailable(message) : .refused(message)
        }
    }
}

extension CommandFailure {
    /// `purpose` completes “cannot …”.
    init(_ failure: StreamFailure, to purpose: String) {
        switch failure {
        case .denied(let reason):
            self.init(
                .denied,
                "cannot \(purpose): \(reason). Use a token that may read the table, and a name of your own. A token that "
                    + "may write the table can also --remove the trigger of another creator, or --take-over its position."
            )
        case .unavailable(let reason), .refused(let reason): self.init(.cannotServe, "cannot \(purpose): \(reason).")
        case .expiredIterator, .trimmed, .forgotten:
            self.init(.cannotServe, "cannot \(purpose): the stream has changed meanwhile. Try again.")
        }
    }
}
