import AccessControl
import NIOCore
import Synchronization

/// A client that has connected to a node with a secret. Its operations share this object until it logs in again.
package final class Requester: Sendable {
    package let principal: RequestContext.Principal
    /// The address and port of its connection.
    package let address: String
    private let seenKinds: Atomic<UInt64> = Atomic(0)

    package init(_ principal: RequestContext.Principal, at address: String) {
        self.principal = principal
        self.address = address
    }

    /// The prefixes of the keys that its token may write; `nil` if no token limits them.
    package var writablePrefixes: [ByteBuffer]? {
        guard case .token(let token) = principal, !token.record.grants.isAdministrator else { return nil }
        return token.record.grants.write.map(\.prefix)
    }

    /// The prefixes to which its token limits the channels of the atomic port; empty without a limit.
    package var channelPrefixes: [ByteBuffer] {
        if case .token(let token) = principal { token.record.grants.channels } else { [] }
    }

    /// Whether the channels that it may use at the atomic port are those of all databases, and not only of its own.
    package var sharesChannels: Bool {
        isUnlimited || !channelPrefixes.isEmpty
    }

    /// Returns whether its grants allow an operation, without counting a denial.
    package func may(_ operation: ClientOperation) -> Bool {
        if case .token(let token) = principal { operation.lack(in: token.record.grants) == nil } else { true }
    }

    /// Returns whether its grants hide a key or a channel, which an admitted operation then leaves out of its answer.
    package func isBlind(to key: ByteBuffer) -> Bool {
        if case .token(let token) = principal { !token.record.grants.allowsReading(key) } else { false }
    }

    /// Returns whether its grants allow reading or writing a database of the atomic port, without counting a denial.
    package func may(write: Bool, atomicDatabase number: Int?) -> Bool {
        guard case .token(let token) = principal else { return true }
        return token.record.grants.allows(atomicDatabase: number, writing: write)
    }

    /// Whether it may do what concerns all clients.
    package var isUnlimited: Bool {
        if case .token(let token) = principal { token.record.grants.isAdministrator } else { true }
    }

    /// The name of its token; empty without one.
    package var tokenName: String { if case .token(let token) = principal { token.record.name } else { "" } }

    /// Returns whether its grants allow reading or writing a table, without counting a denial.
    package func mayUse(table name: String) -> Bool {
        if case .token(let token) = principal { token.record.grants.allows(table: name, writing: nil) } else { true }
    }

    /// Returns `true` for the first operation of each kind.
    package func isFirst(_ kind: ClientOperation.Kind) -> Bool {
        let bit: UInt64 = 1 << (ClientOperation.Kind.allCases.firstIndex(of: kind) ?? 0)
        return seenKinds.bitwiseOr(bit, ordering: .relaxed).oldValue & bit == 0
    }
}

/// A token at one node. All its connections share this object, so a revocation stops their next operation.
package final class ActiveToken: Hashable, Sendable {
    package let record: AccessToken
    private let validity: Atomic<Bool> = Atomic(true)

    package init(_ record: AccessToken) {
        self.record = record
    }

    /// Whether the token is neither revoked nor expired.
    package var isValid: Bool { validity.load(ordering: .relaxed) }

    package func invalidate() { validity.store(false, ordering: .relaxed) }

    package static func == (left: ActiveToken, right: ActiveToken) -> Bool { left === right }

    package func hash(into hasher: inout Hasher) { hasher.combine(ObjectIdentifier(self)) }
}
