/// A reason why a cluster does not serve as it should, or is stuck.
public struct HealthProblem: Hashable, Sendable, Codable {
    /// The kinds that this release reports, the most urgent first.
    package enum Kind: String, CaseIterable, Sendable {
        case split, quorum, storage, damage, clock, unreachable, unready, stuck, upkeep, reaping, quarantine, moving,
            catchup, archive, standby
    }

    /// The kind of the problem, in one word. `CommandLine.md` lists the kinds; later releases may add some.
    public var kind: String
    /// What is wrong, at which member, and the way out.
    public var message: String

    /// Creates a problem from its parts.
    public init(kind: String, message: String) {
        self.kind = kind
        self.message = message
    }

    package init(_ kind: Kind, _ message: String) {
        self.init(kind: kind.rawValue, message: message)
    }
}
