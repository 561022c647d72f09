import ClusterSecrets
import NIOCore

/// Seals and opens the datagrams of a node. Gossip is in plaintext for as long as its cluster serves that, because some
/// members may have no secret. Sealed datagrams are always accepted.
package struct GossipSeal: Sendable {
    let files: CredentialFiles
    let logins: Logins
    let audit: AuditLog

    /// Returns what to send for a datagram.
    package func seal(_ datagram: ByteBuffer) -> [ByteBuffer] {
        logins.servesPlaintext ? [datagram] : files.credentials.seal(datagram)
    }

    /// Returns the datagram in what was received, or `nil` if it has to be ignored.
    package func open(_ bytes: ByteBuffer, from sender: @autoclosure () -> String) -> ByteBuffer? {
        let isSealed = bytes.readableBytesView.first == SealedDatagram.mark
        if let datagram = isSealed ? files.credentials.open(bytes) : logins.servesPlaintext ? bytes : nil {
            return datagram
        }
        audit.ignoredDatagram(
            from: sender(), because: isSealed ? "it is not sealed with this secret" : "it is in plaintext")
        return nil
    }
}
