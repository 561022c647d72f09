import PlantedBugs
import Ring

/// The operators' requests whose changes are not on disk yet. Each is answered once they are, or the disk fails.
struct UnwrittenCommits {
    typealias Entry = (request: UInt64, plan: MembershipPlan)

    private var entries: [Entry] = []

    private static let limit = 64

    /// Whether there are too many, because the disk is slow.
    var isFull: Bool { entries.count >= Self.limit }

    /// Adds a request whose plan was applied.
    mutating func add(_ request: UInt64, _ plan: MembershipPlan) {
        entries.append((request, plan))
    }

    /// Removes the requests whose changes are in `membership`, and returns them with their plans.
    mutating func takeAll(in membership: Membership) -> [Entry] {
        func isWritten(_ entry: Entry) -> Bool {
            if PlantedBug.earlierWriteConfirmsCommit.isPlanted { return true }
            return membership.includes(entry.plan.result)
        }
        let written = entries.filter(isWritten)
        entries.removeAll(where: isWritten)
        return written
    }

    /// Removes all requests, and returns them.
    mutating func takeAll() -> [UInt64] {
        defer { entries = [] }
        return entries.map(\.request)
    }
}
