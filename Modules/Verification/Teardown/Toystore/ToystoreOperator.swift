import ClusterClient
import ClusterMessages
import Coordinator
import Foundation
import NIOCore
import StateMachines

/// An operator who asks one Toystore node about its cluster, and changes the membership through it.
package struct ToystoreOperator: Sendable {
    /// The node has not answered.
    package struct Silence: Error, CustomStringConvertible {
        package let node: String
        let reason: String

        package var description: String { "\(node) does not answer: \(reason)" }
    }

    private let name: String
    private let endpoint: Endpoint
    private let timeout: Duration

    /// Creates an operator of the node with this name, who waits up to `timeout` for each answer.
    package init(of name: String, at endpoint: Endpoint, timeout: Duration) {
        self.name = name
        self.endpoint = endpoint
        self.timeout = timeout
    }

    init(of host: TestHost) {
        self.init(of: host.name, at: Endpoint(host: host.address, port: host.port), timeout: .seconds(5))
    }

    /// Returns the members, as the node sees them.
    package func status() async throws -> ClusterStatus {
        try await ask { try await $0.status() }
    }

    /// Returns the owners of every partition, as the node sees them.
    package func ring() async throws -> RingStatus {
        try await ask { try await $0.ring() }
    }

    /// Returns the values of all keys, as a local quorum of the node's site has them.
    func localValues() async throws -> [String: Set<String>] {
        try await ask { client in
            var values: [String: Set<String>] = [:]
            for try await entry in client.entries(prefix: "", options: .local) {
                values[String(buffer: entry.key)] = Set(entry.read?.values.map { String(buffer: $0.bytes) } ?? [])
            }
            return values
        }
    }

    /// Plans a change of the membership, and commits the plan. Fails if it has risks.
    package func apply(_ change: RequestedChange) async throws {
        var answer = try await ask { try await $0.plan([change]) }
        if let plan = answer.plan {
            answer = try await ask { try await $0.commit(plan) }
        }
        guard answer.outcome == .applied else {
            let risks = (answer.plan?.refused ?? []).map { "; \($0.detail)" }.joined()
            throw HostFailure("\(name) does not apply the change \(change): \(answer.detail)\(risks)")
        }
    }

    /// Stops the node's process, if the node has left the cluster and the others have all of its data.
    package func stopFormerMember() async throws -> MembershipAnswer {
        let json = try await ask { try await $0.stopFormerMember() }
        return try JSONDecoder().decode(MembershipAnswer.self, from: Data(json.readableBytesView))
    }

    private func ask<Reply>(_ request: (ToystoreClient) async throws -> Reply) async throws -> Reply {
        var configuration = ClientConfiguration()
        configuration.timeout = timeout
        let client = try ToystoreClient(nodes: [endpoint], configuration: configuration)
        do {
            let reply = try await request(client)
            await client.close()
            return reply
        } catch {
            await client.close()
            try Task.checkCancellation()
            throw Silence(node: name, reason: "\(error)")
        }
    }
}
