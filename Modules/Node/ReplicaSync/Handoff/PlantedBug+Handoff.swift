import PlantedBugs

extension PlantedBug {
    /// After a cut, hints and all comparisons send each missed value to another site, whatever has arrived there.
    package static var sitesCatchUpSeparately: PlantedBug { PlantedBug() }
    /// A hint is dropped after the first delivery attempt, even if that failed.
    package static var undeliveredHintIsDropped: PlantedBug { PlantedBug() }
    /// A new owner declares itself a holder after merging only the first copy (riak_kv#1754).
    package static var partitionIsClaimedTooEarly: PlantedBug { PlantedBug() }
    /// A former owner stops being a holder as soon as the new owners declare that they are, even if it has writes that
    /// they lack.
    package static var holderLetsGoTooEarly: PlantedBug { PlantedBug() }
    /// A stray is dropped when only some of the owners have confirmed it.
    package static var strayIsDroppedTooEarly: PlantedBug { PlantedBug() }
    /// Hints for a member that was removed are kept, and count as work that is left.
    package static var hintsWaitForRemovedMember: PlantedBug { PlantedBug() }
    /// A new owner continues after a batch that its disk has failed to store.
    package static var cursorIsAheadOfDisk: PlantedBug { PlantedBug() }
    /// A new owner claims a partition with a majority of its copies, although most of those at its own site are
    /// missing.
    package static var claimIgnoresLocalWrites: PlantedBug { PlantedBug() }
}
