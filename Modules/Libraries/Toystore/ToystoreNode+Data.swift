import Causality
public import ClusterClient
import Coordinator
import NodeCore
import NodeRuntime
import StateMachines

extension ToystoreNode {
    /// Performs a read, whichever nodes have the key.
    public func perform(_ request: GetRequest) async throws(ClientFailure) -> ReadResult {
        try request.check()
        if isAccepting, let object = server.readDirectly(request) {
            return ReadResult(object, key: request.key, wall: server.clusterTime(), isFromStore: true)
        }
        switch try await response(to: .get(request)) {
        case .found(let object): return ReadResult(object, key: request.key, wall: server.clusterTime())
        case .absent: return ReadResult(Object(), key: request.key, wall: 0)
        case .failed(let failure): throw .failed(failure)
        case .written: throw .invalid("unexpected response to a read")
        }
    }

    /// Performs a write or a delete, whichever nodes have the key. It is tried once, because only the caller knows
    /// whether it may be repeated.
    public func perform(_ request: PutRequest) async throws(ClientFailure) -> WriteResult {
        try request.check()
        switch try await response(to: .put(request)) {
        case .written(let dot, _): return WriteResult(dot, of: request)
        case .failed(let failure): throw .failed(failure)
        case .found, .absent: throw .failed(.storage("unexpected response to a write", outcome: .unknown))
        }
    }

    /// Gets a page of the whole cluster's keys.
    public func perform(_ request: ListRequest) async throws(ClientFailure) -> KeyPage {
        try request.check()
        let response: ListResponse = try await ask { server, answer in server.service.list(request, completion: answer)
        }
        return try response.mapError(ClientFailure.failed).get()
    }

    private func response(to request: Request) async throws(ClientFailure) -> Response {
        try await ask { server, answer in server.service.serve(request, completion: answer) }
    }
}
