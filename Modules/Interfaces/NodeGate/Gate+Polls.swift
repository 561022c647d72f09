import Coordinator
import KeyQueries
import StateMachines

/// What the members that can be reached have answered to a `RedisQuestion`.
package struct PollResult: Sendable {
    package var answers: [NodeID: RedisAnswer]
    /// Why answers are missing, if any are.
    package var failure: RequestFailure?

    package init(answers: [NodeID: RedisAnswer] = [:], failure: RequestFailure? = nil) {
        (self.answers, self.failure) = (answers, failure)
    }
}

/// The way from a node's Redis port to those of all members.
package protocol PollService: Sendable {
    /// Answers for this node. It must return at once.
    typealias Respondent = @Sendable (RedisQuestion) -> [RedisAnswer.Entry]

    /// Asks all members, including this one. Calls `completion` once, on any thread.
    func poll(_ question: RedisQuestion, completion: @escaping @Sendable (PollResult) -> Void)

    func addRespondent(_ respondent: @escaping Respondent)
}

extension Gate {
    /// Admits and asks a question. Unless it throws, it calls `completion` once, on any thread.
    package func poll(
        _ question: RedisQuestion, in context: RequestContext, completion: @escaping @Sendable (PollResult) -> Void
    ) throws(GateRefusal) {
        switch question {
        case .channels(let prefix): try admit(ClientOperation(.subscribe, of: .prefix(prefix)), in: context)
        case .subscribers(let channels):
            for channel in channels { try admit(ClientOperation(.subscribe, of: .key(channel)), in: context) }
        case .clients, .atomic(.clients): try admit(ClientOperation(.connections), in: context)
        case .atomic: try admit(ClientOperation(.subscribe, of: .atomicDatabase(nil)), in: context)
        // Of the patterns, clients only get the number. All that have logged in share the scripts.
        case .patterns, .host, .script, .flushScripts, .candidate: try admit(ClientOperation(.status), in: context)
        }
        guard let service = node as? any PollService else {
            throw .unsupported("the service behind this port does not have channels")
        }
        guard case .channels = question, let caller = context.caller else {
            return service.poll(question, completion: completion)
        }
        // A pattern is admitted with the grant for database 0, although it may match channels of the others.
        service.poll(question) { result in
            var result: PollResult = result
            for (member, answer) in result.answers {
                guard let entries = answer.entries else { continue }
                result.answers[member] = RedisAnswer(entries.filter { !caller.isBlind(to: $0.name) })
            }
            completion(result)
        }
    }

    package func addRespondent(_ respondent: @escaping PollService.Respondent) {
        (node as? any PollService)?.addRespondent(respondent)
    }
}

extension Requester {
    /// Whether its grants allow a listing of all keys. Trying that would count as a denial.
    package var mayListAllKeys: Bool { may(ClientOperation(.list, of: .all)) }
}
