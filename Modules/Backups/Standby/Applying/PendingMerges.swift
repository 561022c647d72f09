import ClusterArchive
import PlantedBugs
import Synchronization

/// The merges of plain keys that a node has received, and not yet stored or refused.
package final class PendingMerges: Sendable {
    private let passes: Mutex<[Int]> = Mutex([])

    package init() {}

    /// Counts a merge until the returned completion is called. This has to precede the check of its pass.
    func add(at pass: Int, until next: @escaping ApplyDesk.Completion) -> ApplyDesk.Completion {
        passes.withLock { $0.append(pass) }
        return { answer in
            self.passes.withLock { passes in
                if let place = passes.firstIndex(of: pass) { passes.remove(at: place) }
            }
            next(answer)
        }
    }

    func hasAny(before pass: Int) -> Bool {
        guard !PlantedBug.reloadOvertakesMerge.isPlanted else { return false }
        return passes.withLock { passes in passes.contains { $0 < pass } }
    }
}
