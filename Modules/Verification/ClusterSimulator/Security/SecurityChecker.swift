import AccessControl
import Histories
import StateMachines

/// Checks the rules of a ``SecurityDrill``. It never merges ledgers, so that a wrong merge cannot hide itself.
final class SecurityChecker {
    /// What a command adds to the ledger.
    private enum Change: Hashable {
        case token(AccessTokenID)
        case revocation(AccessTokenID)
        case requirement

        func isKnown(to ledger: AccessLedger?) -> Bool {
            guard let ledger else { return false }
            return switch self {
            case .token(let id): ledger[id] != nil || ledger.isRevoked(id)
            case .revocation(let id): ledger[id] == nil && ledger.isRevoked(id)
            case .requirement: ledger.plaintext == .forbidden
            }
        }

        var rule: Invariant {
            switch self {
            case .token: .tokensAreKept
            case .revocation: .revocationsHold
            case .requirement: .plaintextStaysOff
            }
        }
    }

    /// A command that has no answer yet.
    private struct Pending {
        let command: SecurityCommand?
        let caller: AccessTokenID?
        /// The acknowledged changes that any majority of the members knew at its beginning.
        var certain: [Change]
        /// The tokens that its coordinator knew at its beginning.
        let known: [AccessToken]
    }

    /// The time after which an earlier ledger cannot be under way any more, in milliseconds.
    private static let flightLimit: Int64 = GuardedCluster.timeout + GuardedCluster.delayLimit

    private unowned let cluster: GuardedCluster
    /// All tokens that an operator has tried to create.
    private var tokens: [AccessToken] = []
    /// The tokens that a command may have revoked, even one without an answer.
    private var threatened: Set<AccessTokenID> = []
    private var acknowledged: [Change] = []
    /// The acknowledged tokens that sign requests.
    private var signers: [AccessTokenID] = []
    /// What each disk has had at any time.
    private var written: [String: Set<Change>] = [:]
    private var pending: [UInt64: Pending] = [:]
    /// Since when no member allows plaintext, in memory or on disk.
    private var forbiddenSince: Int64? = -SecurityChecker.flightLimit

    init(of cluster: GuardedCluster) {
        self.cluster = cluster
    }

    // MARK: - What happens

    func begin(_ command: SecurityCommand?, request: UInt64, by caller: AccessTokenID?, at host: GuardedHost) {
        if let token = command?.createdToken { tokens.append(token) }
        let members = cluster.members
        let certain = acknowledged.filter { change in
            2 * members.count { change.isKnown(to: $0.disk?.ledger) } > members.count
        }
        pending[request] = Pending(
            command: command, caller: caller, certain: certain, known: host.node?.adopted.tokens ?? [])
        for case .revoke(let name) in pending.values.map(\.command) {
            threatened.formUnion(tokens.filter { $0.name == name }.map(\.id))
        }
    }

    func forget(_ request: UInt64) { pending[request] = nil }

    func noteWrite(of ledger: AccessLedger, at host: GuardedHost) {
        let changes = tokens.flatMap { [Change.token($0.id), .revocation($0.id)] } + [.requirement]
        written[host.name, default: []].formUnion(changes.filter { $0.isKnown(to: ledger) })
    }

    /// Notes that a disk has gone back in time, or that the cluster begins in plaintext.
    func excusePlaintext() { forbiddenSince = nil }

    /// Notes that the members or their disks have changed, so that two majorities need not meet.
    func excuseSurveys() {
        pending = pending.mapValues { Pending(command: $0.command, caller: $0.caller, certain: [], known: $0.known) }
    }

    /// Returns whether the disks of the other members have all that was acknowledged.
    func canSpare(_ host: GuardedHost) -> Bool {
        acknowledged.allSatisfy { change in
            cluster.members.contains { $0 !== host && change.isKnown(to: $0.disk?.ledger) }
        }
    }

    // MARK: - Rules

