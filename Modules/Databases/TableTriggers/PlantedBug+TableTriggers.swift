import PlantedBugs

extension PlantedBug {
    /// A trigger stores its position before its function has taken the records.
    package static var triggerSavesBeforeDelivery: PlantedBug { PlantedBug() }
    /// A trigger goes on after the record that its function has reported as failed.
    package static var triggerSkipsFailedItem: PlantedBug { PlantedBug() }
    /// A trigger that was taken over still stores its position.
    package static var triggerOverwritesPosition: PlantedBug { PlantedBug() }
}
