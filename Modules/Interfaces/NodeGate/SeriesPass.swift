import Coordinator
import LoadControl
import NodeControl

/// The requests of a series that are in service with one ticket. It gives their room back as the responses pass.
final class SeriesPass: SeriesCaller {
    private let ticket: Ticket
    private let traffic: Traffic
    private let caller: any SeriesCaller

    init(_ ticket: Ticket, in traffic: Traffic, for caller: any SeriesCaller) {
        self.ticket = ticket
        self.traffic = traffic
        self.caller = caller
    }

    func receive(_ responses: [TaggedResponse]) {
        guard !responses.isEmpty else { return }
        traffic.leave(ticket, count: responses.count, valueBytes: responses[responses.count - 1].response.readByteCount)
        caller.receive(responses)
    }
}
