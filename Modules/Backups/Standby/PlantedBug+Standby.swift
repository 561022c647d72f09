import PlantedBugs

extension PlantedBug {
    /// The age of the archive counts from any point, whole or not.
    package static var partialPointsPassForWhole: PlantedBug { PlantedBug() }
    /// A standby merges a follower's keys under the current generation, however long ago it has checked their pass.
    package static var lateMergeIsStampedAnew: PlantedBug { PlantedBug() }
    /// A standby can be promoted while a point is being applied.
    package static var promotionSplitsPoint: PlantedBug { PlantedBug() }
    /// A standby can be promoted before its first copy is complete.
    package static var promotionPrecedesFirstCopy: PlantedBug { PlantedBug() }
    /// After a pass was given up, a follower lists the plain keys while merges for that pass are under way.
    package static var reloadOvertakesMerge: PlantedBug { PlantedBug() }
}
