import PlantedBugs

extension PlantedBug {
    /// A transaction of a database runs although a watched key has changed.
    package static var execIgnoresWatch: PlantedBug { PlantedBug() }
    /// A database that follows a Redis applies a repeated command again.
    package static var followerRepeatsCommands: PlantedBug { PlantedBug() }
}
