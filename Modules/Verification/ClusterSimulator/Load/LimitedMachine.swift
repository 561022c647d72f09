import Causality
import Coordinator
import NodeRequests
import RPCFraming
import SimulatedNode
import StateMachines

/// The processor and the disk of a host that can be overloaded.
///
/// Like an event loop, the processor works in turns: each handles the events that were waiting when it began.
final class LimitedMachine {
    /// The nanoseconds that it has worked.
    private(set) var busyTime: Int64 = 0
    /// The length of the last turn, and the nodes whose answers have held up clients in it, until somebody takes them.
    var endedTurn: (time: Int64, answering: [NodeID])?
    /// The size and the length of the commit that has begun last, likewise.
    var commit: (byteCount: Int, time: Int64)?
    /// Nanoseconds for each event, for each of its bytes, and for each byte that the disk writes.
    let costs: (event: Int64, byte: Int64, diskByte: Int64)
    private var turn: (eventsLeft: Int, time: Int64) = (0, 0)
    private var answering: [NodeID] = []

    init(costs: (event: Int64, byte: Int64, diskByte: Int64)) {
        self.costs = costs
    }

    /// Returns the time that an event takes, while this many others wait.
    func work(on event: HostEvent, before waiting: Int) -> Int64 {
        let time: Int64 = costs.event + costs.byte * Int64(Self.byteCount(of: event))
        if turn.eventsLeft == 0 { turn = (waiting + 1, 0) }
        turn = (turn.eventsLeft - 1, turn.time + time)
        if case .node(.answered(let frame, let node, _)) = event, frame.kind == .replica,
            CallID(rawValue: frame.requestID).holdsUpClient
        {
            answering.append(node)
        }
        if turn.eventsLeft == 0 { endedTurn = (turn.time, exchange(&answering, with: [])) }
        busyTime += time
        return time
    }

    private static func byteCount(of event: HostEvent) -> Int {
        switch event {
        case .request(.put(let put), _): put.content.byteCount
        case .node(.asked(let frame, _, _)), .node(.answered(let frame, _, _)): frame.payload.readableBytes
        default: 0
        }
    }
}
