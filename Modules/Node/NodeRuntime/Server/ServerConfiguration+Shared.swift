import NodeControl
import StateMachines

extension ServerConfiguration {
    /// The settings with which one member acts for all, or refuses what another has stored. The numbers are only
    /// compared.
    var sharedSettings: [String: UInt64] {
        let numbers: [String: Int] = [
            "evict-after": Int(evictAfter?.nanoseconds ?? 0), "feed-history": Int(feedHistory.nanoseconds),
            "max-value-size": valueByteLimit, "redis-atomic-value-size": atomicValueByteLimit ?? 0,
            "table-shards": tableShardCount, "when-full": whenFull == .refuse ? 0 : 1,
        ]
        return numbers.mapValues { UInt64(clamping: $0) }
    }
}
