import AccessControl
import ClusterSecrets
import NIOCore
import NodeControl
import NodeGate
import Synchronization

/// One connection of a node with a secret, inbound or outbound: its remote end, and whether it may stay.
final class Guest: SigningVisitor {
    enum Transport: Equatable {
        /// No byte has arrived yet.
        case undecided
        case handshaking
        case plaintext
        /// With the key of a remote end that has proved a secret.
        case encrypted(CertifiedKey?)
    }

    /// How long a handshake of TLS may take.
    static let handshakeLimit: TimeAmount = .seconds(5)
    /// How long a connection may be without a login.
    static let loginLimit: TimeAmount = .seconds(30)
    /// The bytes that a protocol may hold for a connection without a login.
    static let inputLimit: Int = 64 << 10
    /// How long a key may be without a current secret. A member proves its key again in this time.
    static let recertificationLimit: TimeAmount = .seconds(4)

    private struct State {
        var transport: Transport = .undecided
        var caller: Requester
        /// Since when a time limit runs: that of the handshake, of the login, or of the key.
        var since: NIODeadline
        var heldByteCount: Int = 0
        var isPlaintextUser: Bool = false
    }

    let channel: any Channel
    let interface: RequestInterface
    let host: String
    let address: String
    private let guests: GuestList
    private let state: Mutex<State>

    init(of channel: any Channel, via interface: RequestInterface, in guests: GuestList) {
        self.channel = channel
        self.interface = interface
        self.guests = guests
        host = channel.remoteAddress?.ipAddress ?? "unknown"
        address = (host.contains(":") ? "[\(host)]" : host) + ":\(channel.remoteAddress?.port ?? 0)"
        state = Mutex(State(caller: Requester(.stranger, at: address), since: channel.eventLoop.now))
    }

    var caller: Requester { state.withLock { $0.caller } }
    var transport: Transport { state.withLock { $0.transport } }
    var isEncrypted: Bool { if case .encrypted = transport { true } else { false } }
    var key: CertifiedKey? { if case .encrypted(let key) = transport { key } else { nil } }
    /// Whether it is a client that would be cut off if TLS were required.
    var isPlaintextUser: Bool { state.withLock { $0.isPlaintextUser } }

    func begin(_ transport: Transport) {
        state.withLock { ($0.transport, $0.since) = (transport, channel.eventLoop.now) }
        guard case .encrypted(let key?) = transport else { return }
        guests.noteProof(of: key)
        become(.administrator)
    }

    func enterInPlaintext() throws(LoginRefusal) {
        try enterInPlaintext(isClient: true)
    }

    func enterInPlaintext(isClient: Bool) throws(LoginRefusal) {
        guard guests.logins.servesPlaintext else { throw refuse(LoginRefusal.plaintext) }
        state.withLock { $0.isPlaintextUser = isClient }
        become(.anonymous)
    }

    func logIn(token: ByteBuffer?, name: ByteBuffer?) throws(LoginRefusal) {
        do throws(LoginRefusal) {
            guard isEncrypted else { throw .plaintext }
            become(.token(try guests.logins.token(token, named: name)))
        } catch {
            throw refuse(error)
        }
    }

    func expect(_ signature: RequestSignature, bodyByteLimit: Int) throws(SignatureRefusal) {
        do { _ = try signatures.claimant(of: signature) } catch { throw refuse(signature: error) }
        state.withLock { $0.heldByteCount = -bodyByteLimit }
    }

    func logIn(by signature: RequestSignature, of body: ByteBuffer) throws(SignatureRefusal) {
        noteDiscardedInput()
        do { become(.token(try signatures.signer(of: body, by: signature))) } catch { throw refuse(signature: error) }
    }

    func refuse(signature refusal: SignatureRefusal) -> SignatureRefusal { refuse(refusal) }

    private var signatures: Signatures {
        get throws(SignatureRefusal) {
            guard isEncrypted, let signatures = guests.signatures else { throw .token(.plaintext) }
            return signatures
        }
    }

    func logOut() {
        become(.stranger)
    }

    func noteDiscardedInput() {
        state.withLock { ($0.heldByteCount, $0.since) = (0, channel.eventLoop.now) }
    }

    func noteInput(_ byteCount: Int) {
        state.withLock { if case .stranger = $0.caller.principal { $0.heldByteCount += byteCount } }
    }

    /// Whether it has sent more than a stranger may.
    var holdsTooMuch: Bool { state.withLock { $0.heldByteCount > Self.inputLimit } }

    /// Whether it needs no login. Its first command or request may then be of any length.
    var mayEnterInPlaintext: Bool { transport == .plaintext && guests.logins.servesPlaintext }

    /// Returns why the connection has to end, if it has to. `isCurrent` tells whether a current secret certifies a key.
    func reasonToEnd(at now: NIODeadline, isCurrent: (CertifiedKey) -> Bool) -> String? {
        let servesPlaintext = guests.logins.servesPlaintext
        return state.withLock { state in
            switch (state.transport, state.caller.principal) {
            case (.handshaking, _):
                return now - state.since > Self.handshakeLimit ? "its handshake takes too long" : nil
            case (.encrypted(let key?), _):
                if isCurrent(key) { state.since = now }
                return now - state.since > Self.recertificationLimit ? "its secret was dropped" : nil
            case (_, .token(let token)):
                return token.isValid ? nil : "its token was revoked, or has expired"
            case (_, .anonymous):
                return servesPlaintext ? nil : "TLS is required now"
            case (.undecided, _) where servesPlaintext, (.plaintext, _) where servesPlaintext:
                return nil
            default:
                return now - state.since > Self.loginLimit ? "it has not logged in" : nil
            }
        }
    }

    /// Logs why the connection ends, and closes it.
    func end(because reason: String) {
        guests.remove(self)
        guests.audit.refused("connection ended", from: address, via: interface, because: reason)
        channel.close(promise: nil)
    }

    private func refuse<Refusal: CustomStringConvertible>(_ refusal: Refusal) -> Refusal {
        become(.stranger)
        guests.audit.refused("login refused", from: address, via: interface, because: refusal.description)
        return refusal
    }

    private func become(_ principal: RequestContext.Principal) {
        let isChanged = state.withLock { state in
            guard state.caller.principal != principal else { return false }
            (state.caller, state.since, state.heldByteCount) = (
                Requester(principal, at: address), channel.eventLoop.now, 0
            )
            return true
        }
        if isChanged { guests.note(self, isStranger: principal == .stranger) }
    }
}
