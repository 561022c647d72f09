import Causality
import Coordinator
import RPCFraming
import StateMachines

/// Every message of another node about one key enters its shard here.
extension RequestEvent {
    /// Decodes a request about one key, at a time that may be wrong. Sets `trace` if it has a trace context.
    package init(
        question frame: Frame, over connection: UInt32, at time: @autoclosure () -> CommonTime,
        trace: inout TraceCarrier?
    ) throws(DecodingFailure) {
        var payload: ByteBuffer = frame.payload
        let caller: Caller = .connection(connection, requestID: frame.requestID)
        switch frame.kind {
        case .request:
            self = .request(try KeyRequest(decoding: &payload, trace: &trace).withFixedExpiry(at: time()), from: caller)
        case .consensus:
            self = .atomic(try AtomicEvent(question: frame, over: connection))
        default:
            self = .replicaRequest(try PeerRequest(decoding: &payload, trace: &trace), from: caller)
        }
    }

    /// Decodes the response to a request of this shard. One that is malformed or reports a failure counts as a failure
    /// of the replica, and `flaw` gets the reason.
    package init(answer frame: Frame, flaw: inout String?) {
        if frame.kind == .consensus {
            self = .atomic(AtomicEvent(answer: frame, flaw: &flaw))
        } else {
            self = .replicaResponse(CallID(rawValue: frame.requestID), PeerResponse(in: frame, flaw: &flaw))
        }
    }
}

extension PeerResponse {
    init(in frame: Frame, flaw: inout String?) {
        var payload: ByteBuffer = frame.payload
        self = .failed
        do throws(DecodingFailure) {
            if frame.flags.contains(.failure) {
                flaw = "\(try RequestFailure(decoding: &payload))"
            } else {
                self = try PeerResponse(decoding: &payload, to: CallID(rawValue: frame.requestID).question)
            }
        } catch {
            flaw = "the response is malformed: \(error)"
        }
    }
}
