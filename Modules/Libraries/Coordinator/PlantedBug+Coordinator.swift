import PlantedBugs

extension PlantedBug {
    /// A write is acknowledged after W−1 replicas.
    package static var writeIsAnsweredTooEarly: PlantedBug { PlantedBug() }
    /// A "not found" from a fallback counts towards R, although a fallback normally has no copy.
    package static var fallbackSaysAbsent: PlantedBug { PlantedBug() }
    /// Read repair repairs only one of the stale replicas.
    package static var readRepairMendsOne: PlantedBug { PlantedBug() }
    /// Read repair repairs only the coordinator (this project's predecessor in Go).
    package static var readRepairMendsItsCoordinatorOnly: PlantedBug { PlantedBug() }
    /// A strict read returns before the version that it saw has been written back, so that the next read may see an
    /// older one (Attiya, Bar-Noy and Dolev 1995; Cassandra with `read_repair = NONE`).
    package static var strictReadAnswersBeforeItsRepair: PlantedBug { PlantedBug() }
    /// No hint is stored for an owner that has missed a write (dynomite#649, #190).
    package static var missedWriteLeavesNoHint: PlantedBug { PlantedBug() }
    /// A local write leaves no hint for the replicas of other sites (dynomite#677).
    package static var otherSitesGetNoHints: PlantedBug { PlantedBug() }
    /// A strict local write counts the replicas of other sites if its own has too few.
    package static var strictWriteCountsOtherSites: PlantedBug { PlantedBug() }
    /// A fallback or another site takes the place of an owner with a full disk, which reads still ask.
    package static var fullOwnerIsReplaced: PlantedBug { PlantedBug() }
    /// While a partition has more holders than owners, reads and writes use the quorum sizes for the owners alone
    /// (riak_kv#1754).
    package static var formerHoldersAreNotCounted: PlantedBug { PlantedBug() }
    /// A write with a condition is a plain one, whose coordinator checks only what it can reach.
    package static var conditionIsPlain: PlantedBug { PlantedBug() }
    /// A sloppy read returns a write that too few replicas have, although all of them answer.
    package static var sloppyReadIsNotWrittenBack: PlantedBug { PlantedBug() }
    /// A Redis `DEL` of a key that keeps changing ends with a tombstone beside the latest value.
    package static var busyDeleteKeepsContext: PlantedBug { PlantedBug() }
}
