import AccessControl
import Histories
import StateMachines

/// Secures a cluster and rotates its secret under faults, while tokens are created and revoked at any member.
///
/// ```
///   in plaintext ─► restart each node with the secret ─► require ─┬─► rotate the secret, up to three times ─► rest
///   with a secret from its birth ─────────────────────────────────┘
/// ```
/// The operator does what the answers advise, but overlooks hosts at first. Between two steps, a node may join, a
/// member may be removed, or the cluster may come to rest.
final class SecurityDrill {
    /// The attempts at a step, before the operator waits for the faults to end and overlooks nothing.
    private static let attemptCount: Int = 8

    private let cluster: GuardedCluster
    private let faults: SecurityFaults
    /// The operator's secret file; empty until the switch begins.
    private var file: [String] = []
    private var lastNumber: UInt64 = 0
    private var backup: AccessLedger = AccessLedger()
    /// Whether faults and commands about tokens are paused.
    private var isCalm: Bool = false

    init(seed: UInt64, tracer: ((String) -> Void)? = nil) {
        cluster = GuardedCluster(seed: seed ^ 0x5ec_0de)
        cluster.trace.printer = tracer
        faults = SecurityFaults(in: cluster)
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        defer { cluster.close() }
        do {
            try play()
            return nil
        } catch {
            var violation = error
            violation.story = cluster.trace.incidents.suffix(60).map { "\(Instant(nanoseconds: $0.time)) \($0.what)" }
            return violation
        }
    }

    private func play() throws(Violation) {
        cluster.report("a drill for security begins, in a new cluster")
        let isBornSecure = cluster.draw(below: 3) == 0
        if isBornSecure { file = [makeSecret()] } else { cluster.checker.excusePlaintext() }
        for index in 0..<[1, 2, 2, 3, 3, 3, 4, 5][cluster.draw(below: 8)] {
            try cluster.add(file: file, isFounder: index == 0)
        }
        try cluster.run(for: 1000)
        keepDoing(every: 100...Int64(500 << cluster.draw(below: 5)), faults.inject)
        keepDoing(every: 10...4000, manageTokens)
        if !isBornSecure {
            file = [makeSecret()]
            try insist("require TLS", requireTLS)
        }
        for _ in 0...cluster.draw(below: 3) {
            var hasBegun = false
            try insist("rotate the secret") { () throws(Violation) in try rotate(hasBegun: &hasBegun) }
        }
        try comeToRest()
    }

    private func makeSecret() -> String {
        lastNumber += 1
        return "secret-\(lastNumber)"
    }

    private func keepDoing(every pause: ClosedRange<Int64>, _ action: @escaping () throws(Violation) -> Void) {
        cluster.after(cluster.generator.logUniform(pause)) { [self] () throws(Violation) in
            if !isCalm { try action() }
            keepDoing(every: pause, action)
        }
    }

    /// A member that admits clients over TLS, if there is one.
    private var coordinator: GuardedHost? { cluster.pick(cluster.members.filter { $0.node?.hasCaughtUp == true }) }

    private func manageTokens() throws(Violation) {
        guard let host = coordinator else { return }
        let name = "token-\(cluster.draw(below: 6))"
        lastNumber += 1
        let token = AccessToken(id: AccessTokenID(number: lastNumber << 32), name: name, grants: Grants())
        let (command, what): (SecurityCommand, String) =
            switch cluster.draw(below: 10) {
            case 0..<2: (.createSigner(token, text: ByteBuffer()), "create the signer \(name) as \(token.id)")
            case 2..<5: (.create(token), "create \(name) as \(token.id)")
            case 5..<8: (.revoke(name: name), "revoke \(name)")
            case 8: (.restore(backup), "restore the tokens of a backup")
            default: (.report, "back the tokens up")
            }
        cluster.report("\(host.name) is asked to \(what)")
        let caller = cluster.draw(below: 2) == 0 ? cluster.pick(host.node?.adopted.tokens ?? [])?.id : nil
        try cluster.send(command, to: host, by: caller) { [self] in
            if command == .report, let answer = $0 { backup = answer.ledger }
        }
    }

    // MARK: - The operator

