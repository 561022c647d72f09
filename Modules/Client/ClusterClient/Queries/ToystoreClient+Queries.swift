import Coordinator
import KeyQueries
import RPCFraming
import StateMachines

extension ToystoreClient {
    /// Gets a page of keys in their order. If its node fails, the request is sent to another one.
    public func perform(_ request: RangeRequest) async throws(ClientFailure) -> RangePage {
        try KeyQuery.range(request).check()
        let answer: Answer = try await ask(
            Question(kind: .keys, deadline: deadline(of: request.options)) { terms, payload in
                var request: RangeRequest = request
                terms.apply(to: &request.options)
                KeyQuery.range(request).encode(into: &payload)
            })
        guard case .range(let listed) = answer.queried else { throw answer.malformed(.invalid("answer to a listing")) }
        // Otherwise, a listing would never end.
        if let next = listed.next, next == request.after { throw answer.malformed(.invalid("cursor")) }
        return RangePage(listed, for: request)
    }

    /// Gets a page of a feed, over a second connection to the node. If the node fails, the request is sent to another
    /// one for the rest of its wait, and later requests try the failed node last.
    public func perform(_ request: ChangesRequest) async throws(FeedFailure) -> ChangePage {
        let answer: Answer
        do throws(ClientFailure) {
            try KeyQuery.changes(request).check()
            let timeout: Duration = configuration.timeout
            answer = try await ask(
                Question(kind: .keys, target: .feed, deadline: deadline(after: timeout).advanced(by: request.wait)) {
                    terms, payload in
                    var request: ChangesRequest = request
                    request.wait = min(request.wait, max(terms.timeLeft - timeout, .zero))
                    KeyQuery.changes(request).encode(into: &payload)
                })
        } catch {
            throw .failed(error)
        }
        switch answer.queried {
        case .changes(let listed): return ChangePage(listed)
        case .resync(let reason): throw .resync(reason)
        case .range, .key, .failed, nil: throw .failed(answer.malformed(.invalid("answer to a feed")))
        }
    }
}
