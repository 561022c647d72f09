/// The settings of feeds.
package struct FeedConfiguration: Sendable {
    package static let standardHistory: Duration = .seconds(900)

    /// How long a store keeps what was written after a feed has read it.
    package var history: Duration = standardHistory
    /// The size of a store's journal while consumers read it, in bytes.
    package var journalByteCount: Int = 4 << 20
    /// The most requests that a node has open. Further ones are answered with `busy`.
    package var consumerLimit: Int = 1 << 16
    /// The most of them that ask members or read keys at a time. Further ones wait for their turn.
    package var checkLimit: Int = 32

    package init() {}

    /// The longest time for which a member leaves a tail unanswered.
    var heartbeat: Duration { max(min(history / 16, .seconds(20)), .milliseconds(100)) }
}
