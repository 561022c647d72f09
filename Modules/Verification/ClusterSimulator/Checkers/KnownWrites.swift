import Causality
import Coordinator
import Hashing
import Histories
import StateMachines

/// The writes that an answer has to know, among those that clients had sent by its end.
struct KnownWrites {
    /// When the answer was requested, in nanoseconds.
    private let began: Int64
    /// The number of replicas that must have acknowledged a strict write, so that R holders include one; `nil` if
    /// copies were lost.
    var strictCopies: Int?
    /// The number of nodes from which on any write is known that they have acknowledged.
    var sloppyCopies: Int = .max

    init(before began: Int64) {
        self.began = began
    }

    /// Checks the keys of a page against all keys that it covers, in its order.
    func check(_ page: [ByteBuffer], against candidates: [KeyHistory], limit: Int) -> Violation? {
        guard candidates.map(\.key).filter(page.contains) == page.filter({ !AtomicClients.owns($0) }),
            page.count <= limit
        else {
            return Violation(.listingsAreComplete, "a page has too many keys, foreign ones, or the wrong order")
        }
        for key in candidates {
            if page.contains(key.key) {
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

    /// Returns the writes that a known one has replaced.
    func replacedWrites(of key: KeyHistory) -> WriteSet {
        var replaced = WriteSet()
        for write in key.writes where isKnown(write) { replaced.formUnion(write.past) }
        return replaced
    }

    /// Returns a value that is known, and that no delete and no value with an expiry can have replaced.
    func lastingWrite(of key: KeyHistory) -> Int? {
        var lastRemoval = Int64.min
        for write in key.writes where write.outcome != .notApplied && (write.value == nil || write.timeToLive > 0) {
            // A write with a context replaces only what its client had seen when it began.
            lastRemoval = max(lastRemoval, !write.isBlind ? write.began : write.outcome == .done ? write.ended : .max)
        }
        return key.writes.lastIndex { $0.began > lastRemoval && $0.value != nil && isKnown($0) }
    }

    /// Returns a known write that a copy with some context has missed.
    func missedWrite(of key: KeyHistory, in context: CausalContext) -> Int? {
        let knowledge = key.knowledge(context)
        return key.writes.firstIndex { isKnown($0) && $0.dot.map(knowledge.contains) == false }
    }

    private func isKnown(_ write: Write) -> Bool {
        guard write.outcome == .done, write.ended < began, let strictCopies else { return false }
        return write.isStrict && write.copies >= strictCopies || write.copies >= sloppyCopies
    }

    /// Returns whether each value that may have been written was replaced by a known write.
    private func isDeleted(_ key: KeyHistory) -> Bool {
        let replaced = replacedWrites(of: key)
        return key.writes.enumerated().allSatisfy { number, write in
            write.value == nil || write.outcome == .notApplied || replaced.contains(number)
        }
    }
}
