/// A reading of the ``ClusterClock``, and how far the node can vouch for it.
package struct CommonTime: Equatable, Sendable {
    package enum Agreement: Equatable, Sendable {
        /// Enough clocks agree, or have agreed since the node started.
        case vouched
        /// The clocks disagree, and too few are known to outvote one. The reading is the earliest that may be right,
        /// and the right time may be this many milliseconds later.
        case disputed(by: UInt64)
        /// The node has read too few clocks for a majority, and those agree.
        case unchecked
    }

    /// The time in milliseconds since 1970.
    package let wall: UInt64
    package let agreement: Agreement

    package init(_ wall: UInt64, _ agreement: Agreement = .vouched) {
        self.wall = wall
        self.agreement = agreement
    }

    /// The latest time that may be right, from which a time to live counts; `nil` if any may be.
    package var latest: UInt64? {
        switch agreement {
        case .vouched: wall
        case .disputed(let milliseconds): wall + milliseconds
        case .unchecked: nil
        }
    }
}
