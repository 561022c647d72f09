import StateMachines

/// The member that one Sentinel names as the master, as a pure function of its polls.
///
/// Any member that can serve is a right answer, so there is no election. Each Sentinel takes the one that has served
/// the longest. So those that see the same members agree, and a member that returns does not take its clients back.
struct MasterChoice: Sendable {
    /// The event `+switch-master`.
    struct Switch: Equatable {
        let old: Endpoint
        let new: Endpoint
    }

    /// The number of unsettled polls in a row that change nothing.
    static let patience: Int = 10
    /// The number of polls for which a master that was left ranks last, in case the link to it comes and goes.
    static let holdDown: Int = 60

    /// `nil` if no member is known that can serve.
    private(set) var master: Candidate?
    private(set) var candidates: [NodeID: Candidate] = [:]
    /// The members with a Sentinel that have ever answered, one for each address. Redis's Sentinels do not forget one
    /// that is down either, and `min_other_sentinels` counts on that.
    private(set) var sentinels: [NodeID: Candidate] = [:]
    /// The master, or else the last one.
    private(set) var lastNamed: Endpoint?
    private var pollCount: Int = 0
    private var lastSettledPoll: Int = 0
    private var former: (master: Candidate, untilPoll: Int)?

    /// Takes the answers to a poll, and returns what clients have to be told.
    ///
    /// A poll is unsettled if a member that counts as reachable was silent. This node may then be cut off without
    /// knowing it yet, and must not call the clients to itself.
    mutating func update(with answers: [NodeID: Candidate], isSettled: Bool) -> Switch? {
        pollCount += 1
        if isSettled { lastSettledPoll = pollCount }
        guard isSettled || master == nil || pollCount > lastSettledPoll + Self.patience else { return nil }

        let serving = answers.filter { $0.value.canServe }
        let lost = candidates.filter { $0.value.canServe && serving[$0.key] == nil }.min { $0.key < $1.key }
        let best = serving.min { rank(of: $0.value, id: $0.key) < rank(of: $1.value, id: $1.key) }
        let previous = master
        candidates = answers
        let addresses = Set(answers.values.map(\.endpoint))
        sentinels = sentinels.filter { !addresses.contains($0.value.endpoint) }
            .merging(answers.filter { $0.value.sentinelPort != 0 }) { $1 }
        master = best?.value
        guard let new = master?.endpoint else { return nil }
        guard new != previous?.endpoint else {
            // Another Sentinel may have named the lost member, and be lost too. Jedis would stay there for ever.
            return lost.map { Switch(old: $0.value.endpoint, new: new) }
        }
        former = previous.map { ($0, pollCount + Self.holdDown) }
        defer { lastNamed = new }
        return Switch(old: lastNamed ?? new, new: new)
    }

    /// Returns what is least for the best candidate.
    private func rank(of candidate: Candidate, id: NodeID) -> (Int, Int, NodeID) {
        let isHeldDown = former.map { $0.master == candidate && pollCount <= $0.untilPoll } ?? false
        return (-candidate.fitness.rawValue, isHeldDown ? .max : candidate.since, id)
    }
}
