import Causality
import Ring

extension ObjectStore {
    /// The configuration of a store.
    package struct Configuration: Sendable {
        /// Whether commits wait for the disk.
        package var durability: Durability
        /// The limits that clients' writes must not exceed.
        package var limits: SiblingLimits
        /// The maximum number of hints. Beyond it, whole partitions are marked.
        package var hintLimit: Int
        /// The default ``hintLimit``.
        package static let standardHintLimit: Int = 1_000_000
        /// The division of the tokens into partitions, which are marked as a whole if there are too many hints.
        package var tokenSpace: TokenSpace
        /// Whether no client's write is accepted before ``acceptWrites()``. A node that has peers first asks them
        /// whether its data was rolled back.
        package var rejectsWritesAtStart: Bool

        /// Creates a configuration from its parts.
        package init(
            durability: Durability = .sync, limits: SiblingLimits = SiblingLimits(),
            hintLimit: Int = Self.standardHintLimit, tokenSpace: TokenSpace, rejectsWritesAtStart: Bool = false
        ) {
            self.durability = durability
            self.rejectsWritesAtStart = rejectsWritesAtStart
            self.limits = limits
            self.hintLimit = hintLimit
            self.tokenSpace = tokenSpace
        }
    }
}
