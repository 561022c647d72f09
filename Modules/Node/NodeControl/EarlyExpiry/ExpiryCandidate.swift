import Causality
import PlantedBugs
import StateMachines
import Storage

/// One state of a key that may expire early.
struct ExpiryCandidate: Equatable, Sendable {
    /// The least age of a write, in milliseconds. By then every member stamps its writes later than the tombstone.
    private static let leastAge: UInt64 = 100
    /// About the size of a tombstone without its key.
    static let tombstoneBytes: Int = 150

    let entry: IndexEntry
    /// When its last value expires, in milliseconds since 1970.
    let expiry: UInt64
    /// By how much its tombstone is smaller.
    let valueBytes: Int

    /// Whether its deletion frees most of its room even without reaping.
    var isLarge: Bool { valueBytes * 2 >= entry.byteCount }
}

extension ExpiryCandidate {
    /// Returns whether the index leaves open that a record is a candidate: all of its values have an expiry.
    static func isPossible(_ entry: IndexEntry) -> Bool {
        !entry.isClosed && (entry.ends || PlantedBug.lastingSiblingExpiresEarly.isPlanted)
    }

    /// Returns `nil` if the key must stay, at a time in milliseconds since 1970.
    init?(_ entry: IndexEntry, key: ByteBuffer, object: Object, at wall: UInt64) {
        guard Self.isPossible(entry), !object.hasRegister || PlantedBug.registerExpiresEarly.isPlanted,
            object.siblings.allSatisfy({ $0.timestamp.milliseconds + Self.leastAge <= wall }),
            let expiry = object.siblings.map(\.expiry).max(), expiry > 0
        else { return nil }
        self.init(
            entry: entry, expiry: expiry, valueBytes: max(entry.byteCount - key.readableBytes - Self.tombstoneBytes, 0))
    }
}
