import PlantedBugs

extension PlantedBug {
    /// The faults and the duration that provoke a bug.
    package struct Circumstances: Sendable {
        /// The classes of faults that are on. All others are off.
        package var faults: [FaultKind]
        package var seconds = 60
        package var isListing = false
        package var isAtomic = false
        package var hasFeeds: Bool = false
        package var hasGroups: Bool = false
        package var isRacing: Bool = false

        package init(
            faults: [FaultKind], seconds: Int = 60, isListing: Bool = false, isAtomic: Bool = false,
            hasFeeds: Bool = false, hasGroups: Bool = false, isRacing: Bool = false
        ) {
            self.faults = faults
            self.seconds = seconds
            self.isListing = isListing
            self.isAtomic = isAtomic
            self.hasFeeds = hasFeeds
            self.hasGroups = hasGroups
            self.isRacing = isRacing
        }
    }

    /// All bugs, in the order of their names.
    package static let all: [PlantedBug] =
        (PlantedBugList.unprovoked + PlantedBugList.provoked.flatMap(\.bugs) + PlantedBugList.scripted.flatMap(\.bugs))
        .sorted { $0.name < $1.name }

    /// Returns the bug with this name, if there is one.
    package static func named(_ name: String) -> PlantedBug? { all.first { $0.name == name } }

    /// The circumstances that provoke the bug; `nil` if the faults that seeds draw are enough.
    package var circumstances: Circumstances? {
        PlantedBugList.provoked.first { $0.bugs.contains(self) }?.circumstances
    }

    /// The script that provokes the bug, if random runs would take too long.
    package var script: Script? { PlantedBugList.scripted.first { $0.bugs.contains(self) }?.script }

    /// Whether the search for the bug takes dozens of runs.
    package var isRare: Bool { PlantedBugList.rare.contains(self) }

    /// Returns the options of a run, in these circumstances or with the faults that the seed draws.
    package static func options(seed: UInt64, _ circumstances: Circumstances?) -> RunOptions {
        var options = RunOptions(seed: seed)
        guard let circumstances else { return options }
        options.seconds = circumstances.seconds
        options.isListing = circumstances.isListing
        options.isAtomic = circumstances.isAtomic
        options.hasFeeds = circumstances.hasFeeds
        options.hasGroups = circumstances.hasGroups
        options.isRacing = circumstances.isRacing
        options.faults = circumstances.faults
        options.areFaultsFixed = true
        return options
    }
}
