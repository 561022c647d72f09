import Ring
import StateMachines

/// Questions to several members at once, and their answers so far.
struct Inquiry<Question: PeerQuestion>: Sendable {
    /// A member's answer; `nil` if it has given none.
    typealias Reply = (node: NodeID, answer: Question.Answer?)

    /// The replies, in the order of the questions.
    private(set) var replies: [Reply] = []
    /// The index of each reply that has not arrived. Only looked up, never iterated.
    private var outstanding: [TransferTicket: Int] = [:]
    let deadline: Instant

    /// Sends the questions.
    init(
        _ questions: [(NodeID, Question)], under epoch: RingEpoch, until deadline: Instant,
        _ tickets: inout TicketSource, into effects: inout Effects<TransferEffect>
    ) {
        self.deadline = deadline
        for (node, question) in questions {
            let ticket = tickets.next()
            outstanding[ticket] = replies.count
            replies.append((node, nil))
            effects.emit(.send(question.request(under: epoch), to: node, ticket))
        }
    }

    /// Returns whether all replies have arrived, or the time for them is over.
    func isOver(at now: Instant) -> Bool {
        outstanding.isEmpty || deadline <= now
    }

    /// Records an event if it is the result of one of the questions. This node's own store answers those to itself.
    mutating func record(_ event: TransferEvent) {
        guard let (ticket, reply) = Question.result(in: event), let index = outstanding.removeValue(forKey: ticket)
        else { return }
        replies[index].answer = reply.answer
    }
}
