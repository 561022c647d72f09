import Coordinator
import RPCFraming
import StateMachines

/// A request, and the rules for sending it.
struct Question: Sendable {
    let kind: FrameKind
    var target = Router.Target.anyNode
    var repetition = Repetition.harmless
    let deadline: Instant
    /// The trace context, which is appended to the request.
    var trace: TraceCarrier?
    /// Writes the request for one attempt.
    let encode: @Sendable (AttemptTerms, inout ByteBuffer) -> Void

    /// Whether the node may hold the request until something changes.
    var isLongPoll: Bool { if case .feed = target { true } else { false } }

    /// The time until the deadline; never negative.
    var timeLeft: Duration { max(Instant.now.duration(to: deadline), .zero) }
}
