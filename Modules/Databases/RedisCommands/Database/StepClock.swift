import Causality

/// The time of a step, which stands still. It notes whether a result depends on a time that the node cannot vouch for.
struct StepClock {
    private let time: CommonTime
    private(set) var isDoubtful: Bool = false

    init(_ time: CommonTime) {
        self.time = time
    }

    /// The time for what does no harm if it is wrong, in milliseconds since 1970.
    var estimate: UInt64 { time.wall }

    mutating func now() -> UInt64 {
        if time.agreement != .vouched { isDoubtful = true }
        return time.wall
    }

    mutating func hasPassed(_ expiry: UInt64) -> Bool {
        if time.latest.map({ (time.wall..<$0).contains(expiry) }) ?? true { isDoubtful = true }
        return expiry < time.wall
    }
}
