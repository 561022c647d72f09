import Causality
import Coordinator
public import StateMachines
public import WireFormat

extension ShardEvent {
    /// Decodes a request about one key. Its caller consists of the connection and the ID that the sender gave the
    /// request. `time` is the cluster's common time in milliseconds since 1970.
    public init(
        question frame: Frame, over connection: UInt32, time: @autoclosure () -> UInt64
    ) throws(DecodingFailure) {
        var trace: TraceCarrier?
        try self.init(question: frame, over: connection, time: time(), trace: &trace)
    }

    /// Decodes a request like ``init(question:over:time:)``, and sets `trace` if the request has a trace context.
    public init(
        question frame: Frame, over connection: UInt32, time: @autoclosure () -> UInt64, trace: inout TraceCarrier?
    ) throws(DecodingFailure) {
        var payload = frame.payload
        let caller = Caller.connection(connection, requestID: frame.requestID)
        if frame.kind == .request {
            let request = try Request(decoding: &payload, trace: &trace)
            self = .request(request.withFixedExpiry(receivedAt: time()), from: caller)
        } else {
            self = .replicaRequest(try ReplicaRequest(decoding: &payload, trace: &trace), from: caller)
        }
    }

    /// Decodes the response to a request of this shard. A response that is malformed or reports a failure counts as a
    /// failure of the replica, and `flaw` gets the reason.
    public init(answer frame: Frame, flaw: inout String?) {
        let response: PeerResponse = PeerResponse(in: frame, flaw: &flaw)
        self = .replicaResponse(CallID(rawValue: frame.requestID), ReplicaResponse(response))
    }
}
