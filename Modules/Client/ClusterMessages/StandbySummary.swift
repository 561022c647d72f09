/// What the status of a standby says about its progress. A part that is not known is absent.
package struct StandbySummary: Hashable, Sendable, Codable {
    package var place: String?
    /// The last point that was applied whole.
    package var point: Int?
    /// The age of the standby's data; `nil` until its first copy is complete.
    package var lagSeconds: UInt64?
    /// Whether a follower has reported within the last minute.
    package var followerHeard: Bool?
    /// Whether it has all of one point now, so that a promotion needs no archive.
    package var promotable: Bool?

    package init() {}
}
