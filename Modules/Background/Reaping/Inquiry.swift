import ReplicaHandoff
import StateMachines

/// A key's token and the hash of its object.
typealias Entry = OfferRequest.Entry

/// Requests to several members at once, and their answers so far.
struct Inquiry: Sendable {
    /// A member's answer. It is `failed` until one arrives.
    typealias Answer = (node: NodeID, response: HandoffResponse)

    /// The answers, in the order of the requests.
    private(set) var answers: [Answer] = []
    /// The index of each answer that has not arrived. Only looked up, never iterated.
    private var outstanding: [TransferTicket: Int] = [:]
    let deadline: Instant

    /// Sends the requests.
    init(
        _ requests: [(NodeID, HandoffRequest)], until deadline: Instant, _ tickets: inout TicketSource,
        into effects: inout Effects<TransferEffect>
    ) {
        self.deadline = deadline
        for (node, request) in requests {
            let ticket = tickets.next()
            outstanding[ticket] = answers.count
            answers.append((node, .failed))
            effects.emit(.send(request, to: node, ticket))
        }
    }

    /// Returns whether all answers have arrived, or the time for them is over.
    func isOver(at now: Instant) -> Bool {
        outstanding.isEmpty || deadline <= now
    }

    /// Records an event if it is the result of one of the requests. This node's own store answers those to itself.
    mutating func record(_ event: TransferEvent) {
        switch event {
        case .answered(let ticket, let response, _): record(response, for: ticket)
        case .stored(let ticket, let answer): record(HandoffResponse(answer), for: ticket)
        case .failed(let ticket): record(.failed, for: ticket)
        default: break
        }
    }

    private mutating func record(_ response: HandoffResponse, for ticket: TransferTicket) {
        if let index = outstanding.removeValue(forKey: ticket) { answers[index].response = response }
    }
}
