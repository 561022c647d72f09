import Coordinator
import NodeCore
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
}
