import ClusterArchive
import ClusterBackup
import ClusterClient
import Coordinator
import Ring
import StateMachines
import Synchronization

/// A connection to each member of a cluster, for a backup or a restore. Those to other members than the one that
/// has answered at `--node` use the addresses that they advertise.
package final class MemberLinks: Sendable {
    /// The time limit of a request without `--timeout`. It includes syncs of a busy disk.
    package static let standardTimeout: Duration = .seconds(30)

    /// The client of the nodes that `--node` names.
    package let contact: ToystoreClient
    /// The cluster when the command began.
    package let cluster: ClusterDescription
    package let timeout: Duration
    /// The client of the address at which `--node` names the member that has described the cluster.
    private let reporterClient: ToystoreClient?
    private let clients = Mutex<[Endpoint: ToystoreClient]>([:])
    /// The members that have denied their last request.
    private let denials = Mutex<[NodeID: ClientFailure]>([:])

    /// Gets the description of the cluster through `contact`.
    init(through contact: ToystoreClient, timeout: Duration) async throws(ClientFailure) {
        self.contact = contact
        self.timeout = timeout
        cluster = try await Self.describe(through: contact, timeout: timeout)
        // A client of several nodes changes between them, so it cannot carry the requests for one.
        let given: [ToystoreClient] = try contact.clientsOfGivenAddresses()
        reporterClient = given.count == 1 ? given[0] : await Self.find(cluster.reporter, among: given, timeout: timeout)
    }

    /// Returns the cluster as it is now.
    package func describe() async throws(ClientFailure) -> ClusterDescription {
        try await Self.describe(through: contact, timeout: timeout)
    }

    /// Sends a request to a member of `cluster`. A failure to reach it is a response too.
    package func ask(
        _ request: BackupRequest, in cluster: ClusterDescription, within limit: Duration? = nil
    ) async -> BackupResponse {
        let timeout = limit ?? timeout
        denials.withLock { $0[request.member] = nil }
        do throws(ClientFailure) {
            return try await Self.send(request, through: try client(of: request.member, in: cluster), timeout: timeout)
        } catch let failure where failure.isDenied {
            denials.withLock { $0[request.member] = failure }
            return .failed("\(failure)")
        } catch .unreachable(let nodes) {
            return .failed("it cannot be reached" + (nodes.first.map { " at \($0.endpoint)" } ?? ""))
        } catch .noAnswer {
            return .failed("it does not answer")
        } catch {
            return .failed("\(error)")
        }
    }

    /// Sends requests at the same time, and returns the responses in their order. `observe` gets each as it arrives.
    package func ask(
        all requests: [BackupRequest], in cluster: ClusterDescription, within limit: Duration? = nil,
        observe: (BackupRequest, BackupResponse) -> Void = { _, _ in }
    ) async -> [BackupResponse] {
        await withTaskGroup(of: (Int, BackupResponse).self) { group in
            for (index, request) in requests.enumerated() {
                group.addTask { (index, await self.ask(request, in: cluster, within: limit)) }
            }
            var responses = [BackupResponse](repeating: .busy, count: requests.count)
            for await (index, response) in group {
                observe(requests[index], response)
                responses[index] = response
            }
            return responses
        }
    }

    /// Throws if the member that `--node` names has denied its last request, or all of these members have. Another
    /// attempt would not help then.
    package func checkAccess(to members: [NodeID]) throws(ClientFailure) {
        let denied: [NodeID: ClientFailure] = denials.withLock { $0 }
        let isUnanimous: Bool = members.allSatisfy { denied[$0] != nil }
        if let denial = denied[cluster.reporter] ?? (isUnanimous ? members.first.flatMap { denied[$0] } : nil) {
            throw denial
        }
    }

    func close() async {
        await reporterClient?.close()
        for client in clients.withLock({ Array($0.values) }) { await client.close() }
    }

    package func client(of member: NodeID, in cluster: ClusterDescription) throws(ClientFailure) -> ToystoreClient {
        if member == self.cluster.reporter, let reporterClient { return reporterClient }
        guard let endpoint = cluster.membership[member]?.endpoint else { return contact }
        if let client = clients.withLock({ $0[endpoint] }) { return client }
        // A client connects with its first request, so one that loses a race here needs no closing.
        let client = try ToystoreClient(nodes: [endpoint], configuration: contact.configuration)
        return clients.withLock { clients in
            let kept = clients[endpoint] ?? client
            clients[endpoint] = kept
            return kept
        }
    }

    /// Returns the one of some clients whose node answers as a member, if any does. Closes the others.
    private static func find(
        _ member: NodeID, among clients: [ToystoreClient], timeout: Duration
    ) async -> ToystoreClient? {
        let found: ToystoreClient? = await withTaskGroup(of: ToystoreClient?.self) { group in
            for client in clients {
                group.addTask {
                    (try? await describe(through: client, timeout: timeout).reporter) == member ? client : nil
                }
            }
            defer { group.cancelAll() }
            for await case let client? in group { return client }
            return nil
        }
        for client in clients where client !== found { await client.close() }
        return found
    }

    /// Returns the cluster of a client's nodes.
    package static func describe(
        through client: ToystoreClient, timeout: Duration
    ) async throws(ClientFailure) -> ClusterDescription {
        let response = try await send(BackupRequest(.describe, to: .zero), through: client, timeout: timeout)
        guard case .cluster(let cluster) = response else {
            throw .failed(.invalid("the node does not describe its cluster: \(response.problem)"))
        }
        return cluster
    }

    /// Sends a request, and repeats it for a few seconds while the member is busy.
    private static func send(
        _ request: BackupRequest, through client: ToystoreClient, timeout: Duration
    ) async throws(ClientFailure) -> BackupResponse {
        var payload = ByteBuffer()
        request.encode(into: &payload)
        var policy: RetryPolicy = .brief
        repeat {
            var bytes: ByteBuffer = try await client.backup(payload, timeout: timeout)
            guard let response = try? BackupResponse(decoding: &bytes) else {
                return .failed("this release of toystore cannot read its answer")
            }
            guard response == .busy else { return response }
            // The member has too many requests in progress, and does not announce when one ends.
        } while await policy.pause()
        return .busy
    }
}

extension ConnectionOptions {
    /// Runs `body` with connections to all members. `purpose` completes the error message “cannot …”.
    package func withMembers<Value>(
        on console: Console, to purpose: String, _ body: (MemberLinks) async throws -> Value
    ) async throws(CommandFailure) -> Value {
        let result = try await withClient(on: console, to: purpose, unanswered: "Try again, or use another --node.") {
            (client) async throws(ClientFailure) -> Result<Value, any Error> in
            let links: MemberLinks = try await MemberLinks(
                through: client, timeout: timeout ?? MemberLinks.standardTimeout)
            let result: Result<Value, any Error>
            do {
                result = .success(try await body(links))
            } catch {
                result = .failure(error)
            }
            await links.close()
            return result
        }
        do {
            return try result.get()
        } catch {
            throw CommandFailure(error, to: purpose)
        }
    }
}
