import Hashing
import StateMachines

/// The keys whose puts a shard leaves to their first owner: hot ones, and those with atomic operations.
///
/// It is a small cache. If a key is missing from it, a put costs a second write or a refusal of the own store.
struct OrderedKeys {
    private static let capacity: Int = 1024
    /// How long a key stays after its last put.
    static let duration: Duration = .seconds(1)

    /// Empty until the first key is added. A token has one place.
    private var places: [(token: UInt64, end: Instant)] = []
    private var hasAllKeysUntil: Instant = .zero

    mutating func insert(_ token: Token, at now: Instant) {
        if places.isEmpty { places = Array(repeating: (0, .zero), count: Self.capacity) }
        places[Self.place(of: token)] = (token.value, now.advanced(by: Self.duration))
    }

    mutating func insertAll(at now: Instant) { hasAllKeysUntil = now.advanced(by: Self.duration) }

    /// Returns whether it has a key, and then keeps that for longer.
    mutating func renew(_ token: Token, at now: Instant) -> Bool {
        let place: Int = Self.place(of: token)
        guard !places.isEmpty, places[place].token == token.value, now < places[place].end else {
            return now < hasAllKeysUntil
        }
        insert(token, at: now)
        return true
    }

    private static func place(of token: Token) -> Int { Int(token.value % UInt64(capacity)) }
}
