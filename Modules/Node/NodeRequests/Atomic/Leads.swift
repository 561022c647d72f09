import Causality
import StateMachines

/// The last votes that a shard has got chosen, so that the next batch of a key can skip the first round.
///
/// They are kept by token. A wrong entry does no harm: the store compares it with the key's vote.
struct Leads {
    struct Lead {
        let position: Vote.Position
        let end: Instant
    }

    /// How long after a first round further ones are skipped. Only that round raises timestamps, so this limits for
    /// how long an old plain write can still win.
    private static let duration: Duration = .seconds(1)
    private static let halfCount: Int = 3072

    /// Leads are added to the young half. If that is full, it replaces the old one. Neither is iterated.
    private var young: [UInt64: Lead] = [:]
    private var old: [UInt64: Lead] = [:]

    /// Returns the end of the lead that a first round gives. No plain write reaches the head of a group.
    static func end(for key: ByteBuffer, preparedAt now: Instant) -> Instant {
        ClosedKeys.contains(key) ? .distantFuture : now.advanced(by: duration)
    }

    mutating func add(_ lead: Lead, for token: UInt64) {
        if young.count == Self.halfCount { (old, young) = (young, [:]) }
        young[token] = lead
    }

    /// Removes and returns the lead of a key, so that no position follows it twice.
    mutating func take(_ token: UInt64, at now: Instant) -> Lead? {
        guard let lead = young.removeValue(forKey: token) ?? old.removeValue(forKey: token) else { return nil }
        return now < lead.end ? lead : nil
    }
}
