import PlantedBugs

extension PlantedBug {
    /// A node forgets its incarnation when it stops (memberlist#311).
    package static var incarnationIsForgotten: PlantedBug { PlantedBug() }
    /// A member that is reported as suspect or dead does not refute it (memberlist#311).
    package static var accusedDoesNotContradict: PlantedBug { PlantedBug() }
    /// Members that are considered dead are never probed again (memberlist#222).
    package static var lostAreNotLookedFor: PlantedBug { PlantedBug() }
}
