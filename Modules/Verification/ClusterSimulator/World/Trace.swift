import Coordinator
import NodeControl
import RPCFraming
import Ring
import SimulatedNode
import StateMachines

/// What has happened in a world: a hash of all events, and the faults for the story of a violation.
struct Trace {
    private static let incidentLimit = 4096

    private(set) var hash = TraceHash()
    var eventCount = 0
    /// Receives a line of text for each event.
    var printer: ((String) -> Void)?
    /// The faults and their ends.
    private(set) var incidents: [(time: Int64, what: String)] = []

    /// Records a fault or its end.
    mutating func report(_ what: String, at now: Int64) {
        if incidents.count < Self.incidentLimit {
            incidents.append((now, what))
        }
        printer?("\(Instant(nanoseconds: now)) \(what)")
    }

    /// Adds an event of a node.
    mutating func note(_ event: NodeEvent, at host: SimulatedHost, _ now: Int64) {
        switch event {
        case .datagram(let bytes, _): note(3, at: host, now, bytes)
        case .asked(let frame, _, _): note(4, at: host, now, frame.payload)
        case .answered(let frame, _, _): note(5, at: host, now, frame.payload)
        case .pushPullAnswered(let frame): note(6, at: host, now, frame.payload)
        case .notSent(let frame, _, _): note(7, at: host, now, frame.payload)
        case .reached(let node, let lane): note(8 &+ UInt64(lane ?? 0) << 4 &+ node.low << 8, at: host, now)
        case .lost(let node, let lane): note(9 &+ UInt64(lane ?? 0) << 4 &+ node.low << 8, at: host, now)
        case .contacted(let node): note(13 &+ node.low << 8, at: host, now)
        case .repair: note(15, at: host, now)
        case .start: note(10, at: host, now)
        case .finish: note(12, at: host, now)
        case .request(let request, _): note(11, at: host, now, request.key)
        case .list(let request, _): note(16 &+ request.cursor << 8, at: host, now, request.prefix)
        case .commit(let order, _): note(14 &+ (order.token.changes.first?.member.low ?? 0) << 8, at: host, now)
        }
        printer?("\(Instant(nanoseconds: now)) host \(host.index) < \(event)")
    }

    /// Adds an event to the hash. The kinds are arbitrary numbers, so that different events have different hashes.
    mutating func note(_ kind: UInt64, at host: SimulatedHost, _ now: Int64, _ bytes: ByteBuffer? = nil) {
        hash.mix(UInt64(bitPattern: now) ^ UInt64(host.index) << 56)
        hash.mix(kind)
        if let bytes { hash.mix(bytes) }
    }
}
