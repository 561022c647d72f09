import AccessControl
import StateMachines

/// A machine of a ``SecurityDrill``. Of a node it has only the secrets, the file `access` and the `LedgerSync`.
final class GuardedHost {
    /// A running node with a secret.
    final class Node {
        var machine: LedgerSync
        /// The ledger by which it admits clients.
        var adopted: AccessLedger
        /// The secrets that it has last read from its file.
        var secrets: [String]
        var hasCaughtUp: Bool = false
        var calls: [UInt64: (LedgerReply) -> Void] = [:]
        var commands: [UInt64: (SecurityAnswer?) -> Void] = [:]
        /// The ledger that is being written.
        var writing: AccessLedger?
        /// The deadline for which a timer is set.
        var timer: Instant?
        let hasJoinedWithSecret: Bool

        init(_ id: NodeID, stored: StoredAccess, secrets: [String]) {
            machine = LedgerSync(of: id, stored: stored.ledger)
            (adopted, hasJoinedWithSecret) = (stored.ledger, stored.hasJoinedWithSecret)
            self.secrets = secrets
        }

        var security: MemberSecurity { MemberSecurity(secrets: secrets, hasJoinedWithSecret: hasJoinedWithSecret) }

        /// A seal is the name of the host that has made it, so those of different hosts differ, as real ones do.
        func keyring(at host: String) -> Keyring {
            Keyring(
                secrets: secrets, seal: { _, _, _ in ByteBuffer(string: host) },
                open: { [secrets] box, _, secret in secrets.contains(secret) ? box : nil })
        }
    }

    let id: NodeID
    let name: String
    /// The secret file, which is not in the data directory. It is empty if the node is started without one.
    var file: [String]
    /// The file `access`.
    var disk: StoredAccess?
    var isRunning: Bool = false
    /// `nil` if the host is down, or runs without a secret.
    var node: Node?
    /// Hosts on the same side reach each other.
    var side: Int = 0
    var isDiskFull: Bool = false
    var isDiskSlow: Bool = false
    /// Whether an operator keeps it down, to restore its disk or for good.
    var isHeldDown: Bool = false

    init(number: Int, file: [String]) {
        id = NodeID(high: 0, low: UInt64(number) + 1)
        name = "host-\(number)"
        self.file = file
    }

    /// The secrets that it has, or will have at its next start.
    var secrets: [String] { node?.secrets ?? file }

    /// Whether it serves plaintext, or will at its next start.
    var allowsPlaintext: Bool { ((node?.adopted ?? disk?.ledger)?.plaintext ?? .allowed) == .allowed }

    func sharesSecret(with other: GuardedHost) -> Bool { secrets.contains(where: other.secrets.contains) }
}
