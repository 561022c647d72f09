import PlantedBugs
import StateMachines

/// The content of the file `access`, in a data directory or a backup.
package struct StoredAccess: Hashable, Sendable {
    /// How a node begins.
    package enum Start: Hashable, Sendable {
        /// Without a secret, it serves everybody in plaintext.
        case open
        /// With a secret, it stores this before it opens a port.
        case guarded(StoredAccess)
        /// It must not start without a secret.
        case refused
    }

    /// The name of the file.
    package static let fileName: String = "access"
    private static let format: UInt8 = 1

    package var ledger: AccessLedger
    /// Whether the node had a secret when it joined its cluster.
    package let hasJoinedWithSecret: Bool

    package init(_ ledger: AccessLedger, hasJoinedWithSecret: Bool = false) {
        self.ledger = ledger
        self.hasJoinedWithSecret = hasJoinedWithSecret
    }

    /// Decides how a node begins. Only the file of a member counts: any other is left from a start that did not end.
    package static func start(from stored: StoredAccess?, isMember: Bool, hasSecret: Bool) -> Start {
        guard hasSecret else {
            return isMember && (stored?.ledger.plaintext ?? .allowed) != .allowed ? .refused : .open
        }
        guard isMember || PlantedBug.newNodeAllowsPlaintext.isPlanted else {
            return .guarded(StoredAccess(AccessLedger(), hasJoinedWithSecret: true))
        }
        return .guarded(stored ?? StoredAccess(AccessLedger(plaintext: .allowed)))
    }

    package var encoded: ByteBuffer {
        var buffer = ByteBuffer()
        buffer.writeInteger(Self.format)
        buffer.writeFlag(hasJoinedWithSecret)
        ledger.encode(into: &buffer)
        return buffer
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard try buffer.decodeInteger("format") == Self.format else { throw .invalid("format") }
        hasJoinedWithSecret = try buffer.decodeFlag("joined with a secret")
        ledger = try AccessLedger(decoding: &buffer)
        try buffer.decodeEnd("access")
    }
}
