import PlantedBugs
import Ring
import StateMachines

/// Decides the steps of one backup.
///
/// ```
///   take snapshots ──► confirm the holdings ──► enough? ──► copy ──► still enough? ──► commit
///     ▲   │                                        └──────────────────────┴──────────► fail
///     └───┘ those that are outdated, twice
/// ```
/// A member that fails at any step is left out. The driver renews each snapshot once it is taken, and releases them
/// however the backup ends.
package struct BackupSession: Sendable {
    /// What the driver has to do next.
    package enum Step: Sendable {
        /// Send these at the same time, and pass the responses on in their order.
        case ask([BackupRequest])
        /// Bring each copy to its end, and pass them back.
        case copy([SnapshotCopy])
        /// Make this the backup of the directory.
        case commit(BackupManifest)
        /// Keep the earlier backup.
        case fail(Shortfall)
    }

    /// Why a backup is not good enough to replace an earlier one.
    package struct Shortfall: Sendable {
        /// For each member that does not count, a sentence about it.
        package let reasons: [NodeID: String]
        /// The number of partitions without a majority of their holders.
        package let partitionCount: Int
        /// Whether any member could be copied, and whether one of these is damaged.
        package let hasMembers: Bool
        package let hasDamage: Bool
    }

    private enum Phase {
        case taking(from: [NodeID], attempt: Int)
        case confirming([NodeID])
    }

    private static let attemptLimit = 3

    private let id: UInt64
    private let cluster: ClusterDescription
    private let directory: BackupDirectory
    private let scope: NodeID?
    private let isPartial: Bool
    private var phase: Phase
    private var snapshots: [NodeID: StoreSnapshot] = [:]
    /// The members that were left out, and why.
    package private(set) var problems: [NodeID: String] = [:]

    /// Creates the backup of one member, or of all if `scope` is `nil`. If it `isPartial`, it needs no read quorum.
    /// `id` is a random number that names its snapshots.
    package init(
        id: UInt64, of cluster: ClusterDescription, into directory: BackupDirectory, scope: NodeID?, isPartial: Bool
    ) {
        self.id = id
        self.cluster = cluster
        self.directory = directory
        self.scope = scope
        self.isPartial = isPartial
        phase = .taking(from: scope.map { [$0] } ?? cluster.makeRing().members.map(\.id), attempt: 1)
    }

    /// The requests of the current phase, which are the first step of a new session.
    package var requests: [BackupRequest] {
        switch phase {
        case .taking(let members, _): ask(members, to: .take)
        case .confirming(let members): members.map { BackupRequest(.describe, to: $0) }
        }
    }

    /// The requests that keep the snapshots.
    package var renewals: [BackupRequest] { ask(snapshots.keys.sorted(), to: .renew) }

    /// The requests that release the snapshots. A member that was left out may have one too, but may not answer.
    package var releases: (included: [BackupRequest], leftOut: [BackupRequest]) {
        (ask(snapshots.keys.sorted(), to: .release), ask(problems.keys.sorted(), to: .release))
    }

    /// Handles the responses to ``Step/ask(_:)``.
    package mutating func membersAnswered(_ responses: [BackupResponse]) -> Step {
        switch phase {
        case .taking(let members, let attempt):
            for (member, response) in zip(members, responses) {
                guard case .snapshot(let snapshot) = response else {
                    leaveOut(member, because: response.problem)
                    continue
                }
                snapshots[member] = snapshot
            }
            // A snapshot is also outdated if the cluster has reaped while a slower member took its own.
            let outdated = StoreSnapshot.outdated(among: snapshots, of: cluster)
            if !outdated.isEmpty, attempt < Self.attemptLimit {
                phase = .taking(from: outdated, attempt: attempt + 1)
            } else {
                for member in outdated { leaveOut(member, because: "its store has missed the reaping of tombstones") }
                phase = .confirming(snapshots.keys.sorted())
            }
            return .ask(requests)
        case .confirming(let members):
            for (member, response) in zip(members, responses) { confirmHoldings(of: member, by: response) }
            let unsound = snapshots.compactMapValues { $0.isSound ? nil : BackupManifest.MemberCopy.unsoundReason }
            if let shortfall = shortfall(unsound: unsound) { return .fail(shortfall) }
            return .copy(
                snapshots.sorted { $0.key < $1.key }.map { SnapshotCopy(of: $1, id: id, at: $0, into: directory) })
        }
    }

    /// Handles the copies of ``Step/copy(_:)`` once they have ended.
    package mutating func copiesEnded(_ copies: [SnapshotCopy]) -> Step {
        var members: [BackupManifest.MemberCopy] = []
        for copy in copies {
            if let problem = copy.problem { leaveOut(copy.member, because: problem) }
            guard let snapshot = snapshots[copy.member] else { continue }
            members.append(BackupManifest.MemberCopy(of: copy.member, snapshot, files: copy.files))
        }
        if let shortfall = shortfall(unsound: members.reduce(into: [:]) { $0[$1.id] = $1.problem }) {
            return .fail(shortfall)
        }
        return .commit(BackupManifest(cluster: cluster, scope: scope, members: members))
    }

    private func ask(_ members: [NodeID], to action: BackupRequest.SnapshotAction) -> [BackupRequest] {
        members.map { member in
            var request = BackupRequest(.snapshot(id, action), to: member)
            request.readsRegisters = action == .take
            request.knowsGroups = action == .take
            return request
        }
    }

    /// Leaves out a member that may have dropped partitions for which the backup would count it.
    private mutating func confirmHoldings(of member: NodeID, by response: BackupResponse) {
        guard case .cluster(let current) = response, let held = current.membership[member]?.holdings else {
            return leaveOut(member, because: response.problem)
        }
        guard current.reporter == member else {
            return leaveOut(member, because: "another node answers at its address")
        }
        if let counted = cluster.membership[member]?.holdings, counted.allSatisfy(held.contains) { return }
        leaveOut(member, because: "it has handed over partitions since the backup began")
    }

    private mutating func leaveOut(_ member: NodeID, because reason: String) {
        (snapshots[member], problems[member]) = (nil, reason)
    }

    /// Returns what the backup lacks, if anything. `unsound` has the damaged members, with the reasons.
    private func shortfall(unsound: [NodeID: String]) -> Shortfall? {
        let sound = Set(snapshots.keys).subtracting(unsound.keys)
        let coverage = Coverage(of: cluster.makeRing(), by: sound)
        if PlantedBug.backupAcceptsMinority.isPlanted, coverage.missing.isEmpty { return nil }
        let isEnough = isPartial ? !snapshots.isEmpty : scope.map(sound.contains) ?? coverage.isComplete
        guard !isEnough else { return nil }
        return Shortfall(
            reasons: problems.merging(unsound) { first, _ in first },
            partitionCount: coverage.quorum.capacity - coverage.quorum.count, hasMembers: !snapshots.isEmpty,
            hasDamage: !unsound.isEmpty)
    }
}