    /// Repeats a step until it succeeds: first under faults, then in a cluster at rest.
    private func insist(_ what: String, _ step: () throws(Violation) -> Bool) throws(Violation) {
        for _ in 0..<Self.attemptCount {
            try interlude()
            if try step() { return }
        }
        try comeToRest()
        defer { isCalm = false }
        for _ in 0..<Self.attemptCount where try step() { return }
        throw Violation(.nobodyIsLockedOut, "the operator cannot \(what) in a cluster at rest")
    }

    private func interlude() throws(Violation) {
        switch cluster.draw(below: 12) {
        case 0, 1:
            // A new node has the secret, so it can only join through a member that has one too.
            guard cluster.members.count < 7, coordinator != nil else { break }
            cluster.checker.excuseSurveys()
            try cluster.add(file: file)
        case 2:
            guard cluster.members.count > 2, !cluster.members.contains(where: \.allowsPlaintext),
                let host = cluster.pick(cluster.members), faults.permitLoss(of: host)
            else { break }
            cluster.remove(host)
        case 3, 4:
            try comeToRest()
            isCalm = false
        case 5:
            try useRevokedToken()
        default:
            break
        }
        // Meanwhile the nodes read their files, and learn of the members.
        try cluster.run(for: 1000 + cluster.generator.logUniform(1...3000))
    }

    /// Revokes a token while a member is cut off. As soon as that is back, the token creates another one there.
    private func useRevokedToken() throws(Violation) {
        guard let host = coordinator, let old = cluster.pick(host.node?.adopted.tokens ?? []) else { return }
        cluster.report("\(host.name) is cut off while \(old.name) is revoked")
        host.side = 2
        _ = try ask(.revoke(name: old.name))
        host.side = 0
        lastNumber += 1
        let heir = AccessToken(
            id: AccessTokenID(number: lastNumber << 32), name: "heir-\(lastNumber)", grants: Grants())
        try cluster.send(.create(heir), to: host, by: old.id) { _ in }
    }

    /// Returns the hosts that the operator does not overlook.
    private func some(of hosts: [GuardedHost]) -> [GuardedHost] {
        hosts.filter { _ in isCalm || cluster.draw(below: 4) > 0 }
    }

    private func ask(_ command: SecurityCommand) throws(Violation) -> SecurityAnswer? {
        guard let host = coordinator else { return nil }
        var result: SecurityAnswer??
        try cluster.send(command, to: host) { result = .some($0) }
        try cluster.run(for: 7000) { result != nil }
        guard let result else { throw Violation(.answeredInTime, "\(host.name) does not answer a command") }
        return result
    }

    private func requireTLS() throws(Violation) -> Bool {
        for host in some(of: cluster.members.filter(\.file.isEmpty)) {
            host.file = file
            faults.restart(host, after: 100)
            try cluster.run(for: 100 + cluster.generator.logUniform(1...3000))
        }
        return try ask(.require(isForced: false))?.outcome == .done
    }

    /// Takes the step that a survey advises. Returns whether the rotation has ended, as far as the survey shows.
    private func rotate(hasBegun: inout Bool) throws(Violation) -> Bool {
        guard let rotation = try ask(.report)?.survey.rotation else { return false }
        cluster.report("the survey advises: \(rotation)")
        var hosts = cluster.members
        switch rotation {
        case .none where file.count == 1:
            if exchange(&hasBegun, with: true) { return true }
            file.append(makeSecret())
            if let first = cluster.pick(hosts) { cluster.copy(file, to: first) }
        case .none:
            break
        case .adding(let names):
            hosts.removeAll { !names.contains($0.name) }
        case .dropping(let names):
            file = Array(file.suffix(1))
            hosts.removeAll { !names.contains($0.name) }
        }
        for host in some(of: hosts.filter { $0.file != file }) { cluster.copy(file, to: host) }
        try cluster.run(for: 1000)
        return false
    }

    /// Ends the faults, and checks that the members agree and then fall silent.
    private func comeToRest() throws(Violation) {
        isCalm = true
        try faults.heal()
        try cluster.run(for: 20_000)
        try cluster.checker.checkAtRest()
        cluster.stopFormerMembers()
        try cluster.run(for: 10_000)
        // A member without a secret is asked again and again.
        guard !cluster.members.contains(where: \.file.isEmpty) else { return }
        let count = cluster.effectCount
        try cluster.run(for: 10_000)
        guard cluster.effectCount == count, cluster.members.allSatisfy({ $0.node?.machine.nextDeadline == nil }) else {
            throw Violation(.ledgersComeToRest, "an idle cluster still sends or writes ledgers")
        }
    }
}
