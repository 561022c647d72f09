import PlantedBugs

extension PlantedBug {
    /// A tombstone is reaped although an owner has missed the delete (riak_kv#311).
    package static var ownersNeedNotHaveTheTombstone: PlantedBug { PlantedBug() }
    /// A tombstone is reaped while a fallback or a former holder has the old value (scylladb#23712).
    package static var straysDoNotDelayReaping: PlantedBug { PlantedBug() }
    /// A round goes on without the members that cannot be reached.
    package static var absentMemberIsNotPolled: PlantedBug { PlantedBug() }
    /// A round advances by only one generation, so that copies that were under way are still accepted.
    package static var roundOutlastsNoMessage: PlantedBug { PlantedBug() }
    /// After a round has left a tombstone, no further one begins.
    package static var blockedRoundIsTheLast: PlantedBug { PlantedBug() }
    /// A restored store adopts the cluster's generation without a revalidation (scylla-manager#3964).
    package static var outdatedStoreIsTrusted: PlantedBug { PlantedBug() }
    /// A revalidation keeps the copies whose other holders cannot be reached.
    package static var absentWitnessVouches: PlantedBug { PlantedBug() }
    /// A round of reaping does not confirm its tombstones a second time.
    package static var reapingConfirmsOnce: PlantedBug { PlantedBug() }
    /// A round whose generations other leaders have advanced drops its tombstones at once.
    package static var youngTombstoneIsReaped: PlantedBug { PlantedBug() }
}
