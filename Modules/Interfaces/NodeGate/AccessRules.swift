import AccessControl
import NIOCore

extension ClientOperation {
    /// What a caller must have for an operation.
    package enum Requirement: Sendable {
        case nothing
        /// Any valid token. These operations show the members and their figures, and never a key.
        case login
        /// A grant to read the keys.
        case read
        /// A grant to write the key, and one to read it too if the operation ``ClientOperation/alsoReads``.
        case write
        case administration
    }

    package var requirement: Requirement {
        switch kind {
        case .readiness: .nothing
        case .status, .ring, .metrics: .login
        case .get, .list, .watch, .subscribe, .locate, .explain: .read
        case .put, .delete, .publish: .write
        case .events, .plan, .commit, .stop, .repairStatus, .repairAction, .quarantineListing, .quarantineAction,
            .backup, .restore, .connections, .security:
            .administration
        }
    }

    /// Returns what the grants lack for this operation, or `nil` if they allow it.
    package func lack(in grants: Grants) -> String? {
        // If a key is allowed, all that begin with it are. An operation that names none has to be allowed for all.
        let bytes: ByteBuffer =
            switch keys {
            case .key(let bytes), .prefix(let bytes): bytes
            case nil: ByteBuffer()
            }
        switch requirement {
        case .nothing, .login:
            return nil
        case .read:
            if grants.allowsReading(bytes) { return nil }
            if case .key = keys { return "may not read this key" }
            return "may not read all keys with this prefix: name one that it may read"
        case .write:
            guard grants.allowsWriting(bytes) else { return "may not write this key" }
            return !alsoReads || grants.allowsReading(bytes)
                ? nil : "may not read this key, as a write does that is atomic, has a condition or returns the value"
        case .administration:
            return grants.isAdministrator ? nil : "is not an administrator's"
        }
    }
}
