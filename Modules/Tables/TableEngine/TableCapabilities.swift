/// What a ``TablePlane`` may use, because all members of its cluster support it.
package struct TableCapabilities: Sendable {
    /// Whether groups tell first attempts from retries.
    package var countsAttempts: Bool = true
    /// Whether a step can have a limit on its output. Otherwise outputs are only counted.
    package var limitsOutputs: Bool = false
    /// Whether writes can share their commits.
    package var sharesCommits: Bool = false
    /// Whether groups keep the creators of triggers, measure their lag, and trim logs on request.
    package var tendsTriggers: Bool = false
    /// Why not all members can use another number of shards than 64, or `nil` if they can.
    package var shardingRefusal: String?
    /// The same for streams.
    package var streamRefusal: String?
}
