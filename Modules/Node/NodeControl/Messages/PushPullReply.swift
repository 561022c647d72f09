import Gossip
import StateMachines

/// The reply to a `GossipState` that a peer sent in a push-pull.
///
/// One byte, 1 for a state or 2 for a rejection, then the encoded state or the byte of the rejection. Extension
/// fields may follow.
package enum PushPullReply: Hashable, Sendable {
    /// The records that the replying member knows.
    case state(GossipState)
    /// The push-pull was rejected.
    case refused(GossipRefusal)

    private enum Tag: UInt8 {
        case state = 1
        case refused
    }

    /// Writes the reply.
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .state(let state):
            buffer.writeInteger(Tag.state.rawValue)
            state.encode(into: &buffer)
        case .refused(let refusal):
            buffer.writeMultipleIntegers(Tag.refused.rawValue, refusal.rawValue)
        }
    }

    /// Decodes a reply that fills the buffer. The metadata of its members are slices of it.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let tag = Tag(rawValue: try buffer.decodeInteger("push-pull reply")) else {
            throw .invalid("push-pull reply")
        }
        switch tag {
        case .state:
            self = .state(try GossipState(decoding: &buffer))
        case .refused:
            guard let refusal = GossipRefusal(rawValue: try buffer.decodeInteger("rejection")) else {
                throw .invalid("rejection")
            }
            self = .refused(refusal)
        }
        try buffer.decodeExtensions("push-pull reply")
    }
}
