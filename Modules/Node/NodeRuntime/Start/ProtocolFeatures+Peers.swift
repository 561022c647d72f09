import RPCFraming
import StateMachines

extension ProtocolFeatures {
    /// Why a node with these features cannot be a peer, or `nil` if it can. Both nodes show the sentence as it is.
    ///
    /// The record of a member cannot tell that: after a full stop, it names the release that has written it.
    var refusalOfPeer: HandshakeRefusal? {
        guard !contains(.localQuorums) else { return nil }
        return .other(
            "release \(Release.version) cannot run beside a node that is older than \(Release.previous): upgrade through "
                + "\(Release.previous), or stop all members and start them with \(Release.version)")
    }
}
