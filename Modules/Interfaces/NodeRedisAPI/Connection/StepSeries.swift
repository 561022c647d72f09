import NodeControl
import NodeGate

/// The requests that a connection has collected, to pass the gate together. It can be used again once it is sent.
final class StepSeries {
    /// The most requests in a series, if they never wait at the gate.
    private static let usualLimit: Int = 32

    /// A time after the commands have arrived, and before the node gets their requests, in milliseconds since 1970.
    private(set) var time: UInt64 = 0
    private var requests: RequestSeries = RequestSeries()
    private var caller: Requester?
    private var room: Int = 0

    var isFull: Bool { room <= 0 }

    func begin(by caller: Requester?, for line: WaitingLine?, at time: UInt64) {
        (self.caller, room, self.time) = (caller, line?.seriesLimit ?? Self.usualLimit, time)
    }

    /// Adds the request of a step if it is like the others, and returns whether it is.
    func append(_ step: Pipeline.Step) -> Bool {
        guard step.caller === caller, requests.append(step.request, tag: step.tag) else { return false }
        room -= 1
        return true
    }

    func send(through line: WaitingLine?, to gate: Gate, for recipient: any SeriesCaller) {
        gate.serve(requests, in: RequestContext(via: .redis, by: caller.take(), in: line), for: recipient)
        requests.removeAll()
    }
}
