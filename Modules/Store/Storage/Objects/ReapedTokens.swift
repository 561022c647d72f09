import PlantedBugs
import StateMachines

/// The tokens of the tombstones that a store has reaped last.
///
/// The owners of a key drop its tombstone one by one, and repair may copy it back to some. A write at an owner that has
/// dropped it would be reported by the others, and end with an unknown outcome. So such a write reads first.
struct ReapedTokens {
    /// The most tokens that a `Set` keeps in 128 KiB. A round drops a few hundred at a time.
    private static let limit: Int = 3 << 12

    /// The last tokens, and as many before them. Never iterated.
    private var recent: Set<UInt64> = []
    private var earlier: Set<UInt64> = []

    func contains(_ token: UInt64) -> Bool {
        (recent.contains(token) || earlier.contains(token)) && !PlantedBug.reapedKeyIsWrittenUnread.isPlanted
    }

    mutating func insert(_ token: UInt64) {
        if recent.count == Self.limit { earlier = exchange(&recent, with: []) }
        recent.insert(token)
    }
}
