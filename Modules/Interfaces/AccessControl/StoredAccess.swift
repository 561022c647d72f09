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

    private var format: UInt8 { ledger.needsChannelGrants ? 3 : ledger.needsTables ? 2 : 1 }

    package var encoded: ByteBuffer {
        var buffer = ByteBuffer()
        buffer.writeInteger(format)
        buffer.writeFlag(hasJoinedWithSecret)
        ledger.encode(into: &buffer)
        return buffer
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let written: UInt8 = try buffer.decodeInteger("format")
        guard (1...3).contains(written) else { throw .invalid("format") }
        hasJoinedWithSecret = try buffer.decodeFlag("joined with a secret")
        ledger = try AccessLedger(decoding: &buffer)
        guard written == format else { throw .invalid("format") }
        try buffer.decodeEnd("access")
    }
}
