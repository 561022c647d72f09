import StateMachines

/// What the *racers* of a ``Workload`` do: clients that use the same key at the same time, through any nodes, and
/// write as soon as they have read a value.
package struct RaceOptions: Sendable {
    /// The racers turn to another key at multiples of this many nanoseconds.
    static let beat: Int64 = 400_000_000

    /// The number of racers.
    package var clients: Int = 0
    /// The number of their keys. Half of the beats have a new one, until all are used.
    package var keys: Int = 0
    /// Whether they use the default quorums and send no contexts, as ``RegisterChecker`` requires.
    package var isPlain: Bool = true
    /// Whether they only watch a key while one of its writes is under way, and replace that write once. Otherwise
    /// further writes would soon hide what has become of the two.
    package var isSparse: Bool = false
    /// Whether they delete. Their keys then get reaped, which the driver has to tell the history (`KeyHistory.forget`).
    package var deletes: Bool = true
    /// Whether some reads and deletes are those of the Redis port. RPC cannot carry such reads.
    package var sendsRedisForms: Bool = false

    /// Creates the options for a workload without racers.
    package init() {}

    /// Returns the number of the key for which all racers compete at a time: a new one, a hot one, or an earlier one,
    /// whose tombstone may be being reaped.
    func key(at now: Int64, seed: UInt64) -> Int {
        let number: UInt64 = UInt64(now / Self.beat)
        var generator: SeededGenerator = SeededGenerator(seed: seed ^ 0x4ace ^ number << 16)
        guard !number.isMultiple(of: 2) else { return Int(number / 2) % keys }
        return Int(generator.below(generator.chance(1, in: 2) ? 2 : number / 2 + 1)) % keys
    }
}
