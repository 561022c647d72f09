import PlantedBugs

extension PlantedBug {
    /// A comparison that runs out of cells counts as complete.
    package static var largeDifferenceIsSkipped: PlantedBug { PlantedBug() }
    /// Two listings are compared up to the end of the local one, although the peer's ends earlier.
    package static var listingSkipsToTheLaterEnd: PlantedBug { PlantedBug() }
    /// After a comparison has failed, that peer is never compared again.
    package static var failedComparisonIsNotRepeated: PlantedBug { PlantedBug() }
    /// A key that differs from two peers counts as two divergent keys.
    package static var gaugeCountsKeysTwice: PlantedBug { PlantedBug() }
    /// A replica votes after its start without catching up.
    package static var restartedReplicaIsTrusted: PlantedBug { PlantedBug() }
}
