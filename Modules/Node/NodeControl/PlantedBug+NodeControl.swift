import PlantedBugs

extension PlantedBug {
    /// A node on a restored or copied disk continues as if nothing had happened (riak_kv#1865).
    package static var restoredNodeGoesOn: PlantedBug { PlantedBug() }
    /// A former owner takes a failed read for damage, and stops being a holder without handing over that entry.
    package static var failedReadEndsHandover: PlantedBug { PlantedBug() }
    /// The next batch of a transfer starts after the key that did not fit into the previous one.
    package static var transferSkipsAKey: PlantedBug { PlantedBug() }
    /// A holder does not send its version of a key to a new owner that has an older one.
    package static var olderVersionCountsAsKnown: PlantedBug { PlantedBug() }
    /// An owner confirms the digest of an offer if it has as many entries, whatever their versions.
    package static var offerDigestIsOnlyCounted: PlantedBug { PlantedBug() }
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
    /// A node reports that it is ready while it catches up.
    package static var nonVoterIsReady: PlantedBug { PlantedBug() }
    /// A disk is judged by the commits that it has finished, so one that hangs looks well.
    package static var onlyFinishedCommitsCount: PlantedBug { PlantedBug() }
    /// A slow disk is sick, whatever those of the other members do.
    package static var diskIsJudgedAlone: PlantedBug { PlantedBug() }
    /// The far end of a link that fails in one direction is not told.
    package static var sickNoteIsNotPassedOn: PlantedBug { PlantedBug() }
    /// A member counts as far although all others are as far.
    package static var distanceIsJudgedAlone: PlantedBug { PlantedBug() }
    /// The time in which a site was cut off counts for the eviction of its members.
    package static var cutCountsAsAbsence: PlantedBug { PlantedBug() }
    /// A node reports a quorum that includes a member which does not vote.
    package static var quorumCountsNonVoters: PlantedBug { PlantedBug() }
    /// A page in the order of the keys goes as far as the longest scan.
    package static var rangeOutrunsAMember: PlantedBug { PlantedBug() }
    /// A member that is told of known copies leaves out all of its own, also those that the asker lacks.
    package static var scanOmitsUnknownCopy: PlantedBug { PlantedBug() }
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
