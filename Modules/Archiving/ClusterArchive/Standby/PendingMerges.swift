import PlantedBugs
import Synchronization

/// The merges of plain keys that a node has received, and not yet stored or refused.
package final class PendingMerges: Sendable {
    private let points: Mutex<[Int]> = Mutex([])

    package init() {}

    /// Counts a merge until the returned completion is called. This has to precede the check of its point.
    func add(at point: Int, until next: @escaping ApplyDesk.Completion) -> ApplyDesk.Completion {
        points.withLock { $0.append(point) }
        return { answer in
            self.points.withLock { points in
                if let place = points.firstIndex(of: point) { points.remove(at: place) }
            }
            next(answer)
        }
    }

    func hasAny(before point: Int) -> Bool {
        guard !PlantedBug.reloadOvertakesMerge.isPlanted else { return false }
        return points.withLock { points in points.contains { $0 < point } }
    }
}
