import PlantedBugs

extension PlantedBug {
    /// A follower's heartbeat does not say that its attempts fail.
    package static var followerHidesTrouble: PlantedBug { PlantedBug() }
    /// A follower that loads the plain keys anew keeps those that the archive lacks.
    package static var reloadKeepsAbsentKeys: PlantedBug { PlantedBug() }
}
