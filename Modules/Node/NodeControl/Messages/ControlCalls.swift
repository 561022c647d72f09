import Gossip
import NodeRequests
import RPCFraming
import ReplicaSync
import Ring
import StateMachines

/// The requests between a control plane and other nodes that are in flight, in both directions.
///
/// ```
///   own requests:     begin ──► frame ──► answered, notSent, lost or expire ──► outcome ──► control plane
///   others' requests: frame ──► read(question:) ──► event ──► control plane ──► response to the caller
/// ```
/// This type assigns the IDs of requests and decides when one has failed. Each request that was begun has exactly one
/// outcome.
package struct ControlCalls {
    /// The purpose of a request.
    package enum Purpose: Hashable, Sendable {
        /// To exchange memberships.
        case exchange
        /// To carry out an effect of a transfer machine.
        case handoff(ControlTicket)
        /// To get the other node's statistics. The driver chooses the number, which identifies who wants them.
        case statistics(UInt64)
        /// To get the answer to a `CopyQuery` for an operator. The driver chooses the number.
        case report(UInt64)
        /// To have the other node merge entries for an operator. The driver chooses the number.
        case delivery(UInt64)

        /// The time after which the request has failed.
        package var timeout: Duration {
            switch self {
            case .exchange: .seconds(5)
            case .handoff, .delivery: .seconds(60)
            case .statistics: .seconds(1)
            case .report: .seconds(2)
            }
        }
    }

    /// The result of a request.
    package enum Outcome: Sendable {
        /// An event for the control plane.
        case event(ControlEvent)
        /// The requested statistics; `nil` if the request has failed.
        case statistics(UInt64, NodeStatistics?)
        /// The requested report; `nil` if the request has failed.
        case report(UInt64, CopyReport?)
        /// Whether the other node has the entries on disk.
        case delivery(UInt64, isStored: Bool)
    }

    /// How to answer another node's request.
    package enum IncomingRequest: Sendable {
        /// Pass the event to the control plane, which will emit the response.
        case event(ControlEvent)
        /// Send this node's statistics.
        case statistics(StatisticsRequest)
        /// Do not answer. Too many push-pulls are in flight, and the peer will try again.
        case nothing
    }

    private var calls = PeerCalls<Purpose>(capacity: 1 << 14)
    private var pushPulls = SlotTable<ControlCaller>(capacity: 1 << 10)

    /// Creates an empty table.
    package init() {}

    /// The number of this node's requests in flight.
    package var count: Int { calls.count }

    /// When the next of them times out.
    package var nextDeadline: Instant? { calls.nextDeadline }

    /// Begins a request, and returns the ID for its frame. Returns `nil` if too many requests are in flight: then the
    /// request has failed, and ``failure(of:to:)`` is its outcome.
    package mutating func begin(_ purpose: Purpose, to node: NodeID, at now: Instant) -> UInt64? {
        calls.begin(purpose, to: node, until: now.advanced(by: purpose.timeout))
    }

    /// Returns the outcome of a request that has failed.
    package static func failure(of purpose: Purpose, to node: NodeID) -> Outcome {
        switch purpose {
        case .exchange: .event(.exchangeFailed(with: node))
        case .handoff(let ticket): .event(.handoffFailed(ticket))
        case .statistics(let number): .statistics(number, nil)
        case .report(let number): .report(number, nil)
        case .delivery(let number): .delivery(number, isStored: false)
        }
    }

    /// Ends a request whose frame could not be sent, and returns its outcome.
    package mutating func notSent(_ number: UInt64) -> Outcome? {
        calls.notSent(number).map { Self.failure(of: $0.purpose, to: $0.node) }
    }

    /// Ends all requests to a node because the connection to it was lost, and returns their outcomes. O(requests).
    package mutating func lost(_ node: NodeID) -> [Outcome] {
        calls.lost(node).map { Self.failure(of: $0.purpose, to: $0.node) }
    }

    /// Ends all requests that have timed out, and returns their outcomes.
    package mutating func expire(at now: Instant) -> [Outcome] {
        calls.expire(at: now).map { Self.failure(of: $0.purpose, to: $0.node) }
    }

    /// Ends the request that a frame answers, and returns its outcome. Returns `nil` if the request has ended already,
    /// or was sent to another node. A malformed response counts as a failure, and `flaw` gets the reason.
    package mutating func answered(
        _ frame: Frame, by node: NodeID, knowing membership: Membership, flaw: inout String?
    ) -> Outcome? {
        guard let purpose = calls.answered(frame.requestID, by: node) else { return nil }
        guard !frame.flags.contains(.failure) else { return Self.failure(of: purpose, to: node) }
        var payload = frame.payload
        do throws(DecodingFailure) {
            switch purpose {
            case .exchange:
                let exchange = try MembershipExchange(decoding: &payload, knowing: membership)
                return .event(.exchangeAnswered(exchange, from: node))
            case .handoff(let ticket):
                return .event(.handoffAnswered(ticket, try HandoffResponse(decoding: &payload)))
            case .statistics(let number):
                return .statistics(number, try NodeStatistics(decoding: &payload))
            case .report(let number):
                guard case .inspected(let report) = try HandoffResponse(decoding: &payload) else {
                    return .report(number, nil)
                }
                return .report(number, report)
            case .delivery(let number):
                return .delivery(number, isStored: try HandoffResponse(decoding: &payload) == .delivered)
            }
        } catch {
            flaw = "\(error)"
            return Self.failure(of: purpose, to: node)
        }
    }

    /// Decodes a request of another node.
    package mutating func read(
        question frame: Frame, of node: NodeID, over connection: UInt32, knowing membership: Membership
    ) throws(DecodingFailure) -> IncomingRequest {
        let caller = ControlCaller(connection: connection, requestID: frame.requestID)
        var payload = frame.payload
        switch frame.kind {
        case .handoff:
            return .event(.handoffRequested(try HandoffRequest(decoding: &payload), from: node, caller))
        case .exchange:
            return .event(
                .exchangeRequested(try MembershipExchange(decoding: &payload, knowing: membership), caller))
        case .pushPull:
            let state = try GossipState(decoding: &payload)
            guard let slot = pushPulls.insert(caller) else { return .nothing }
            return .event(.pushPullRequested(state, PushPullID(rawValue: slot.rawValue)))
        default:
            return .statistics(try StatisticsRequest(decoding: &payload))
        }
    }

    /// Returns the caller that waits for the response to a push-pull, and forgets it.
    package mutating func caller(of pushPull: PushPullID) -> ControlCaller? {
        pushPulls.remove(SlotID(rawValue: pushPull.rawValue))
    }
}
