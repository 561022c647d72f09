import Causality
import ClusterClient
import Coordinator
import NodeControl
import NodeGate
import NodeRuntime
import StateMachines

extension ToystoreNode {
    /// Performs a read, whichever nodes have the key.
    public func perform(_ request: GetRequest) async throws(ClientFailure) -> ReadResult {
        try request.check()
        let admitted = try admit(.get(request))
        if isAccepting, let object = server.readDirectly(admitted) {
            return ReadResult(object, key: request.key, wall: server.clusterTime(), isFromStore: true)
        }
        // A later time could hide a value that the node has found live, and whose expiry it has not made final.
        let wall = server.clusterTime()
        switch try await response(to: admitted) {
        case .found(let object): return ReadResult(object, key: request.key, wall: wall)
        case .absent: return ReadResult(Object(), key: request.key, wall: 0)
        case .failed(let failure): throw .failed(failure)
        case .written, .returned: throw .invalid("unexpected response to a read")
        }
    }

    /// Performs a write or a delete, whichever nodes have the key. It is tried once, because only the caller knows
    /// whether it may be repeated.
    public func perform(_ request: PutRequest) async throws(ClientFailure) -> WriteResult {
        try request.check()
        if let result = try await performIfConditional(request) { return result }
        switch try await response(to: admit(.put(request))) {
        case .written(let dot, _), .returned(_, _, let dot?): return WriteResult(dot, of: request)
        case .failed(let failure): throw .failed(failure)
        case .found, .absent, .returned:
            throw .failed(.storage("unexpected response to a write", outcome: .unknown))
        }
    }

    /// Performs an atomic operation, whichever nodes have the key. It is tried once.
    public func perform(_ request: AtomicRequest) async throws(AtomicFailure) -> AtomicResult {
        do throws(ClientFailure) {
            let command: AtomicCommand = try request.command()
            let response = try await response(to: admit(.atomic(command)))
            if case .failed(let failure) = response { throw .failed(failure) }
            guard let result = AtomicResult(response, to: command) else {
                throw .failed(.storage("unexpected response to an atomic operation", outcome: .unknown))
            }
            return result
        } catch {
            throw AtomicFailure(error)
        }
    }

    /// Gets a page of the whole cluster's keys.
    public func perform(_ request: ListRequest) async throws(ClientFailure) -> KeyPage {
        try request.check()
        return try await answer(to: .list(request)).mapError(ClientFailure.failed).get()
    }

    private func admit(_ request: KeyRequest) throws(ClientFailure) -> AdmittedRequest {
        do {
            return try server.gate.admit(request, in: RequestContext(via: .embedded))
        } catch {
            throw ClientFailure(refused: error)
        }
    }

    private func response(to admitted: AdmittedRequest) async throws(ClientFailure) -> KeyResponse {
        try await ask { answer in admitted.serve(completion: answer) }
    }
}
