import StateMachines

/// What a cluster's status says about its archive. Times are in RFC 3339.
package struct ArchiveSummary: Hashable, Sendable, Codable {
    package struct Window: Hashable, Sendable, Codable {
        package let from: String
        package let to: String
        package let seconds: UInt64
        /// The number of long times in between that have no whole point.
        package var gaps: Int = 0

        package init(milliseconds: ClosedRange<UInt64>) {
            from = Timestamp(milliseconds: milliseconds.lowerBound).rfc3339
            to = Timestamp(milliseconds: milliseconds.upperBound).rfc3339
            seconds = (milliseconds.upperBound - milliseconds.lowerBound) / 1000
        }
    }

    package struct Point: Hashable, Sendable, Codable {
        package let number: Int
        package let time: String
        package let whole: Bool
        /// The time since the archive has last recorded that the point is current.
        package let ageSeconds: UInt64

        package init(number: Int, time: UInt64, whole: Bool, ageSeconds: UInt64) {
            self.number = number
            self.time = Timestamp(milliseconds: time).rfc3339
            self.whole = whole
            self.ageSeconds = ageSeconds
        }
    }

    package struct Bases: Hashable, Sendable, Codable {
        package let unfinished: Int
        /// The size of the rows in all bases, before compression.
        package let copiedBytes: Int

        package init(unfinished: Int, copiedBytes: Int) {
            self.unfinished = unfinished
            self.copiedBytes = copiedBytes
        }
    }

    package var place: String?
    /// The name of the member that has last archived.
    package var archiver: String?
    /// The times of the first and the last state that can be restored whole.
    package var window: Window?
    package var lastPoint: Point?
    /// The progress while something has no complete base.
    package var bases: Bases?
    /// The age of the last state that can be restored whole, which is what a restore would lose.
    package var ageSeconds: UInt64?
    /// About how much of the window cannot be restored, because the place has lost files.
    package var lostSeconds: UInt64?
    /// Whether whole points have stopped.
    package var overdue: Bool = false
    package var bytes: Int?

    package init() {}
}
