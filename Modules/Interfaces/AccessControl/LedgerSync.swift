import PlantedBugs
import StateMachines

/// Keeps a node's ``AccessLedger`` on its disk and in step with those of the other members, and runs administrators'
/// commands.
///
/// A node sends its whole ledger to each member until that replies with a stored one that covers it. It does so after
/// every change and every start, so a member that was cut off or restored catches up, and an idle cluster is silent.
/// No member sends anything to a former one, which may still serve clients, so that asks them once a second.
package struct LedgerSync: StateMachine {
    /// How an exchange has ended.
    package enum Reply: Hashable, Sendable {
        case answered(LedgerReply)
        case silent(String)
    }

    package enum Event: Sendable {
        /// These are the members of the ring now, with their names.
        case members([NodeID: String])
        /// The node has these secrets now.
        case secrets(Keyring)
        /// A member has sent its ledger.
        case asked(AccessLedger, call: UInt64)
        /// An `ask` has ended. The driver reports this once for each, within a time limit.
        case replied(Reply, by: NodeID)
        /// A `store` has ended.
        case stored(isOnDisk: Bool)
        /// A command has arrived, or `nil` to hear from a majority. `own` is what this node tells about itself, and
        /// `by` is the token of a caller that has not proved the secret.
        case command(SecurityCommand?, request: UInt64, own: MemberSecurity, by: AccessTokenID? = nil)
    }

    package enum Effect: Hashable, Sendable {
        /// Apply this ledger to logins and connections.
        case adopt(AccessLedger)
        case store(AccessLedger)
        /// Send the ledger to a member, over a new connection with TLS.
        case ask(NodeID, AccessLedger)
        case reply(AccessLedger, call: UInt64)
        case finish(SecurityAnswer, request: UInt64)
    }

    private struct Peer {
        /// The exchange in flight.
        var exchange: (number: UInt64, sent: AccessLedger)?
        /// Whether its disk is known to have everything of this node's ledger.
        var isInStep: Bool = false
        /// The time before which it is only asked for a change or a command.
        var pausedUntil: Instant?
    }

    /// The pause before a member is asked again, or the disk is tried again.
    private static let pause: Duration = .seconds(1)
    /// The most commands, and the most calls of members, that wait at once.
    private static let waitingLimit: Int = 1024

    package private(set) var ledger: AccessLedger
    package private(set) var keyring: Keyring = .empty
    private let own: NodeID
    private var names: [NodeID: String] = [:]
    private var peers: [NodeID: Peer] = [:]
    private var lastExchange: UInt64 = 0
    private var stored: AccessLedger
    private var storing: AccessLedger?
    private var diskPausedUntil: Instant?
    /// The calls whose reply waits for an attempt to store their ledger.
    private var calls: [(call: UInt64, ledger: AccessLedger)] = []
    private var runs: [CommandRun] = []

    /// Creates the state machine of a node, which has `stored` on its disk.
    package init(of own: NodeID, stored: AccessLedger) {
        self.own = own
        self.stored = stored
        ledger = stored
    }

    /// Whether this node is not a member.
    private var isOutside: Bool { names[own] == nil && !PlantedBug.formerMemberStopsAsking.isPlanted }

    /// Completes what this node tells about itself.
    package func describing(_ own: MemberSecurity) -> MemberSecurity {
        var own: MemberSecurity = own
        own.isSealing = !ledger.keys.isEmpty && (stored.keys != ledger.keys || own.secrets != keyring.secrets)
        return own
    }

    package var nextDeadline: Instant? {
        (runs.map(\.deadline) + peers.values.compactMap(\.pausedUntil)).min().orEarlier(diskPausedUntil)
    }

    package mutating func receive(_ event: consuming Event, at now: Instant, into effects: inout Effects<Effect>) {
        switch event {
        case .members(let members):
            names = members
            if isOutside { peers = peers.mapValues { Peer(exchange: $0.exchange, pausedUntil: $0.pausedUntil) } }
            peers = peers.filter { members[$0.key] != nil || $0.value.exchange != nil }
            for node in members.keys where node != own && peers[node] == nil { peers[node] = Peer() }
        case .secrets(let secrets):
            keyring = secrets
            merge(AccessLedger(), into: &effects)
        case .asked(let other, let call):
            merge(other, into: &effects)
            if stored != ledger, !other.covers(ledger) {
                // The reply may lack what is only in memory, and the caller may have lost that in a restore.
                peers = peers.mapValues { Peer(exchange: $0.exchange, pausedUntil: $0.pausedUntil) }
            }
            if PlantedBug.ledgerIsConfirmedBeforeStored.isPlanted {
                effects.emit(.reply(ledger, call: call))
            } else if stored.covers(other) || calls.count >= Self.waitingLimit {
                effects.emit(.reply(stored, call: call))
            } else {
                calls.append((call, other))
            }
        case .replied(let reply, let node):
            handle(reply, of: node, at: now, into: &effects)
        case .stored(let isOnDisk):
            finishStoring(isOnDisk: isOnDisk, at: now, into: &effects)
        case .command(let command, let request, let security, let caller):
            var run = CommandRun(
                command, request: request, among: names, at: own, which: describing(security),
                firstExchange: lastExchange + 1,
                now: now)
            run.caller = caller
            begin(run, into: &effects)
        }
        expire(at: now, into: &effects)
    }

    package mutating func expire(at now: Instant, into effects: inout Effects<Effect>) {
        runs = exchange(&runs, with: []).compactMap { advance($0, at: now, into: &effects) }
        if let end = diskPausedUntil, end <= now { diskPausedUntil = nil }
        if stored != ledger, storing == nil, diskPausedUntil == nil || !calls.isEmpty {
            storing = ledger
            effects.emit(.store(ledger))
        }
        for (node, var peer) in peers.sorted(by: { $0.key < $1.key }) {
            if let end = peer.pausedUntil, end <= now { peer.pausedUntil = nil }
            if peer.exchange == nil,
                !peer.isInStep && peer.pausedUntil == nil || runs.contains(where: { $0.awaits(node) })
            {
                lastExchange += 1
                peer.exchange = (lastExchange, ledger)
                effects.emit(.ask(node, ledger))
            }
            peers[node] = peer
        }
    }

    /// Takes effect at once, before it is on disk: a node with a full disk must still honour a revocation.
    private mutating func merge(_ other: AccessLedger, into effects: inout Effects<Effect>) {
        let merged = ledger.merging(other).resealed(with: keyring)
        guard merged != ledger else { return }
        (ledger, diskPausedUntil) = (merged, nil)
        peers = peers.mapValues { Peer(exchange: $0.exchange) }
        effects.emit(.adopt(merged))
    }

    private mutating func handle(_ reply: Reply, of node: NodeID, at now: Instant, into effects: inout Effects<Effect>)
    {
        guard let (number, sent) = peers[node]?.exchange else { return }
        var peer = Peer()
        let isOutdated = sent != ledger
        if case .answered(let reply) = reply {
            merge(reply.ledger, into: &effects)
            peer.isInStep = reply.ledger.covers(ledger) && !isOutside
        }
        if !peer.isInStep, !isOutdated { peer.pausedUntil = now.advanced(by: Self.pause) }
        peers[node] = names[node] == nil ? nil : peer
        for index in runs.indices { runs[index].note(reply, of: node, exchange: number, sent: sent) }
    }

    private mutating func finishStoring(isOnDisk: Bool, at now: Instant, into effects: inout Effects<Effect>) {
        guard let attempted = storing.take() else { return }
        if isOnDisk {
            stored = attempted
        } else if attempted == ledger {
            diskPausedUntil = now.advanced(by: Self.pause)
        }
        for (call, other) in calls where attempted.covers(other) { effects.emit(.reply(stored, call: call)) }
        calls.removeAll { attempted.covers($0.ledger) }
        for index in runs.indices { runs[index].note(stored: stored, attempted: attempted, at: own) }
    }

    // MARK: - Commands

    private mutating func begin(_ run: consuming CommandRun, into effects: inout Effects<Effect>) {
        guard runs.count < Self.waitingLimit else {
            return finish(run, as: .refused, "too many commands are running", into: &effects)
        }
        // A revocation does not wait for the survey, which takes seconds if a member is silent.
        if case .revoke = run.command, let revocation = try? run.command?.addition(to: ledger, after: run.survey) {
            run.hasRevoked = revocation != AccessLedger()
            merge(revocation, into: &effects)
        }
        runs.append(run)
    }

    /// Takes a run as far as it can go. Returns `nil` if it has ended.
    private mutating func advance(
        _ run: consuming CommandRun, at now: Instant, into effects: inout Effects<Effect>
    ) -> CommandRun? {
        guard run.isPhaseOver(at: now) else { return run }
        guard let command = run.command, command != .report else {
            finish(run, as: .done, into: &effects)
            return nil
        }
        guard run.change == nil else {
            conclude(run, into: &effects)
            return nil
        }
        do throws(SecurityCommand.Refusal) {
            // The survey may have brought the revocation. A token may revoke itself, though.
            if let caller = run.caller, ledger.isRevoked(caller), !run.hasRevoked,
                !PlantedBug.revokedCallerGoesOn.isPlanted
            {
                throw SecurityCommand.Refusal(reason: "the token of this command was revoked")
            }
            let addition = try command.addition(to: ledger, after: run.survey, with: keyring)
            if case .revoke(let name) = command, !run.hasRevoked, addition == AccessLedger() {
                let doubt = run.survey.hasMajority ? "" : " at the minority of the members that can be reached"
                throw SecurityCommand.Refusal(reason: "there is no token named \(name)\(doubt)")
            }
            merge(addition, into: &effects)
        } catch {
            finish(run, as: .refused, error.reason, into: &effects)
            return nil
        }
        run.spread(ledger, at: now)
        run.note(stored: stored, attempted: stored, at: own)
        return advance(run, at: now, into: &effects)
    }

    private mutating func conclude(_ run: CommandRun, into effects: inout Effects<Effect>) {
        // Without a majority in its survey, a revocation may have missed a token of its name.
        guard !run.isConfirmed || !run.survey.hasMajority else { return finish(run, as: .done, into: &effects) }
        if let token = run.command?.createdToken { merge(AccessLedger(revoked: [token.id]), into: &effects) }
        finish(run, as: .unconfirmed, "less than a majority of the members has confirmed it", into: &effects)
    }

    private func finish(
        _ run: CommandRun, as outcome: SecurityAnswer.Outcome, _ reason: String = "",
        into effects: inout Effects<Effect>
    ) {
        let answer = SecurityAnswer(
            outcome: outcome, reason: reason, lagging: run.lagging, ledger: ledger, survey: run.survey)
        effects.emit(.finish(answer, request: run.request))
    }
}
