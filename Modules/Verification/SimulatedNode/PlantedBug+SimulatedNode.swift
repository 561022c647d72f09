import PlantedBugs

extension PlantedBug {
    /// A failed disk read counts as "not found".
    package static var failedReadIsAbsence: PlantedBug { PlantedBug() }
}
