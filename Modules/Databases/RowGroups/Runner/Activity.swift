import PlantedBugs

/// Tells a runner that is at work from one that waits for owners which do not answer. Both answer pings.
struct Activity {
    /// Far more than any program may take. A batch that runs for longer hangs, probably in a read from the disk.
    private static let longestRunTicks: Int = 2400

    /// Whether programs have run throughout the last tick, or the owners have confirmed something in it.
    private(set) var isAtWork: Bool = false
    private var runTicks: Int = 0
    private var hasProgressed: Bool = false

    mutating func noteProgress() { hasProgressed = true }

    mutating func noteEndOfRun() { runTicks = 0 }

    mutating func tick(isRunning: Bool) {
        if isRunning, !PlantedBug.longProgramTimesOut.isPlanted { runTicks += 1 }
        isAtWork = exchange(&hasProgressed, with: false) || (2...Self.longestRunTicks).contains(runTicks)
    }
}