    func check(_ answer: SecurityAnswer, to request: UInt64, at host: GuardedHost) throws(Violation) {
        guard let run = pending[request] else { preconditionFailure("request \(request) is answered twice") }
        if let token = run.command?.createdToken, answer.outcome == .unconfirmed { threatened.insert(token.id) }
        let names = answer.survey.members.map(\.name)
        let knowsMembers = Set(names) == Set(cluster.members.map(\.name))
        let certain = knowsMembers && (answer.survey.hasMajority || isAcknowledgement(answer, run)) ? run.certain : []
        if let change = certain.first(where: { !$0.isKnown(to: answer.ledger) }) {
            throw Violation(change.rule, "\(host.name) has heard from a majority, and lacks the \(change)")
        }
        guard isAcknowledgement(answer, run) else { return }
        if case .createSigner(let token, _) = run.command { signers.append(token.id) }
        if run.command?.createdToken != nil, let caller = run.caller, certain.contains(.revocation(caller)) {
            throw Violation(.revocationsHold, "the revoked token \(caller) has created another one at \(host.name)")
        }
        for change in changes(of: run, certain: certain) {
            let holders = names.filter { written[$0]?.contains(change) == true }
            guard 2 * holders.count > names.count else {
                throw Violation(.accessIsOnAMajority, "\(host.name) acknowledges the \(change), stored at \(holders)")
            }
            cluster.report("\(host.name) acknowledges the \(change)")
            if !acknowledged.contains(change) { acknowledged.append(change) }
        }
    }

    private func isAcknowledgement(_ answer: SecurityAnswer, _ run: Pending) -> Bool {
        answer.outcome == .done && run.command != nil && run.command != .report
    }

    private func changes(of run: Pending, certain: [Change]) -> [Change] {
        switch run.command {
        case .create(let token), .createSigner(let token, _): [.token(token.id)]
        case .restore(let ledger): ledger.tokens.map { .token($0.id) }
        case .revoke(let name):
            tokens.filter { $0.name == name && (run.known.contains($0) || certain.contains(.token($0.id))) }
                .map { .revocation($0.id) }
        case .require: [.requirement]
        case .report, nil: []
        }
    }

    func checkAdoption(of ledger: AccessLedger, after old: AccessLedger, at host: GuardedHost) throws(Violation) {
        if let token = tokens.first(where: { old.isRevoked($0.id) && ledger[$0.id] != nil }) {
            throw Violation(.revocationsHold, "the revoked token \(token.id) is valid again at \(host.name)")
        }
    }

    /// Checks what has to hold after every event.
    func checkConnections() throws(Violation) {
        let members = cluster.members
        for host in members where !host.secrets.isEmpty {
            let isStrict = (host.node?.adopted ?? host.disk?.ledger)?.plaintext == .forbidden
            for other in members where other.secrets.isEmpty ? isStrict : !host.sharesSecret(with: other) {
                throw lockOut(of: other, by: host)
            }
        }
        guard let host = members.first(where: { $0.allowsPlaintext || $0.disk?.ledger.plaintext == .allowed }) else {
            return forbiddenSince = forbiddenSince ?? cluster.now
        }
        if let since = forbiddenSince.take(), since + Self.flightLimit <= cluster.now {
            throw Violation(
                .plaintextStaysOff, "\(host.name) allows plaintext, although no other member has told it to")
        }
    }

    /// Checks a cluster in which all members run, and have had time to agree.
    func checkAtRest() throws(Violation) {
        // A former member that has missed a rotation cannot reach any data.
        let connected = cluster.formerMembers.filter { cluster.members.allSatisfy($0.sharesSecret) }
        let guarded = (cluster.members + connected).filter { $0.node != nil }
        for host in guarded {
            let ledger = host.node?.adopted
            for change in acknowledged {
                var isKept = change.isKnown(to: ledger)
                if case .token(let id) = change, !threatened.contains(id) { isKept = ledger?[id] != nil }
                guard isKept else { throw Violation(change.rule, "\(host.name) lacks the acknowledged \(change)") }
            }
            for id in signers where ledger?[id] != nil {
                guard let key = ledger?.keys[id], host.secrets.contains(where: key.isSealed) else {
                    throw Violation(.tokensAreKept, "\(host.name) cannot open the key of \(id) with \(host.secrets)")
                }
            }
            guard ledger == guarded[0].node?.adopted, ledger == host.disk?.ledger else {
                throw Violation(.ledgersComeToRest, "\(host.name) differs from its disk, or from \(guarded[0].name)")
            }
            // A new node could not reach a member without a secret until it had learned that plaintext is allowed.
            if !host.allowsPlaintext, let other = cluster.members.first(where: \.secrets.isEmpty) {
                throw lockOut(of: other, by: host)
            }
        }
    }

    private func lockOut(of other: GuardedHost, by host: GuardedHost) -> Violation {
        Violation(
            .nobodyIsLockedOut,
            "\(other.name) with the secrets \(other.secrets) cannot connect to \(host.name) with \(host.secrets)")
    }
}
