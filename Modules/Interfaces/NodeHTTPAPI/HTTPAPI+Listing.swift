import ConnectionAdmission
import Coordinator
import HTTPServing
import KeyQueries
import NodeGate

extension HTTPAPI {
    /// Lists all pages from the request's cursor on, one line for each. Passes them to `send`, and returns the last
    /// one, or the failure that has ended the listing. Throws if the task is cancelled, or a page is refused.
    func listAll(_ request: ListRequest, note: String?, in client: RequestContext, send: PartSender) async throws
        -> Reply
    {
        var request = request
        while true {
            let response = try await gate.answer(to: .list(request), in: client)
            let line = Reply(listing: response, note: note, asLine: true)
            guard case .success(let page) = response, let next = page.next else { return line }
            try await send(line)
            request.cursor = next
        }
    }

    /// Lists all pages in the same way, in the order of the keys.
    func listAll(_ request: RangeRequest, as style: PageStyle, in client: RequestContext, send: PartSender) async throws
        -> Reply
    {
        var request: RangeRequest = request
        while true {
            let answer: QueryAnswer = withinBudget(try await gate.answer(to: KeyQuery.range(request), in: client))
            let line: Reply = Reply(range: answer, includesValues: request.includesValues, as: style, asLine: true)
            guard case .range(let page) = answer, let next = page.next else { return line }
            try await send(line)
            request.after = next
        }
    }

    /// Returns the answer, or a rejection instead of a page with keys if unread responses have used up their budget.
    /// One write can wake thousands of requests, each of which had room when it began.
    func withinBudget(_ answer: QueryAnswer) -> QueryAnswer {
        let hasKeys: Bool =
            switch answer {
            case .range(let page): !page.entries.isEmpty
            case .changes(let page): !page.changes.isEmpty
            case .key, .resync, .failed: false
            }
        guard hasKeys, !answers.haveRoom else { return answer }
        return .failed(.busy(retryAfterMilliseconds: configuration.retryAfterMilliseconds))
    }
}
