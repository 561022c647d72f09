import ClusterSecrets
import NIOCore
import NodeControl
import RPC
import RPCFraming

/// TLS on the connections that a node opens. While its cluster serves plaintext, a member that has no secret yet is
/// reached without TLS. One with another secret never is.
struct PeerEncryption: ChannelEncryption {
    let files: CredentialFiles
    let guests: GuestList
    /// Whether plaintext is never a way out.
    var insists: Bool = false

    func encrypt(_ channel: any Channel, to host: String) -> EventLoopFuture<PlaintextFallback?> {
        files.credentials.connect(on: channel, to: host).map { key -> PlaintextFallback? in
            guests.add(channel, via: .rpc).begin(.encrypted(key))
            return nil
        }.flatMapErrorThrowing { error in
            guard error as? HandshakeFailure == .notSpoken, !insists, guests.logins.servesPlaintext else {
                throw ConnectionCloseReason.tlsFailed("\(error)")
            }
            return { adoptPlaintext($0) }
        }
    }

    private func adoptPlaintext(_ channel: any Channel) -> ProtocolFeatures {
        let guest = guests.add(channel, via: .rpc)
        guest.begin(.plaintext)
        if (try? guest.enterInPlaintext(isClient: false)) == nil { channel.close(promise: nil) }
        return .prefersTLS
    }
}
