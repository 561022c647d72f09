import AccessControl
import ClusterSecrets
import ConnectionAdmission
import NIOCore
import NodeControl
import StateMachines
import Synchronization

/// All connections of a node with a secret, at all ports. One sweep ends those that may not stay, so a revocation
/// cannot miss a listener.
final class GuestList: Sendable {
    private struct Origin: Hashable {
        let host: String
        let interface: RequestInterface
    }

    private struct State {
        var guests: [ObjectIdentifier: Guest] = [:]
        var strangers: [ObjectIdentifier: ConnectionPlace] = [:]
        /// For the key of each connected member or administrator, the secrets under which it was ever proved. A later
        /// handshake thus keeps a member's earlier connections open through a rotation.
        var proofs: [[UInt8]: Set<String>] = [:]
        /// When the last connection in plaintext has ended.
        var formerUsers: [Origin: NIODeadline] = [:]
    }

    /// How long a former user of plaintext is told.
    private static let memory: TimeAmount = .hours(1)

    let logins: Logins
    let signatures: Signatures?
    let audit: AuditLog
    private let strangers: ConnectionBudget
    private let state: Mutex<State> = Mutex(State())

    /// Creates a list in which a stranger beyond `strangerLimit` displaces the one that has waited longest.
    init(logins: Logins, signatures: Signatures? = nil, audit: AuditLog, strangerLimit: Int) {
        (self.logins, self.signatures) = (logins, signatures)
        self.audit = audit
        strangers = ConnectionBudget(limit: strangerLimit)
    }

    /// Adds a channel until it closes, as a stranger.
    func add(_ channel: any Channel, via interface: RequestInterface) -> Guest {
        let guest = Guest(of: channel, via: interface, in: self)
        state.withLock { $0.guests[ObjectIdentifier(guest)] = guest }
        note(guest, isStranger: true)
        channel.closeFuture.whenComplete { _ in self.remove(guest) }
        return guest
    }

    func remove(_ guest: Guest) {
        let (isUser, now) = (guest.isPlaintextUser, guest.channel.eventLoop.now)
        state.withLock { state in
            guard state.guests.removeValue(forKey: ObjectIdentifier(guest)) != nil, isUser else { return }
            state.formerUsers[Origin(host: guest.host, interface: guest.interface)] = now
            if state.formerUsers.count > PlaintextUser.limit,
                let oldest = state.formerUsers.min(by: { $0.value < $1.value })
            {
                state.formerUsers[oldest.key] = nil
            }
        }
        note(guest, isStranger: false)
    }

    func note(_ guest: Guest, isStranger: Bool) {
        var place: ConnectionPlace?
        if isStranger {
            let admission = strangers.admit(at: Instant(guest.channel.eventLoop.now)) {
                guest.end(because: "too many newer connections have not logged in")
            }
            switch admission {
            case .admitted(let admitted), .restricted(let admitted): place = admitted
            case .refused: return guest.end(because: "too many connections have not logged in")
            }
        }
        let identifier = ObjectIdentifier(guest)
        let left = state.withLock { state in
            // A guest that has just been removed must not keep a place.
            state.guests[identifier] == nil
                ? [place, state.strangers.removeValue(forKey: identifier)]
                : [exchange(&state.strangers[identifier], with: place)]
        }
        for case let place? in left { strangers.leave(place) }
    }

    func noteProof(of key: CertifiedKey) {
        state.withLock { $0.proofs[key.publicKey, default: []].formUnion(key.secrets) }
    }

    /// Ends the connections that may not stay, given the fingerprints of the node's secrets.
    func sweep(at now: NIODeadline, secrets: [String]) {
        let (guests, proofs) = state.withLock { state in
            let keys = Set(state.guests.values.compactMap { $0.key?.publicKey })
            state.proofs = state.proofs.filter { keys.contains($0.key) }
            return (Array(state.guests.values), state.proofs)
        }
        for guest in guests {
            let reason = guest.reasonToEnd(at: now) { !(proofs[$0.publicKey] ?? $0.secrets).isDisjoint(with: secrets) }
            if let reason { guest.end(because: reason) }
        }
    }

    /// Returns who uses plaintext, the latest first.
    func plaintextUsers(at now: NIODeadline) -> [PlaintextUser] {
        var (guests, times) = state.withLock { (Array($0.guests.values), $0.formerUsers) }
        guests.removeAll { !$0.isPlaintextUser }
        for guest in guests { times[Origin(host: guest.host, interface: guest.interface)] = now }
        let users = times.filter { now - $0.value < Self.memory }.map { origin, time in
            PlaintextUser(
                host: origin.host, interface: "\(origin.interface)",
                secondsAgo: UInt64(max(0, (now - time).nanoseconds) / 1_000_000_000))
        }
        return Array(
            users.sorted { ($0.secondsAgo, $0.host, $0.interface) < ($1.secondsAgo, $1.host, $1.interface) }
                .prefix(PlaintextUser.limit))
    }
}
