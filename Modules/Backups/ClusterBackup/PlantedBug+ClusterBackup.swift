import PlantedBugs

extension PlantedBug {
    /// A backup succeeds with one holder of each partition, which may have missed writes.
    package static var backupAcceptsMinority: PlantedBug { PlantedBug() }
    /// A member merges the copies of a backup whatever generation they were read under.
    package static var oldBackupIsMerged: PlantedBug { PlantedBug() }
    /// A restore writes to the owners only, while reads still ask the former holders.
    package static var restoreSkipsHolders: PlantedBug { PlantedBug() }
}
