import Coordinator
import Hashing
import Histories
import StateMachines

/// Checks a page of keys against the writes that clients had sent by its end.
struct ListingChecker {
    let request: ListRequest
    let page: KeyPage
    /// When the page was requested, in nanoseconds.
    let began: Int64
    /// The number of replicas that must have acknowledged a strict write, so that R holders include one; `nil` if
    /// copies were lost.
    var strictCopies: Int?
    /// Whether the page must know each write that more nodes have acknowledged than are missing from it.
    var knowsSloppyWrites = false

    func check(_ keys: [KeyHistory]) -> Violation? {
        let tokens = request.cursor...(page.next.map { $0 - 1 } ?? .max)
        let candidates = keys.filter {
            tokens.contains($0.token.value) && $0.key.readableBytesView.starts(with: request.prefix.readableBytesView)
        }
        let listed = candidates.filter { page.keys.contains($0.key) }.sorted { $0.token.value < $1.token.value }
        guard listed.map(\.key) == page.keys.filter({ !AtomicClients.owns($0) }), page.keys.count <= request.limit
        else {
            return Violation(.listingsAreComplete, "a page has too many keys, foreign ones, or the wrong order")
        }
        for key in candidates {
            if page.keys.contains(key.key) {
                guard isDeleted(key) else { continue }
                return Violation(.listingsAreComplete, "a page lists a key that has no value", key: key.name)
            }
            if let write = lastingWrite(of: key) {
                return Violation(
                    .listingsAreComplete, "a page lacks a key, although write \(write) was acknowledged before it",
                    key: key.name, writes: [write])
            }
        }
        return nil
    }

    /// Returns whether the page has to know a write.
    private func isKnown(_ write: Write) -> Bool {
        guard write.outcome == .done, write.ended < began, let strictCopies else { return false }
        return write.isStrict && write.copies >= strictCopies || knowsSloppyWrites && write.copies > page.missing.count
    }

    /// Returns whether each value that may have been written was replaced by a write that the page has to know.
    private func isDeleted(_ key: KeyHistory) -> Bool {
        var replaced = WriteSet()
        for write in key.writes where isKnown(write) { replaced.formUnion(write.past) }
        return key.writes.enumerated().allSatisfy { number, write in
            write.value == nil || write.outcome == .notApplied || replaced.contains(number)
        }
    }

    /// Returns a value that the page has to know, and that no delete and no value with an expiry can have replaced.
    private func lastingWrite(of key: KeyHistory) -> Int? {
        var lastRemoval = Int64.min
        for write in key.writes where write.outcome != .notApplied && (write.value == nil || write.timeToLive > 0) {
            // A write with a context replaces only what its client had seen when it began.
            lastRemoval = max(lastRemoval, !write.isBlind ? write.began : write.outcome == .done ? write.ended : .max)
        }
        return key.writes.lastIndex { $0.began > lastRemoval && $0.value != nil && isKnown($0) }
    }
}
