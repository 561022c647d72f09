import PlantedBugs

extension PlantedBug {
    /// A node on a restored or copied disk continues as if nothing had happened (riak_kv#1865).
    package static var restoredNodeGoesOn: PlantedBug { PlantedBug() }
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
    /// A failed disk read counts as "not found".
    package static var failedReadIsAbsence: PlantedBug { PlantedBug() }
    /// A hint's delivery is confirmed although the receiver could not store the data.
    package static var failedDeliveryIsConfirmed: PlantedBug { PlantedBug() }
    /// A former owner takes a failed read for damage, and stops being a holder without handing over that entry.
    package static var failedReadEndsHandover: PlantedBug { PlantedBug() }
    /// The next batch of a transfer starts after the key that did not fit into the previous one.
    package static var transferSkipsAKey: PlantedBug { PlantedBug() }
    /// A holder does not send its version of a key to a new owner that has an older one.
    package static var olderVersionCountsAsKnown: PlantedBug { PlantedBug() }
    /// An owner confirms the digest of an offer if it has as many entries, whatever their versions.
    package static var offerDigestIsOnlyCounted: PlantedBug { PlantedBug() }
    /// A coordinator applies a write that another node forwarded long ago. Its client was told that the outcome is
    /// unknown, and may have written a newer value since.
    package static var lateWritesAreApplied: PlantedBug { PlantedBug() }
    /// A member that cannot be reached is removed from the ring (consul#1212, habitat#5581).
    package static var unreachableMemberIsRemoved: PlantedBug { PlantedBug() }
    /// Calls go to the address in the stored membership, even if gossip knows a newer one (cockroach#13027,
    /// scylladb#12257).
    package static var callsGoToStoredAddresses: PlantedBug { PlantedBug() }
    /// A member has left before the others have its data.
    package static var leavesBeforeHandover: PlantedBug { PlantedBug() }
    /// A plan is applied although the members have changed since it was made.
    package static var stalePlanIsApplied: PlantedBug { PlantedBug() }
    /// A plan is applied with risks that the operator has not accepted.
    package static var commitIgnoresRisks: PlantedBug { PlantedBug() }
    /// A commit is confirmed when a write of the membership ends that began before it.
    package static var earlierWriteConfirmsCommit: PlantedBug { PlantedBug() }
    /// The time in which a node was cut off counts as the absence of the others.
    package static var minorityEvicts: PlantedBug { PlantedBug() }
    /// Several short absences of a member count as a long one.
    package static var absencesAddUp: PlantedBug { PlantedBug() }
    /// Two members are evicted that may be the only ones with an acknowledged write.
    package static var evictionLeavesOneCopy: PlantedBug { PlantedBug() }
    /// A node evicts a member after its own `--evict-after`, although another member has a longer one.
    package static var shortestEvictionCounts: PlantedBug { PlantedBug() }
    /// A member is stopped before the others know that it has left, so that they wait for it for good.
    package static var stopsBeforeOthersKnow: PlantedBug { PlantedBug() }
    /// Anti-entropy does not exchange deleted keys.
    package static var repairSkipsTombstones: PlantedBug { PlantedBug() }
    /// A member takes part in a round although it knows other members than the leader.
    package static var roundIgnoresMembership: PlantedBug { PlantedBug() }
    /// A clone follows the generations in single steps, while the rounds poll the original.
    package static var cloneFollowsGenerations: PlantedBug { PlantedBug() }
    /// A page of keys reaches as far as the longest scan of a member, not as the shortest.
    package static var pageOutrunsAMember: PlantedBug { PlantedBug() }
    /// A member leaves its tombstones out of a scan, so that the older values of others are listed.
    package static var listingSkipsTombstones: PlantedBug { PlantedBug() }
    /// A strict read returns a vote that may never be chosen.
    package static var unsettledReadIsAnswered: PlantedBug { PlantedBug() }
    /// A promise counts although its replica was restored since.
    package static var viewOmitsBoots: PlantedBug { PlantedBug() }
    /// A Redis `DEL` is a plain write although its key has a vote.
    package static var deleteOverlooksVote: PlantedBug { PlantedBug() }
    /// A node reports that it is ready while it catches up.
    package static var nonVoterIsReady: PlantedBug { PlantedBug() }
    /// A disk is judged by the commits that it has finished, so one that hangs looks well.
    package static var onlyFinishedCommitsCount: PlantedBug { PlantedBug() }
    /// A slow disk is sick, whatever those of the other members do.
    package static var diskIsJudgedAlone: PlantedBug { PlantedBug() }
    /// A sick member still coordinates writes.
    package static var sickMemberCoordinates: PlantedBug { PlantedBug() }
    /// The ends of a broken link stay coordinators and runners.
    package static var brokenLinkIsIgnored: PlantedBug { PlantedBug() }
    /// The far end of a link that fails in one direction is not told.
    package static var sickNoteIsNotPassedOn: PlantedBug { PlantedBug() }
    /// A member that is far from most others still coordinates writes.
    package static var farMemberCoordinates: PlantedBug { PlantedBug() }
    /// A read asks the owners in their order, however far they are.
    package static var readIgnoresDistance: PlantedBug { PlantedBug() }
    /// A member counts as far although all others are as far.
    package static var distanceIsJudgedAlone: PlantedBug { PlantedBug() }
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
    /// The time in which a site was cut off counts for the eviction of its members.
    package static var cutCountsAsAbsence: PlantedBug { PlantedBug() }
    /// A node reports a quorum that includes a member which does not vote.
    package static var quorumCountsNonVoters: PlantedBug { PlantedBug() }
    /// The same at a replica, which takes each promise for a key with a value for that of a delete.
    package static var replicaGuessesIntent: PlantedBug { PlantedBug() }
    /// A page in the order of the keys goes as far as the longest scan.
    package static var rangeOutrunsAMember: PlantedBug { PlantedBug() }
    /// A feed takes a position of another run for one of this run, although the disk may have been restored.
    package static var feedIgnoresBoots: PlantedBug { PlantedBug() }
    /// A feed goes on although members have reaped what it has not read.
    package static var feedIgnoresReaping: PlantedBug { PlantedBug() }
    /// Tombstones are reaped although a feed has been read within its history.
    package static var feedHoldsNothing: PlantedBug { PlantedBug() }
    /// A page of a feed that ends early moves the cursor past the keys that it has left out.
    package static var feedSkipsUnreadKeys: PlantedBug { PlantedBug() }
    /// A feed reads a key from one replica.
    package static var feedReadsOneReplica: PlantedBug { PlantedBug() }
    /// A listing takes the cursor of its feed at each page.
    package static var listingTakesCursorLate: PlantedBug { PlantedBug() }
    /// A waiting consumer is not woken if a member's journal has overflowed, or the member has come back.
    package static var gapWakesNobody: PlantedBug { PlantedBug() }
    /// A read returns its own copy, which no other replica has confirmed.
    package static var oneReplicaConfirmsHead: PlantedBug { PlantedBug() }
    /// A replica that sends another copy counts as if it had the reader's.
    package static var anyCopyConfirmsHead: PlantedBug { PlantedBug() }
    /// The delete of a page leaves a tombstone.
    package static var deadPageLeavesTombstone: PlantedBug { PlantedBug() }
    /// A key expires early although one of its values has no expiry.
    package static var lastingSiblingExpiresEarly: PlantedBug { PlantedBug() }
    /// An empty node with `--replace` removes its predecessor while another holder is down (release 0.7).
    package static var replacementGivesUpQuorum: PlantedBug { PlantedBug() }
    /// A member does not report that it has hints for one that has returned (release 0.7).
    package static var waitIgnoresHints: PlantedBug { PlantedBug() }
    /// A replica reports a page as damaged while its whole disk fails to read (release 0.7).
    package static var failedReadIsLoss: PlantedBug { PlantedBug() }
    /// A fallback does not report that it has strays for an owner that has returned (release 0.7).
    package static var waitIgnoresStrays: PlantedBug { PlantedBug() }
    /// A member that has returned counts as complete before its copies were compared.
    package static var waitIgnoresComparison: PlantedBug { PlantedBug() }
    /// A replica that has lost records does not say why it abstains, so atomic operations time out (release 0.7).
    package static var damagedVoterIsSilent: PlantedBug { PlantedBug() }
    /// A key with a register expires early.
    package static var registerExpiresEarly: PlantedBug { PlantedBug() }
    /// A key expires early although another replica has a register for it.
    package static var earlyExpiryAsksNobody: PlantedBug { PlantedBug() }
    /// Early expiry deletes what a key has now, and not what was chosen.
    package static var earlyExpiryTakesLaterWrite: PlantedBug { PlantedBug() }
    /// The tombstone of early expiry has the current time, and hides a concurrent write.
    package static var earlyExpiryIsStampedAnew: PlantedBug { PlantedBug() }
    /// The tombstones of early expiry are not sent to the other owners.
    package static var earlyExpiryStaysLocal: PlantedBug { PlantedBug() }
    /// The values that would expire last are deleted first.
    package static var latestExpiresFirst: PlantedBug { PlantedBug() }
    /// Early expiry goes on until reaping has freed the room.
    package static var earlyExpiryOutrunsReaping: PlantedBug { PlantedBug() }
}
