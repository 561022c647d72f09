import Hashing
import StateMachines

/// The keys whose puts a shard leaves to their first owner: hot ones, and those with atomic operations.
///
/// It is a small cache. If a key is missing from it, a put costs a second write or a refusal of the own store. While
/// more than one put in fifty has to pay that, as in deep pipelines over few keys, it has all keys.
struct OrderedKeys {
    private static let capacity: Int = 1024
    /// How long a key stays after its last put.
    static let duration: Duration = .seconds(1)
    /// The puts out of turn that make up for one that has met another write.
    static let putsPerCollision: Int = 50
    /// The collisions that are not made up for, at which it takes all keys.
    static let collisionLimit: Int = 8

    /// Empty until the first key is added. A token has one place.
    private var places: [(token: UInt64, end: Instant)] = []
    /// The puts that have to pass to make up for the collisions so far.
    private var debt: Int = 0
    private var hasAllKeysUntil: Instant = .zero

    mutating func insert(_ token: Token, at now: Instant) {
        if places.isEmpty { places = Array(repeating: (0, .zero), count: Self.capacity) }
        places[Self.place(of: token)] = (token.value, now.advanced(by: Self.duration))
    }

    /// Adds a key whose put has met another write. Several replicas may report the same one.
    mutating func noteCollision(of token: Token, at now: Instant) {
        if !has(token, at: now) { debt += Self.putsPerCollision }
        insert(token, at: now)
        guard debt >= Self.collisionLimit * Self.putsPerCollision else { return }
        (debt, hasAllKeysUntil) = (0, now.advanced(by: Self.duration))
    }

    /// Returns whether a put has to go to its first owner. If its key was added, that stays for longer.
    mutating func renew(_ token: Token, at now: Instant) -> Bool {
        if has(token, at: now) {
            insert(token, at: now)
            return true
        }
        guard now >= hasAllKeysUntil else { return true }
        debt = max(debt - 1, 0)
        return false
    }

    private func has(_ token: Token, at now: Instant) -> Bool {
        let place: Int = Self.place(of: token)
        return !places.isEmpty && places[place].token == token.value && now < places[place].end
    }

    private static func place(of token: Token) -> Int { Int(token.value % UInt64(capacity)) }
}
