/// What a ``FaultPlan`` draws for each class.
extension FaultKind {
    /// The range of the mean time between two faults, in seconds.
    var range: (least: Double, most: Double) {
        switch self {
        case .kill, .partition: (3, 60)
        case .stop, .pause, .join, .leave: (5, 60)
        case .killAll: (30, 120)
        case .fewDescriptors, .unreadOutput, .fullDisk: (15, 120)
        case .blockedDatagrams, .resets, .loss, .duplication, .delay, .clock, .move: (10, 60)
        case .rot, .restoredBackup, .clone, .replaceDisk: (10, 60)
        }
    }

    /// The range of the duration, in nanoseconds, on a logarithmic scale; `nil` if a fault is over at once.
    var durations: ClosedRange<Int64>? {
        let second: Int64 = 1_000_000_000
        return switch self {
        case .kill, .stop, .replaceDisk: second / 20...10 * second
        case .killAll, .rot, .move: second / 20...5 * second
        case .pause: second / 10...60 * second
        case .fewDescriptors, .unreadOutput, .loss, .duplication, .delay: second...30 * second
        case .partition: second / 10...60 * second
        case .blockedDatagrams: 5 * second...60 * second
        case .resets: second / 10...5 * second
        case .clock: second...60 * second
        case .fullDisk: second / 10...20 * second
        case .restoredBackup, .clone: second...60 * second
        case .join, .leave: nil
        }
    }

    /// What the network must be capable of.
    var capability: LinkCapability? {
        switch self {
        case .partition, .blockedDatagrams: .blocking
        case .resets: .resetting
        case .loss: .loss
        case .duplication: .duplication
        case .delay: .delay
        default: nil
        }
    }

    /// Whether it can lose data that was acknowledged as durable.
    var losesData: Bool { [.rot, .restoredBackup, .clone, .replaceDisk].contains(self) }

    /// The most faults of the class in a run.
    var limit: Int {
        switch self {
        case .join: 2
        case .leave: 4
        default: .max
        }
    }

    /// A constant for the random draws of the class, which do not change when other classes are added.
    var seed: UInt64 {
        // FNV-1a.
        rawValue.utf8.reduce(0xcbf2_9ce4_8422_2325) { ($0 ^ UInt64($1)) &* 0x0100_0000_01b3 }
    }
}
