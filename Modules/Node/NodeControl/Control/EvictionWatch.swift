import NodeRequests
import PlantedBugs
import Ring
import StateMachines

/// Decides when members have been absent for long enough to be removed without an operator (`--evict-after`).
///
/// ```
///   present ──absent at a check──► absent ──at every check for the whole time──► overdue
///      ▲                             │                                             │
///      └── present for a moment, or this node loses the majority ──────────────────┘
/// ```
/// It counts checks, one a second, instead of comparing times. So a node that was paused does not remove the others
/// when it wakes. The count begins again when the node starts.
struct EvictionWatch {
    /// When the next check is due; `nil` if members are never evicted.
    private(set) var nextDeadline: Instant?
    /// The number of consecutive checks at which each member was absent.
    private var absences: [NodeID: Int64] = [:]
    private let limit: Duration?

    private static let interval: Duration = .seconds(1)

    init(limit: Duration?) {
        self.limit = limit
    }

    /// Schedules the next check.
    mutating func schedule(after now: Instant) {
        nextDeadline = limit == nil ? nil : now.advanced(by: Self.interval)
    }

    /// Begins to count again for members that can be reached, even if only between two checks.
    mutating func viewChanged(_ view: ClusterView) {
        guard !absences.isEmpty, !PlantedBug.absencesAddUp.isPlanted else { return }
        absences = Self.reachesMajority(view) ? absences.filter { !view.isReachable($0.key) } : [:]
    }

    /// Counts a check, and returns the overdue ones among the absent members.
    mutating func check(absent: [NodeID], in view: ClusterView, at now: Instant) -> [NodeID] {
        guard let limit else { return [] }
        schedule(after: now)
        let before = absences
        if !PlantedBug.absencesAddUp.isPlanted { absences = [:] }
        // In a minority, it is probably this node that is cut off.
        guard Self.reachesMajority(view) else { return [] }
        for member in absent {
            absences[member] = before[member, default: 0] + 1
        }
        return absent.filter { .seconds(seconds(ofAbsenceOf: $0)) >= limit }
    }

    func seconds(ofAbsenceOf member: NodeID) -> Int64 { absences[member, default: 0] - 1 }

    /// Members that wait for an operator do not count, because anybody can start them.
    private static func reachesMajority(_ view: ClusterView) -> Bool {
        if PlantedBug.minorityEvicts.isPlanted { return true }
        let members = view.ring.members.filter { $0.effectiveState != .waiting }
        return members.contains { $0.id == view.own } && 2 * members.count { view.isReachable($0.id) } > members.count
    }
}
