import PlantedBugs

extension PlantedBug {
    /// A newer version of a member's own record overrides an operator's directive (scylladb#14991).
    package static var ownWordUndoesOperators: PlantedBug { PlantedBug() }
    /// A member that waits to be admitted owns partitions.
    package static var waitingMemberOwns: PlantedBug { PlantedBug() }
    /// A change of a member's weight has the same epoch as its departure, so that weight changes on one side of a
    /// network partition undo a departure on the other (release 0.1).
    package static var weightUndoesDeparture: PlantedBug { PlantedBug() }
    /// A cancellation that comes too late puts a member that has left back into the ring.
    package static var cancellationRevivesMember: PlantedBug { PlantedBug() }
    /// A replacement is placed like any new member, so that the partitions of others move.
    package static var replacementGetsOwnSeat: PlantedBug { PlantedBug() }
    /// Two members that replace the same one at the same time both get its seat.
    package static var seatIsTakenByTwo: PlantedBug { PlantedBug() }
    /// Members leave on both sides of a network partition, although fewer than N remain.
    package static var concurrentLeavesAllApply: PlantedBug { PlantedBug() }
    /// Members are removed on both sides of a network partition, although they have all copies of some keys.
    package static var concurrentRemovalsLoseLastCopy: PlantedBug { PlantedBug() }
    /// Members are removed at the same time, although they have most copies of some keys.
    package static var concurrentRemovalsLoseQuorum: PlantedBug { PlantedBug() }
    /// Nothing records the partitions whose last copies an operator has given up (release 0.7).
    package static var lostPartitionsAreForgotten: PlantedBug { PlantedBug() }
    /// A dropped record of a former member is merged again from a node that still has it (memberlist#312).
    package static var forgottenMemberReturns: PlantedBug { PlantedBug() }
    /// The record of a former member is dropped, although the seat of its replacement depends on it.
    package static var forgettingVacatesSeats: PlantedBug { PlantedBug() }
    /// While a partition moves, writes need a quorum of its holders but not of its owners, and a former owner stops
    /// being a holder as soon as the new ones are holders (riak_kv#1754).
    package static var ownersAreNotCounted: PlantedBug { PlantedBug() }
    /// Two of the three owners at a site are evicted or replaced, although only they may have a local write.
    package static var removalIgnoresLocalWrites: PlantedBug { PlantedBug() }
    /// The larger of two sites gets four owners of some partitions, and the smaller one two.
    package static var sitesGetUnequalShares: PlantedBug { PlantedBug() }
}
