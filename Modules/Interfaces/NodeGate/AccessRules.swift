import AccessControl
import DynamoProtocol
import NIOCore
import StateMachines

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

    /// Whether a standby admits it. Between two points, its data is not whole, so backups are refused too.
    var suitsStandby: Bool {
        if case .tables(let accesses) = keys { return !accesses.contains { $0.reads || $0.writes } }
        return kind.workClass == .health || kind.workClass == .administration
    }

    /// Whether it asks for the keys of groups, which no grant opens. A channel is not a key.
    var namesClosedKeys: Bool {
        switch keys {
        case .key(let bytes), .prefix(let bytes), .databaseZero(let bytes):
            ClosedKeys.contains(bytes) && kind != .publish && kind != .subscribe
        case .atomicDatabase, .atomicChannels, .tables, nil: false
        }
    }

    /// Returns what the grants lack for this operation, or `nil` if they allow it.
    package func lack(in grants: Grants) -> String? {
        if case .tables(let accesses) = keys { return accesses.compactMap { Self.lack(in: grants, for: $0) }.first }
        if case .atomicChannels(let prefix) = keys { return lack(in: grants, ofChannels: prefix) }
        switch requirement {
        case .nothing, .login:
            return nil
        case .read:
            return lackOfReading(in: grants)
        case .write:
            return lackOfWriting(in: grants) ?? (alsoReads ? lackOfReading(in: grants) : nil)
        case .administration:
            return grants.isAdministrator ? nil : "is not an administrator's"
        }
    }

    private static func lack(in grants: Grants, for access: DynamoCall.Access) -> String? {
        if access.writes, !grants.allows(table: access.table, writing: true) {
            return "may not write the table \(access.table): create one with --write-table"
        }
        guard !grants.allows(table: access.table, writing: access.reads ? false : nil) else { return nil }
        let cause: String = access.writes ? ", as an update does, or a write with a condition or return values" : ""
        return "may not read the table \(access.table)\(cause): create one with --read-table"
    }

    private func lack(in grants: Grants, ofAtomicDatabase number: Int?, writing: Bool) -> String? {
        guard !grants.allows(atomicDatabase: number, writing: writing) else { return nil }
        let database: String = number.map { "database \($0)" } ?? "any database"
        return "may not \(writing ? "write" : "read") \(database) of the atomic port: create one with --atomic-db"
    }

    private func lack(in grants: Grants, ofChannels prefix: ByteBuffer) -> String? {
        guard !grants.namesChannels || grants.channels.contains(where: { prefix.begins(with: $0) }) else {
            return "may not use channels outside of its --channel prefixes"
        }
        return lack(in: grants, ofAtomicDatabase: nil, writing: kind == .publish)
    }

    private func lackOfReading(in grants: Grants) -> String? {
        if case .atomicDatabase(let number) = keys { return lack(in: grants, ofAtomicDatabase: number, writing: false) }
        if case .key(let key) = keys {
            guard !grants.allowsReading(key) else { return nil }
            return alsoReads
                ? "may not read this key, as a write does that is atomic, has a condition or returns the value"
                : "may not read this key"
        }
        guard !grants.allowsReading(all: scope) else { return nil }
        return grants.allowsReading(all: KeyScope(prefix: scope.prefix, onlyInDatabaseZero: true))
            ? "may not read all keys with this prefix, which include those of Redis's databases 1 to 15: name a longer one"
            : "may not read all keys with this prefix: name one that it may read"
    }

    private func lackOfWriting(in grants: Grants) -> String? {
        if case .atomicDatabase(let number) = keys { return lack(in: grants, ofAtomicDatabase: number, writing: true) }
        if case .key(let key) = keys { return grants.allowsWriting(key) ? nil : "may not write this key" }
        return grants.allowsWriting(all: scope) ? nil : "may not write all of these keys"
    }

    /// The keys of an operation on more than one. An operation that names none has to be allowed for all.
    private var scope: KeyScope {
        switch keys {
        case .key(let prefix), .prefix(let prefix):
            // A pattern needs no grant for other databases: each channel that it matches is checked by itself.
            KeyScope(prefix: prefix, onlyInDatabaseZero: kind == .subscribe)
        case .databaseZero(let prefix): KeyScope(prefix: prefix, onlyInDatabaseZero: true)
        case .atomicDatabase, .atomicChannels, .tables, nil: KeyScope(prefix: ByteBuffer())
        }
    }
}
