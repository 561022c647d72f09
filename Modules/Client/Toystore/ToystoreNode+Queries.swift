import ClusterClient
import Coordinator
import KeyQueries
import NodeControl
import NodeGate
import NodeRuntime

extension ToystoreNode {
    /// Gets a page of the whole cluster's keys, in their order.
    public func perform(_ request: RangeRequest) async throws(ClientFailure) -> RangePage {
        guard case .range(let listed) = try await answer(to: .range(request)) else {
            throw .invalid("unexpected response to a listing")
        }
        return RangePage(listed, for: request)
    }

    /// Gets a page of the whole cluster's changes.
    public func perform(_ request: ChangesRequest) async throws(FeedFailure) -> ChangePage {
        let queried: QueryAnswer
        do {
            queried = try await answer(to: .changes(request))
        } catch {
            throw .failed(error)
        }
        switch queried {
        case .changes(let listed): return ChangePage(listed)
        case .resync(let reason): throw .resync(reason)
        case .range, .key, .failed: throw .failed(.invalid("unexpected response to a feed"))
        }
    }

    /// Passes a query through the gate, and returns its answer. Unlike `Gate.answer`, it cannot overtake a stop.
    private func answer(to query: KeyQuery) async throws(ClientFailure) -> QueryAnswer {
        try query.check()
        var open: OpenQuery?
        defer { open?.cancel() }
        let result: Result<QueryAnswer, GateRefusal> = try await ask { done in
            do throws(GateRefusal) {
                open = try server.gate.begin(query, in: RequestContext(via: .embedded)) { done(.success($0)) }
            } catch {
                done(.failure(error))
            }
        }
        open = nil
        let queried: QueryAnswer = try result.mapError(ClientFailure.init(refused:)).get()
        if case .failed(let failure) = queried { throw .failed(failure) }
        return queried
    }
}
