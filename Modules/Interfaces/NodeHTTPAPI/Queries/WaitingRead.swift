import Causality
import Coordinator
import HTTPServing
import KeyQueries
import NIOHTTP1
import StateMachines

/// A read with `wait`. Its `If-None-Match` says what the client has, and so what it waits for.
struct WaitingRead {
    let wait: KeyWait
    /// Without `If-None-Match`, which the node has judged when it answers.
    private var presentation: Presentation
    /// The client's tag. Of several, it is not known which one is current.
    private var tag: String?

    init(_ get: GetRequest, as presentation: Presentation, for time: Duration) {
        self.presentation = presentation
        var condition: KeyWait.Condition = .hasValue
        var valueCount: Int?
        switch self.presentation.ifNoneMatch.take() {
        case .any:
            condition = .hasNoValue
        case .list(let tags):
            let valid: [(text: String, context: CausalContext, valueCount: Int?)] = tags.compactMap { tag in
                tag.reading(of: get.key).map { (tag.text, $0.context, $0.valueCount) }
            }
            if !valid.isEmpty { condition = .changed(since: valid.map(\.context)) }
            if valid.count == 1 { (tag, valueCount) = (valid[0].text, valid[0].valueCount) }
        case nil:
            break
        }
        wait = KeyWait(
            get, until: condition, for: time, ofLastWrite: presentation.resolution == .latest, valueCount: valueCount)
    }

    /// Returns the response, given the read that has met the condition, or `nil` if the time is over.
    func reply(to response: KeyResponse?, at time: UInt64, from api: HTTPAPI) -> Reply {
        var reply: Reply
        if let response {
            reply = api.reply(to: wait.get.key, response, at: time, as: presentation)
        } else if wait.condition == .hasValue {
            reply = .noValue
        } else {
            reply = Reply(.notModified)
            reply.fields[.eTag] = tag.map { "\"\($0)\"" }
        }
        // A cache that kept it would add its own If-None-Match to the next request, and so change what that waits for.
        reply.fields[.cacheControl] = nil
        return reply
    }
}
