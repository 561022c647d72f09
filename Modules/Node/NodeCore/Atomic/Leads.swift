import Causality
import StateMachines

/// The last votes that a shard has got chosen, so that the next batch of a busy key can skip the first round.
///
/// Keys share places by their tokens. A wrong entry does no harm: the store compares it with the key's vote.
struct Leads {
    struct Lead {
        let token: UInt64
        let position: Vote.Position
        let end: Instant
    }

    /// How long after a first round further ones are skipped, in nanoseconds. Only that round raises timestamps, so
    /// this limits for how long an old plain write can still win.
    static let duration: Int64 = 1_000_000_000
    private static let placeCount = 1021

    private var places: [Lead?] = []

    mutating func add(_ lead: Lead) {
        if places.isEmpty { places = Array(repeating: nil, count: Self.placeCount) }
        places[Self.place(of: lead.token)] = lead
    }

    /// Removes and returns the lead of a key, so that no position follows it twice.
    mutating func take(_ token: UInt64, at now: Instant) -> Lead? {
        guard !places.isEmpty, let lead = places[Self.place(of: token)], lead.token == token else { return nil }
        places[Self.place(of: token)] = nil
        return now < lead.end ? lead : nil
    }

    private static func place(of token: UInt64) -> Int { Int(token % UInt64(placeCount)) }
}
