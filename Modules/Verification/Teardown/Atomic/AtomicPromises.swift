import Histories

/// Follows the faults of a run, and says for how long atomic operations promise something for a key.
///
/// A fault that ends the promises does so only for the keys that exist by its end, so the clients go on with new ones.
struct AtomicPromises {
    private struct Fault: Hashable {
        var kind: FaultKind
        var number: Int
    }

    /// How long a node that has started waits for the other holders, in nanoseconds; `nil` if it waits for good.
    private let patience: Int64?
    /// The faults that may keep nodes from reaching each other, and when the last one ended.
    private var active: Set<Fault> = []
    private var calmSince: Int64 = 0
    /// When a disk has gone back in time, if its node may still be catching up.
    private var doubt: (first: Int64, last: Int64)?
    /// When the node had last caught up.
    private var lastDoubt = Int64.min
    /// The times in which votes may have been lost. The end of the last one is `Int64.max` while a clone runs.
    private var lapses: [ClosedRange<Int64>] = []
    private var firstLoss = Int64.max
    private var firstWrongClock = Int64.max

    /// How long a node needs to catch up if nothing is disturbed, in nanoseconds.
    private static let catchUpTime: Int64 = 3_000_000_000
    /// The default of `--trust-disk-after`, in nanoseconds.
    private static let defaultPatience: Int64 = 10_000_000_000

    init(trustsDisks: Bool) {
        patience = trustsDisks ? Self.defaultPatience : nil
    }

    /// Notes an event. Returns whether the promises for all keys so far have ended, and hold again for new ones.
    mutating func note(_ event: RunEvent, at now: Int64) -> Bool {
        let isLapseOver = reviewDoubt(at: now)
        switch event {
        case .fault(let kind, let number, let isBegin, _):
            if kind == .clock { firstWrongClock = min(firstWrongClock, now) }
            if kind == .clone || kind == .replaceDisk { firstLoss = min(firstLoss, now) }
            guard ![.clock, .unreadOutput, .duplication].contains(kind) else { break }
            let fault = Fault(kind: kind, number: number)
            if isBegin { active.insert(fault) } else { active.remove(fault) }
            calmSince = now
            // A clone votes beside its original.
            if kind == .clone, isBegin { lapses.append(now ... .max) }
            if kind == .clone, !isBegin, let index = lapses.lastIndex(where: { $0.upperBound == .max }) {
                lapses[index] = lapses[index].lowerBound...now
                return true
            }
        case .diskWentBack:
            firstLoss = min(firstLoss, now)
            (doubt, calmSince) = ((doubt?.first ?? now, now), now)
        case .phase(.recovery):
            (active, calmSince) = ([], now)
        default:
            break
        }
        return isLapseOver
    }

    /// Whether a strict read that began at this time, and ends now, may have counted a replica that was catching up.
    func doubtsRead(since begin: Int64) -> Bool { doubt != nil || begin <= lastDoubt }

    /// Returns the checker for a key whose calls began within these times.
    func checker(for life: ClosedRange<Int64>) -> AtomicChecker {
        var checker = AtomicChecker()
        checker.end = lapses.filter { life.lowerBound <= $0.upperBound }.map(\.lowerBound).min() ?? .max
        checker.endOfPlainWrites = min(firstLoss, firstWrongClock)
        if firstWrongClock <= life.upperBound + AtomicWorkload.timeout { checker.tolerance = nil }
        return checker
    }

    /// Ends the doubt if the node has caught up, or may have given up on a holder. Returns `true` for the latter.
    private mutating func reviewDoubt(at now: Int64) -> Bool {
        guard let (first, last) = doubt else { return false }
        let hasCaughtUp = active.isEmpty && calmSince + Self.catchUpTime <= now
        guard hasCaughtUp || patience.map({ first + $0 <= now }) == true else { return false }
        (doubt, lastDoubt) = (nil, now)
        // A key that was first used later had no votes on that disk.
        if !hasCaughtUp { lapses.append(first...last) }
        return !hasCaughtUp
    }
}
