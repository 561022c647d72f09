import AccessControl
import ClusterSecrets
import NIOCore
import NodeGate
import Synchronization

/// A node's ledger as its connections and its gate use it, on any thread.
final class Logins: Sendable {
    private struct State {
        var ledger: AccessLedger = AccessLedger()
        /// The tokens that have logged in, and are still valid.
        var active: [AccessTokenID: ActiveToken] = [:]
        /// The opened keys of those that have signed.
        var texts: [AccessTokenID: ByteBuffer] = [:]
        /// The time by which tokens expire, in milliseconds since 1970.
        var time: UInt64 = 0
    }

    private let identify: @Sendable (ByteBuffer) -> AccessTokenID
    private let state: Mutex<State> = Mutex(State())
    private let allowsPlaintext: Atomic<Bool> = Atomic(false)
    /// Whether the operator has asked this node to serve plaintext for as long as its ledger allows that.
    private let keepsPlaintext: Bool

    init(keepsPlaintext: Bool, identifyingTokensBy identify: @escaping @Sendable (ByteBuffer) -> AccessTokenID) {
        (self.keepsPlaintext, self.identify) = (keepsPlaintext, identify)
    }

    var ledger: AccessLedger { state.withLock { $0.ledger } }
    var servesPlaintext: Bool { allowsPlaintext.load(ordering: .relaxed) }

    /// Applies a ledger, or the current one again, at a time in milliseconds since 1970. Returns whether a token that
    /// has logged in has ended.
    @discardableResult
    func update(to ledger: AccessLedger? = nil, at time: UInt64) -> Bool {
        state.withLock { state in
            let activeCount = state.active.count
            if let ledger { state.ledger = ledger }
            state.time = time
            allowsPlaintext.store(keepsPlaintext && state.ledger.plaintext == .allowed, ordering: .relaxed)
            for (id, token) in state.active where state.ledger[id] != token.record || token.record.expires <= time {
                token.invalidate()
                (state.active[id], state.texts[id]) = (nil, nil)
            }
            return state.active.count < activeCount
        }
    }

    /// Looks a token up by its hash, so the time that this takes tells nothing about any token.
    func token(_ text: ByteBuffer?, named name: ByteBuffer?) throws(LoginRefusal) -> ActiveToken {
        guard let text else { throw .missing }
        return try token(identify(TokenText.trimmed(text)), named: name)
    }

    /// Returns the text of an active token that signs, or `nil` if this node cannot open it.
    func text(of id: AccessTokenID, openedWith keyring: @autoclosure () -> Keyring) -> ByteBuffer? {
        state.withLock { state in
            if state.texts[id] == nil { state.texts[id] = state.ledger.keys[id]?.text(with: keyring()) }
            return state.texts[id]
        }
    }

    /// Returns a valid token. An ID does not prove anything.
    func token(_ id: AccessTokenID, named name: ByteBuffer?) throws(LoginRefusal) -> ActiveToken {
        try state.withLock { (state) throws(LoginRefusal) in
            guard let record = state.ledger[id] else { throw state.ledger.isRevoked(id) ? .revoked : .unknown }
            guard record.expires > state.time else { throw .expired }
            guard name?.readableBytesView.elementsEqual(record.name.utf8) != false else { throw .otherName }
            if let token = state.active[id] { return token }
            let token = ActiveToken(record)
            state.active[id] = token
            return token
        }
    }

    /// Returns why a principal may not perform an operation, or `nil` if it may. It takes no lock.
    func denial(of operation: ClientOperation, to principal: RequestContext.Principal) -> String? {
        guard operation.requirement != .nothing else { return nil }
        switch principal {
        case .program, .administrator:
            return nil
        case .stranger:
            return LoginRefusal.missing.description
        case .anonymous:
            guard servesPlaintext else { return LoginRefusal.plaintext.description }
            // A token that anybody could create would outlive the plaintext.
            return operation.kind == .security ? "tokens and TLS are only managed over TLS, by an administrator" : nil
        case .token(let token):
            guard token.isValid else { return "the token \(token.record.name) was revoked, or has expired" }
            return operation.lack(in: token.record.grants).map { "the token \(token.record.name) \($0)" }
        }
    }
}
