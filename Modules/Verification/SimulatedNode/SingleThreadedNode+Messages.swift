import Coordinator
import Gossip
import KeyQueries
import NodeControl
import NodeRequests
import RPCFraming
import StateMachines
import Storage

extension SingleThreadedNode {
    func handle(
        _ bytes: ByteBuffer, from address: GossipAddress, at now: Instant, into effects: inout Effects<NodeEffect>
    ) {
        var rest = bytes
        do throws(DecodingFailure) {
            inbox.emit(.control(.datagram(try GossipDatagram(decoding: &rest), from: address)))
        } catch {
            effects.emit(.observe(.unreadable("\(error)")))
        }
    }

    /// Handles a request of another node.
    func handle(
        _ frame: Frame, of node: NodeID, over connection: UInt32, at now: Instant,
        into effects: inout Effects<NodeEffect>
    ) {
        do throws(DecodingFailure) {
            guard frame.kind != .member else {
                var payload = frame.payload
                let caller = ControlCaller(connection: connection, requestID: frame.requestID)
                return inbox.emit(.query(.asked(try MemberQuestion(decoding: &payload), by: caller)))
            }
            if frame.kind == .group, let groups { return try groups.post(question: frame, of: node, over: connection) }
            if frame.kind == .reads, let bundles { return try bundles.serve(frame, over: connection, into: &effects) }
            switch try RequestRoute(to: frame.kind, ofPeer: true) {
            case .shard:
                var trace: TraceCarrier?
                let event = try RequestEvent(question: frame, over: connection, at: commonTime, trace: &trace)
                deliver(toShard: Int(connection) % shards.count, event, at: now, into: &effects)
            case .control:
                switch try calls.read(question: frame, of: node, over: connection, knowing: control.membership) {
                case .event(let event):
                    inbox.emit(.control(event))
                case .statistics(let request):
                    let caller = ControlCaller(connection: connection, requestID: frame.requestID)
                    answer(.statistics(statistics(for: request)), to: caller, into: &effects)
                case .nothing:
                    break
                }
            case .status, .backup:
                throw .invalid("message kind")
            }
        } catch {
            effects.emit(.observe(.unreadable("\(error)")))
            let failure = RequestFailure.refused(frame.kind, error)
            answer(frame.kind, [.reply, .failure], frame.requestID, over: connection, into: &effects) {
                failure.encode(into: &$0)
            }
        }
    }

    /// Handles an answer to a request of this node.
    func handle(
        answer frame: Frame, of node: NodeID, lane: Int, at now: Instant, into effects: inout Effects<NodeEffect>
    ) {
        var flaw: String?
        if frame.kind == .member {
            inbox.emit(.query(.answered(frame, by: node)))
        } else if frame.kind == .group {
            groups?.post(answer: frame, of: node)
        } else if frame.kind == .reads {
            bundles?.answered(frame, shard: lane)
        } else if lane < shards.count {
            let event = RequestEvent(answer: frame, flaw: &flaw)
            if let flaw { effects.emit(.observe(.unreadable(flaw))) }
            deliver(toShard: lane, event, at: now, into: &effects)
        } else {
            let outcome = calls.answered(frame, by: node, knowing: control.membership, flaw: &flaw)
            if let flaw { effects.emit(.observe(.unreadable(flaw))) }
            if let outcome { handle(outcome) }
        }
    }

    /// Handles the outcome of a request of the control plane.
    func handle(_ outcome: ControlCalls.Outcome) {
        // Only servers ask for statistics.
        if case .report(let call, let report) = outcome { groups?.searches.add(report, to: call) }
        if case .event(let event) = outcome { inbox.emit(.control(event)) }
    }

    func handlePushPull(answer frame: Frame, into effects: inout Effects<NodeEffect>) {
        var payload = frame.payload
        do throws(DecodingFailure) {
            if case .state(let state) = try PushPullReply(decoding: &payload) {
                inbox.emit(.control(.pushPullAnswered(state)))
            }
        } catch {
            effects.emit(.observe(.unreadable("\(error)")))
        }
    }
}
