import NodeRequests
import PlantedBugs
import StateMachines

/// Decides whether this node is sick, by comparing it with its peers in rounds (<doc:SickMembers>).
struct SelfCheck {
    static let roundTime: Duration = .milliseconds(500)

    /// A disk is slow if each commit takes this long, or any work stalls for that long. Both are in nanoseconds.
    private static let slowCommit: Int64 = 100_000_000
    private static let longStall: Int64 = 1_000_000_000
    /// How many times as fast the disks of most peers have to be.
    private static let factor: Int64 = 10
    /// The rounds in a row that make a disk sick, and that make it well again.
    private static let roundsToSicken: Int = 2
    private static let roundsToRecover: Int = 20
    /// Members notice a death or a return at different times, which looks like a broken link for a moment.
    private static let roundsToBreak: Int = 4

    var disk: DiskMeter.Reading = DiskMeter.Reading()
    /// The end of the current round; `nil` while nothing is suspected.
    private(set) var nextDeadline: Instant?
    private(set) var isDiskSick: Bool = false
    /// The rounds in a row that have contradicted that.
    private var contraryRounds: Int = 0
    /// The members that only this node has missed, and for how many rounds.
    private var missed: [(member: NodeID, rounds: Int)] = []
    private var answers: [(peer: NodeID, vitals: Vitals, end: Instant)] = []

    /// The members at the far ends of this node's broken links.
    var unreached: [NodeID] { missed.filter { $0.rounds >= Self.roundsToBreak }.map(\.member) }

    mutating func heard(_ vitals: Vitals, from peer: NodeID, at now: Instant) {
        guard nextDeadline != nil else { return }
        answers.removeAll { $0.peer == peer }
        answers.append((peer, vitals, now.advanced(by: Self.roundTime * 3)))
    }

    /// Judges the round that has ended, if any. Returns whether another one begins, for which peers have to be asked.
    ///
    /// - Parameter lost: The members that this node cannot reach, and that are alive for the gossip protocol.
    mutating func advance(lost: [NodeID], at now: Instant) -> Bool {
        guard nextDeadline ?? now <= now else { return false }
        answers.removeAll { $0.end <= now }
        judgeDisk()
        missed = lost.filter(isReachedByMost).map { member in
            (member, (missed.first { $0.member == member }?.rounds ?? 0) + 1)
        }
        let isSuspicious = isDiskSick || !lost.isEmpty || max(disk.quickest, disk.stall) >= Self.slowCommit
        nextDeadline = isSuspicious ? now.advanced(by: Self.roundTime) : nil
        return isSuspicious
    }

    private mutating func judgeDisk() {
        contraryRounds = isFarSlower == isDiskSick ? 0 : contraryRounds + 1
        guard contraryRounds == (isDiskSick ? Self.roundsToRecover : Self.roundsToSicken) else { return }
        isDiskSick.toggle()
        contraryRounds = 0
    }

    private var isFarSlower: Bool {
        let hangs = disk.stall >= Self.longStall && !PlantedBug.onlyFinishedCommitsCount.isPlanted
        let delay = max(disk.quickest, hangs ? disk.stall : 0)
        guard delay >= Self.slowCommit, !answers.isEmpty else { return false }
        if PlantedBug.diskIsJudgedAlone.isPlanted { return true }
        let others: [Int64] = answers.compactMap(\.vitals.diskMicroseconds).map { Int64($0) * 1000 }
        // The others may be idle because all writes wait here.
        return others.isEmpty ? hangs : 2 * others.count { $0 * Self.factor <= delay } > others.count
    }

    private func isReachedByMost(_ member: NodeID) -> Bool {
        2 * answers.count { !$0.vitals.unreached.contains(member) } > answers.count
    }
}
