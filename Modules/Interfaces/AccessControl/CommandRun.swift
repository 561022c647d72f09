import PlantedBugs
import StateMachines

/// A command at the member that coordinates it. It first surveys all members, which brings their ledgers here. Then it
/// changes the ledger, and waits until those that have answered have the change on disk.
struct CommandRun {
    /// The time limit of each of the two phases.
    static let phaseLimit: Duration = .seconds(3)

    let request: UInt64
    /// `nil` for the survey at a node's start, which only needs a majority.
    let command: SecurityCommand?
    private let names: [NodeID: String]
    /// The first exchange that counts for the survey. An earlier one may have missed an acknowledged change.
    private let firstExchange: UInt64
    private var findings: [NodeID: SecuritySurvey.Finding]
    private var awaited: Set<NodeID>
    private(set) var deadline: Instant
    /// What the members have to store; `nil` during the survey.
    private(set) var change: AccessLedger?
    private var holders: Set<NodeID> = []
    /// Whether the command has revoked a token, before its survey or after it.
    var hasRevoked: Bool = false
    /// The token with which the command was sent, if any.
    var caller: AccessTokenID?

    init(
        _ command: SecurityCommand?, request: UInt64, among names: [NodeID: String], at own: NodeID,
        which security: MemberSecurity, firstExchange: UInt64, now: Instant
    ) {
        self.command = command
        self.request = request
        self.names = names
        self.firstExchange = firstExchange
        findings = [own: .secure(security)]
        awaited = Set(names.keys).subtracting([own])
        deadline = now.advanced(by: Self.phaseLimit)
    }

    var survey: SecuritySurvey {
        SecuritySurvey(
            members: names.sorted { $0.key < $1.key }.map {
                SecuritySurvey.Member(name: $0.value, finding: findings[$0.key] ?? .silent("no answer in time"))
            })
    }

    /// Returns whether the current phase waits for nothing more.
    func isPhaseOver(at now: Instant) -> Bool {
        awaited.isEmpty || now >= deadline || command == nil && survey.hasMajority
    }

    /// Returns whether the run needs another exchange with a member, because none has begun for its phase.
    func awaits(_ node: NodeID) -> Bool { awaited.contains(node) }

    /// Notes the end of an exchange in which this node has sent `sent`.
    mutating func note(_ reply: LedgerSync.Reply, of node: NodeID, exchange: UInt64, sent: AccessLedger) {
        if let change {
            if case .answered(let reply) = reply, reply.ledger.covers(change) { holders.insert(node) }
            if holders.contains(node) || sent.covers(change) { awaited.remove(node) }
        } else if exchange >= firstExchange, awaited.remove(node) != nil {
            findings[node] =
                switch reply {
                case .answered(let reply): .secure(reply.security)
                case .silent(let reason): .silent(reason)
                }
        }
    }

    /// Notes that this node's own disk has `stored`, after an attempt to write `attempted`.
    mutating func note(stored: AccessLedger, attempted: AccessLedger, at own: NodeID) {
        guard let change else { return }
        if stored.covers(change) { holders.insert(own) }
        if attempted.covers(change) { awaited.remove(own) }
    }

    /// Begins the second phase.
    mutating func spread(_ change: AccessLedger, at now: Instant) {
        self.change = change
        awaited = Set(findings.filter { if case .secure = $0.value { true } else { false } }.keys)
        deadline = now.advanced(by: Self.phaseLimit)
    }

    /// Whether a majority has the change on disk.
    var isConfirmed: Bool {
        2 * names.keys.count(where: holders.contains) > names.count
            || PlantedBug.minorityConfirmsLedger.isPlanted && !holders.isEmpty
    }

    /// The names of the members that have not confirmed the change.
    var lagging: [String] { change == nil ? [] : names.filter { !holders.contains($0.key) }.values.sorted() }
}
