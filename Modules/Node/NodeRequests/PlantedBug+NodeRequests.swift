import PlantedBugs

extension PlantedBug {
    /// A coordinator counts itself before its own commit.
    package static var coordinatorCountsItselfTooEarly: PlantedBug { PlantedBug() }
    /// A replica acknowledges a write before its commit.
    package static var replicaAnswersBeforeCommit: PlantedBug { PlantedBug() }
    /// A reader asks by the hash of a copy whose value it has given up, and so misses the bytes that others have.
    package static var shrunkenCopyIsCompared: PlantedBug { PlantedBug() }
    /// A replica that may have forgotten a vote says that it has the reader's copy, and so counts for it.
    package static var doubtedCopyMatches: PlantedBug { PlantedBug() }
    /// A strict write counts fallbacks.
    package static var strictWriteCountsFallbacks: PlantedBug { PlantedBug() }
    /// A write is sent to a second coordinator when the first one is lost, although that one may have applied it
    /// (riak_kv#1754).
    package static var unknownWriteIsRetried: PlantedBug { PlantedBug() }
    /// A node that is stopping goes on coordinating the writes of others, so some are in progress when it ends.
    package static var stoppingNodeCoordinates: PlantedBug { PlantedBug() }
    /// A node that stops says that it has applied no unanswered write, although it is still coordinating some.
    package static var farewellComesTooEarly: PlantedBug { PlantedBug() }
    /// A coordinator that may have missed writes does not read first, so that its clients get unknown outcomes.
    package static var coordinatorNeverDoubts: PlantedBug { PlantedBug() }
    /// A write that replicas have reported is sent again, and gets a second dot.
    package static var reportedWriteIsRepeated: PlantedBug { PlantedBug() }
    /// A plain write of a key with an atomic write does without a majority.
    package static var plainWriteIgnoresRegister: PlantedBug { PlantedBug() }
    /// A delete without a context is acknowledged although no holder has taken part.
    package static var deleteNeedsNoHolder: PlantedBug { PlantedBug() }
    /// A replica counts although it has reported writes, which a write without a context then leaves as siblings.
    package static var reportedWriteIsAcknowledged: PlantedBug { PlantedBug() }
    /// A request that finds too few nodes gets no response (this project's predecessor in Go).
    package static var tooFewNodesAreWaitedFor: PlantedBug { PlantedBug() }
    /// A replica serves requests that were made under a different view of its partition (riak_kv#1754).
    package static var staleRingIsAccepted: PlantedBug { PlantedBug() }
    /// A hint's delivery is confirmed although the receiver could not store the data.
    package static var failedDeliveryIsConfirmed: PlantedBug { PlantedBug() }
    /// A coordinator applies a write that another node forwarded long ago. Its client was told that the outcome is
    /// unknown, and may have written a newer value since.
    package static var lateWritesAreApplied: PlantedBug { PlantedBug() }
    /// A strict read returns a vote that may never be chosen.
    package static var unsettledReadIsAnswered: PlantedBug { PlantedBug() }
    /// A promise counts although its replica was restored since.
    package static var viewOmitsBoots: PlantedBug { PlantedBug() }
    /// A Redis `DEL` is a plain write although its key has a vote.
    package static var deleteOverlooksVote: PlantedBug { PlantedBug() }
    /// A sick member still coordinates writes.
    package static var sickMemberCoordinates: PlantedBug { PlantedBug() }
    /// The ends of a broken link stay coordinators and runners.
    package static var brokenLinkIsIgnored: PlantedBug { PlantedBug() }
    /// A member that is far from most others still coordinates writes.
    package static var farMemberCoordinates: PlantedBug { PlantedBug() }
    /// A read asks the owners in their order, however far they are.
    package static var readIgnoresDistance: PlantedBug { PlantedBug() }
    /// A member begins or ceases to count as far while writes of its keys are under way.
    package static var coordinatorMovesWithoutPause: PlantedBug { PlantedBug() }
    /// The node that receives a write without a context coordinates it, if it is any of the key's owners.
    package static var receivingOwnerCoordinates: PlantedBug { PlantedBug() }
    /// A local write without a context replaces only what its coordinator has.
    package static var localWriteReadsNothing: PlantedBug { PlantedBug() }
    /// A local write without a context asks for reports, so that writes of another site make its outcome unknown.
    package static var localWriteAsksForReports: PlantedBug { PlantedBug() }
    /// A local write goes to the key's first owner, also if that is at another site.
    package static var sitesShareFirstOwner: PlantedBug { PlantedBug() }
    /// A strict local read turns to other sites if its own has too few holders.
    package static var strictReadLeavesSite: PlantedBug { PlantedBug() }
    /// A sloppy local read that lacks its quorum takes the word of other sites that a key is absent.
    package static var otherSitesTellAbsence: PlantedBug { PlantedBug() }
    /// A local read of a key with a register returns only what the proposer's majority has.
    package static var proposerHidesLocalWrites: PlantedBug { PlantedBug() }
    /// The same at a replica, which takes each promise for a key with a value for that of a delete.
    package static var replicaGuessesIntent: PlantedBug { PlantedBug() }
    /// A read returns its own copy, which no other replica has confirmed.
    package static var oneReplicaConfirmsHead: PlantedBug { PlantedBug() }
    /// A replica that sends another copy counts as if it had the reader's.
    package static var anyCopyConfirmsHead: PlantedBug { PlantedBug() }
    /// The delete of a page leaves a tombstone.
    package static var deadPageLeavesTombstone: PlantedBug { PlantedBug() }
    /// A replica that has lost records does not say why it abstains, so atomic operations time out (release 0.7).
    package static var damagedVoterIsSilent: PlantedBug { PlantedBug() }
}
