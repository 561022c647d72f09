import Causality
import Coordinator
import NodeControl
import Ring
import SimulatedNode
import StateMachines
import Testing

@testable import ClusterSimulator

/// Requests of clients and operators to a virtual cluster.
extension VirtualCluster {
    /// Sends a request to a node without waiting. ``answer(to:)`` returns the response.
    func submit(_ request: KeyRequest, to index: Int) -> Int { script.submit(request, to: index) }

    func answer(to client: Int) -> KeyResponse? { script.responses[client] }

    /// Sends a request to a node, and waits for the response. Checks that it arrives by the request's deadline.
    func ask(_ request: KeyRequest, of index: Int) throws -> KeyResponse {
        let client = submit(request, to: index)
        let timeout = Duration.nanoseconds(request.timeout ?? 5_000_000_000)
        let isAnswered = run(within: timeout) { answer(to: client) != nil }
        #expect(isAnswered, "host \(index) has not answered by the deadline; seed \(seed)")
        return try #require(answer(to: client))
    }

    func get(_ key: String, of index: Int, _ options: RequestOptions = RequestOptions()) throws -> KeyResponse {
        try ask(.get(GetRequest(key: ByteBuffer(string: key), options: options)), of: index)
    }

    func put(
        _ key: String, _ value: String, of index: Int, seeing: WriteContext = .everythingHere,
        _ options: RequestOptions = RequestOptions()
    ) throws -> KeyResponse {
        try ask(Self.write(key, value, seeing: seeing, options), of: index)
    }

    static func write(
        _ key: String, _ value: String, seeing: WriteContext = .everythingHere,
        _ options: RequestOptions = RequestOptions()
    ) -> KeyRequest {
        .put(
            PutRequest(
                key: ByteBuffer(string: key),
                content: .value(ByteBuffer(string: value), contentType: "text/plain"), seeing: seeing,
                options: options))
    }

    /// Has an operator plan changes at a node, and apply the plan there. Returns the number of the request, whose
    /// result will be in ``commits``.
    @discardableResult
    func apply(
        _ changes: [MembershipChange], through index: Int, accepting risks: Set<MembershipPlan.Risk> = []
    ) throws -> UInt64 {
        let node = try #require(hosts[index].node)
        return commit(PlanCommit(try node.plan(changes).token, accepting: risks), through: index)
    }

    /// Has an operator apply a plan at a node. Returns the same as ``apply(_:through:accepting:)``.
    func commit(_ order: PlanCommit, through index: Int) -> UInt64 { world.commit(order, at: hosts[index]) }
}

extension KeyResponse {
    /// The values of a read, sorted; empty if there are none.
    var values: [String]? {
        switch self {
        case .found(let object):
            object.siblings.compactMap { sibling in
                if case .value(let bytes, _) = sibling.content { String(buffer: bytes) } else { nil }
            }.sorted()
        case .absent: []
        case .written, .returned, .failed: nil
        }
    }

    var context: CausalContext? {
        if case .found(let object) = self { object.context } else { nil }
    }

    var failure: RequestFailure? {
        if case .failed(let failure) = self { failure } else { nil }
    }
}
