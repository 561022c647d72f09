/// A known bug of an earlier system or version, which `toystore-sim planted` reintroduces to check that the
/// simulator finds it.
///
/// Unless the package trait `PlantedBugs` is on, ``isPlanted`` is a constant `false` and the compiler removes the bugs;
/// only nodes for tests of `toystore-teardown` are built with the trait. (The type is usable from inline because other
/// modules would otherwise call a function to get that `false`.) References name the project and the issue, or a paper
/// or project that is known for the bug.
@usableFromInline package enum PlantedBug: String, CaseIterable, Sendable {
    // MARK: Versions

    /// A node that has lost its record of a key continues as the same actor, so its new dots are taken for old ones
    /// (riak_kv#679, #847).
    case dotsWithoutEpochs
    /// Dots that were sent to peers and then lost in a power failure are issued again (riak_kv#1865).
    case uncleanStopKeepsEpochs
    /// After a clean stop, records that are older than an earlier unclean stop are trusted again.
    case cleanStopTrustsAll
    /// Dots that were sent to peers before their commit failed are issued again.
    case failedCommitKeepsEpochs
    /// Epochs are used before their reservation is durable, so that the next start uses them again.
    case epochsAreNotReserved
    /// A node on a restored or copied disk continues as if nothing had happened (riak_kv#1865).
    case restoredNodeGoesOn
    /// Of concurrent values, only the one with the latest wall-clock time is kept (scylladb#7082; this project's
    /// predecessor in Go).
    case clockDecidesBetweenSiblings
    /// Version vectors are pruned to a few entries (riak_core#613, riak_kv#283, #1866).
    case clocksArePruned
    /// A replica overwrites its copy with another's unread, although that has not seen all of it.
    case copyIsOverwrittenUnread
    /// The context that a write returns covers siblings that the client has not read (version vectors with one entry
    /// per server).
    case answerCoversTheUnseen
    /// A delete removes the key's record at once, without proof that no node has an older copy (riak_kv#1777,
    /// scylladb#3560).
    case deleteForgetsTheKey

    // MARK: Requests

    /// A write is acknowledged after W−1 replicas.
    case writeIsAnsweredTooEarly
    /// A coordinator counts itself before its own commit.
    case coordinatorCountsItselfTooEarly
    /// A replica acknowledges a write before its commit.
    case replicaAnswersBeforeCommit
    /// A "not found" from a fallback counts towards R, although a fallback normally has no copy.
    case fallbackSaysAbsent
    /// Read repair repairs only one of the stale replicas.
    case readRepairMendsOne
    /// A replica says that it has the reader's copy, although it has another one.
    case anyHashMatches
    /// A reader asks by the hash of a copy whose value it has given up, and so misses the bytes that others have.
    case shrunkenCopyIsCompared
    /// A replica that may have forgotten a vote says that it has the reader's copy, and so counts for it.
    case doubtedCopyMatches
    /// Read repair repairs only the coordinator (this project's predecessor in Go).
    case readRepairMendsItsCoordinatorOnly
    /// A strict read returns before the version that it saw has been written back, so that the next read may see an
    /// older one (Attiya, Bar-Noy and Dolev 1995; Cassandra with `read_repair = NONE`).
    case strictReadAnswersBeforeItsRepair
    /// No hint is stored for an owner that has missed a write (dynomite#649, #190).
    case missedWriteLeavesNoHint
    /// A strict write counts fallbacks.
    case strictWriteCountsFallbacks
    /// A write is sent to a second coordinator when the first one is lost, although that one may have applied it
    /// (riak_kv#1754).
    case unknownWriteIsRetried
    /// A node that is stopping goes on coordinating the writes of others, so some are in progress when it ends.
    case stoppingNodeCoordinates
    /// A node that stops says that it has applied no unanswered write, although it is still coordinating some.
    case farewellComesTooEarly
    /// A write without a context replaces only what its coordinator has, so a delete at an owner that has just
    /// returned leaves the value.
    case staleCoordinatorIsTrusted
    /// A replica reports a write to a coordinator, but not that node's later write which it has replaced.
    case reportOmitsReplacedWrites
    /// A request that finds too few nodes gets no response (this project's predecessor in Go).
    case tooFewNodesAreWaitedFor
    /// A replica serves requests that were made under a different view of its partition (riak_kv#1754).
    case staleRingIsAccepted
    /// While a partition moves, writes need a quorum of its holders but not of its owners, and a former owner stops
    /// being a holder as soon as the new ones are holders (riak_kv#1754).
    case ownersAreNotCounted
    /// While a partition has more holders than owners, reads and writes use the quorum sizes for the owners alone
    /// (riak_kv#1754).
    case formerHoldersAreNotCounted

    // MARK: Storage

    /// A commit does not wait for the disk.
    case commitDoesNotSync
    /// A failed sync is retried once, and its success is believed (PostgreSQL's fsync bug, 2018).
    case failedSyncIsRetried
    /// A checkpoint claims to include what was written between its steps, so that a start does not read that.
    case checkpointCoversLaterWrites
    /// Data from the disk is served without verifying its checksum.
    case valueIsNotChecked
    /// A failed disk read counts as "not found".
    case failedReadIsAbsence

    // MARK: Handoff

    /// A hint is dropped after the first delivery attempt, even if that failed.
    case undeliveredHintIsDropped
    /// A hint's delivery is confirmed although the receiver could not store the data.
    case failedDeliveryIsConfirmed
    /// A hint that is added while an earlier one for the same key is being delivered is dropped together with it (this
    /// project's predecessor in Go).
    case newerHintIsDropped
    /// A new owner declares itself a holder after merging only the first copy (riak_kv#1754).
    case partitionIsClaimedTooEarly
    /// A former owner stops being a holder as soon as the new owners declare that they are, even if it has writes that
    /// they lack.
    case holderLetsGoTooEarly
    /// A former owner takes a failed read for damage, and stops being a holder without handing over that entry.
    case failedReadEndsHandover
    /// A stray is dropped when only some of the owners have confirmed it.
    case strayIsDroppedTooEarly
    /// A stray is dropped although it has changed since the owners confirmed it.
    case changedStrayIsDropped
    /// The next batch of a transfer starts after the key that did not fit into the previous one.
    case transferSkipsAKey
    /// A holder does not send its version of a key to a new owner that has an older one.
    case olderVersionCountsAsKnown
    /// A bulk copy includes records of the log that were replaced or dropped.
    case bulkCopyHasReplacedRecords
    /// An owner confirms the digest of an offer if it has as many entries, whatever their versions.
    case offerDigestIsOnlyCounted
    /// A coordinator applies a write that another node forwarded long ago. Its client was told that the outcome is
    /// unknown, and may have written a newer value since.
    case lateWritesAreApplied

    // MARK: Members

    /// A member that cannot be reached is removed from the ring (consul#1212, habitat#5581).
    case unreachableMemberIsRemoved
    /// A node forgets its incarnation when it stops (memberlist#311).
    case incarnationIsForgotten
    /// A newer version of a member's own record overrides an operator's directive (scylladb#14991).
    case ownWordUndoesOperators
    /// A member that is reported as suspect or dead does not refute it (memberlist#311).
    case accusedDoesNotContradict
    /// Members that are considered dead are never probed again (memberlist#222).
    case lostAreNotLookedFor
    /// Calls go to the address in the stored membership, even if gossip knows a newer one (cockroach#13027,
    /// scylladb#12257).
    case callsGoToStoredAddresses
    /// Each node uses its own wall clock to decide whether a value has expired.
    case ownClockDecidesExpiry
    /// Each node uses its own wall clock to decide whether the bytes of an expired value can be removed.
    case ownClockDecidesWhatShrinks
    /// A node that starts takes its own clock for that of a majority, until it has read one.
    case startVouchesForOwnClock
    /// Of two clocks that disagree, the earlier one counts as right, although a third member is down.
    case disputedTimeIsTrusted

    /// A member has left before the others have its data.
    case leavesBeforeHandover
    /// A member that waits to be admitted owns partitions.
    case waitingMemberOwns
    /// A change of a member's weight has the same epoch as its departure, so that weight changes on one side of a
    /// network partition undo a departure on the other (release 0.1).
    case weightUndoesDeparture
    /// A cancellation that comes too late puts a member that has left back into the ring.
    case cancellationRevivesMember
    /// Hints for a member that was removed are kept, and count as work that is left.
    case hintsWaitForRemovedMember
    /// A new owner continues after a batch that its disk has failed to store.
    case cursorIsAheadOfDisk
    /// A plan is applied although the members have changed since it was made.
    case stalePlanIsApplied
    /// A plan is applied with risks that the operator has not accepted.
    case commitIgnoresRisks
    /// A commit is confirmed when a write of the membership ends that began before it.
    case earlierWriteConfirmsCommit
    /// A replacement is placed like any new member, so that the partitions of others move.
    case replacementGetsOwnSeat
    /// Two members that replace the same one at the same time both get its seat.
    case seatIsTakenByTwo
    /// Members leave on both sides of a network partition, although fewer than N remain.
    case concurrentLeavesAllApply
    /// Members are removed on both sides of a network partition, although they have all copies of some keys.
    case concurrentRemovalsLoseLastCopy
    /// The time in which a node was cut off counts as the absence of the others.
    case minorityEvicts
    /// Several short absences of a member count as a long one.
    case absencesAddUp
    /// Two members are evicted that may be the only ones with an acknowledged write.
    case evictionLeavesOneCopy
    /// A dropped record of a former member is merged again from a node that still has it (memberlist#312).
    case forgottenMemberReturns
    /// The record of a former member is dropped, although the seat of its replacement depends on it.
    case forgettingVacatesSeats
    /// A member is stopped before the others know that it has left, so that they wait for it for good.
    case stopsBeforeOthersKnow

    // MARK: Anti-entropy

    /// A partition's digest is not updated when a record leaves the index.
    case digestKeepsReplacedRecords
    /// Anti-entropy does not exchange deleted keys.
    case repairSkipsTombstones
    /// A comparison that runs out of cells counts as complete.
    case largeDifferenceIsSkipped
    /// Two listings are compared up to the end of the local one, although the peer's ends earlier.
    case listingSkipsToTheLaterEnd
    /// After a comparison has failed, that peer is never compared again.
    case failedComparisonIsNotRepeated
    /// A key that differs from two peers counts as two divergent keys.
    case gaugeCountsKeysTwice

    // MARK: Reaping

    /// A tombstone is reaped although an owner has missed the delete (riak_kv#311).
    case ownersNeedNotHaveTheTombstone
    /// A tombstone is reaped while a fallback or a former holder has the old value (scylladb#23712).
    case straysDoNotDelayReaping
    /// A round goes on without the members that cannot be reached.
    case absentMemberIsNotPolled
    /// A member takes part in a round although it knows other members than the leader.
    case roundIgnoresMembership
    /// A round advances by only one generation, so that copies that were under way are still accepted.
    case roundOutlastsNoMessage
    /// A store merges a copy whatever generation it was read under.
    case oldCopyIsMerged
    /// A key is reaped although it was written again during the round (weaviate#12028).
    case rewrittenKeyIsReaped
    /// A value is reaped because it has a time to live, before that is over.
    case unexpiredValueIsReaped
    /// After a round has left a tombstone, no further one begins.
    case blockedRoundIsTheLast
    /// A restored store adopts the cluster's generation without a revalidation (scylla-manager#3964).
    case outdatedStoreIsTrusted
    /// A store forgets its generation when its node restarts.
    case generationIsNotLoaded
    /// A store serves reads during its revalidation (weaviate#6068).
    case suspendedStoreIsRead
    /// A revalidation keeps the copies whose other holders cannot be reached.
    case absentWitnessVouches
    /// A clone follows the generations in single steps, while the rounds poll the original.
    case cloneFollowsGenerations
    /// A revalidation gives up a value without putting it into the quarantine.
    case quarantineIsSkipped
    /// Compaction leaves a segment with bad sectors alone, so that their records are never restored.
    case badSectorsStay
    /// A tombstone wins against a value that its delete had not seen (weaviate#12361).
    case tombstoneBeatsUnseenValue
    /// A page of keys reaches as far as the longest scan of a member, not as the shortest.
    case pageOutrunsAMember
    /// A member leaves its tombstones out of a scan, so that the older values of others are listed.
    case listingSkipsTombstones

    // MARK: Backups

    /// A backup succeeds with one holder of each partition, which may have missed writes.
    case backupAcceptsMinority
    /// A backup omits a batch that has a page, together with the plain keys in it.
    case extractOmitsWholeBatch
    /// A member merges the copies of a backup whatever generation they were read under.
    case oldBackupIsMerged
    /// A restore writes to the owners only, while reads still ask the former holders.
    case restoreSkipsHolders

    // MARK: Atomic operations

    /// A vote removes the siblings that it replaces before it is chosen.
    case voteReplacesAtOnce
    /// A transfer or a repair brings the vote of a key, but not its promise.
    case promiseStaysBehind
    /// A majority of the owners decides, although the holders are others.
    case atomicQuorumIgnoresHolders
    /// The ballots of a key begin again after it was reaped, below those of an owner that has missed the drop.
    case ballotIgnoresGeneration
    /// A batch that writes nothing is answered without a vote.
    case refusalIsNotVoted
    /// A batch runs again without looking for its earlier attempts.
    case retryRunsAgain
    /// A node issues the dots of its lost vote again.
    case lostVoteKeepsEpoch
    /// An atomic write gets the present time, and hides a concurrent plain write.
    case atomicWriteIsStampedAnew
    /// A proposer that skips the first round overlooks the plain writes of other coordinators.
    case leaderIgnoresPlainWrites
    /// A proposer that skips the first round counts replicas that have promised a higher ballot since.
    case leadOutlivesPromise
    /// A strict read returns a vote that may never be chosen.
    case unsettledReadIsAnswered
    /// Each node decides by its own clock whether a lock has expired.
    case expiryIsNotVoted
    /// A round of reaping does not confirm its tombstones a second time.
    case reapingConfirmsOnce
    /// A record is reaped although its vote hides a value.
    case hidingVoteIsReaped
    /// A round whose generations other leaders have advanced drops its tombstones at once.
    case youngTombstoneIsReaped
    /// A replica votes after its start without catching up.
    case restartedReplicaIsTrusted
    /// A promise counts although its replica was restored since.
    case viewOmitsBoots
    /// An operation gives way to plain writes although its key has a vote.
    case fallbackOverlooksVote
    /// The result of programs is voted for, although the key has changed since they ran.
    case staleRunIsCast
    /// A node reports that it is ready while it catches up.
    case nonVoterIsReady
    /// A disk is judged by the commits that it has finished, so one that hangs looks well.
    case onlyFinishedCommitsCount
    /// A slow disk is sick, whatever those of the other members do.
    case diskIsJudgedAlone
    /// A sick member still coordinates writes.
    case sickMemberCoordinates
    /// The ends of a broken link stay coordinators and runners.
    case brokenLinkIsIgnored
    /// The far end of a link that fails in one direction is not told.
    case sickNoteIsNotPassedOn
    /// A node reports a quorum that includes a member which does not vote.
    case quorumCountsNonVoters
    /// The promises of refused writes fill the part of a disk that is kept for deletes.
    case promiseUsesRoomForDeletes
    /// The same at a replica, which takes each promise for a key with a value for that of a delete.
    case replicaGuessesIntent
    /// A full store refuses a step that takes a job, if it adds a few bytes.
    case fullStoreRefusesWorkers
    /// A full store admits all writes that could be those of a worker.
    case producersUseReserve
    /// A node that is short of memory refuses the pages that a removal rewrites, like other new keys.
    case fullMemoryRefusesPages
    /// A change of the expiry that has fallen back to a plain write repeats the old value over a later write.
    case expiryUndoesLaterWrite

    // MARK: Security

    /// A member that still has a revoked token brings it back.
    case tokenOutlivesRevocation
    /// A change of the ledger is acknowledged although only a minority has it.
    case minorityConfirmsLedger
    /// A member confirms a ledger before it is on its disk.
    case ledgerIsConfirmedBeforeStored
    /// TLS is required although a member has not shown that it has the secret.
    case requirementOverlooksSilentMember
    /// A new node serves plaintext before a member has told it whether the cluster does.
    case newNodeAllowsPlaintext
    /// A rotation advises to drop the first secret although a member that is down may lack the next.
    case rotationOverlooksSilentMember
    /// A former member that goes on serving clients stops asking for the ledger.
    case formerMemberStopsAsking
    /// A command goes on although its survey has shown that the token of its caller is revoked.
    case revokedCallerGoesOn
    /// Every request of a client begins at once, however many are in service.
    case windowAdmitsEverything
    /// The limit on the work in service does not grow, even if requests only wait for distant replicas.
    case windowNeverGrows
    /// A node goes on admitting requests for a hot key, although its coordinator has too much work.
    case congestionOfPeersIsIgnored
    /// A client that pauses waits behind those that do not.
    case pausesDoNotCount
    /// A client that always pauses waits behind greedy ones whose machine has stalled once.
    case stalledClientsPassAsSteady
    /// Connections take turns whatever their tokens, so a token with more connections gets more.
    case tokensShareOneTurn
    /// A page in the order of the keys goes as far as the longest scan.
    case rangeOutrunsAMember
    /// A feed takes a position of another run for one of this run, although the disk may have been restored.
    case feedIgnoresBoots
    /// A feed goes on although members have reaped what it has not read.
    case feedIgnoresReaping
    /// A store forgets at a start what it has reaped, and what it keeps for feeds.
    case restartForgetsReaping
    /// Tombstones are reaped although a feed has been read within its history.
    case feedHoldsNothing
    /// A page of a feed that ends early moves the cursor past the keys that it has left out.
    case feedSkipsUnreadKeys
    /// A feed reads a key from one replica.
    case feedReadsOneReplica
    /// A listing takes the cursor of its feed at each page.
    case listingTakesCursorLate
    /// A waiting consumer is not woken if a member's journal has overflowed, or the member has come back.
    case gapWakesNobody
    /// An atomic operation that writes nothing is a change in the feed.
    case promiseIsAChange

    // MARK: Groups

    /// A head is swapped before a majority has its new pages.
    case headPrecedesItsPages
    /// Two flushes for one version give their pages the same names.
    case pageNamesRepeat
    /// A head that is made again has the ID of the deleted one.
    case headIDRepeats
    /// A page that passes changes to one child forgets those for the others.
    case flushDropsOtherChanges
    /// A runner deletes its new pages although its swap may have been applied.
    case failedFlushDeletesPages
    /// A sweep judges its list by a head from before the listing.
    case sweepUsesEarlierHead
    /// A sweep deletes the pages of a flush that can still be installed.
    case sweepOnlyReadsHead
    /// Replaced pages are deleted although a pin has them.
    case sweepIgnoresPins
    /// A sweep deletes what a restore has written so far.
    case sweepIgnoresDrafts
    /// A snapshot pin stays current after a write that follows it in the same batch.
    case pinMissesWriteOfItsBatch
    /// A comparison of two trees skips the changes that are buffered above a shared subtree.
    case comparisonSkipsBuffers
    /// The changes since a pin lack the rows that an installed draft has removed.
    case installedDraftRemovesNothing
    /// The end of a pin frees pages that an earlier pin has.
    case endOfPinIgnoresEarlierPin
    /// The end of a pin frees pages that a later pin has.
    case endOfPinIgnoresLaterPin
    /// A runner forgets an idle group before its archive pins have run out (tikv/tikv#17316).
    case stoppedArchiveKeepsPins
    /// Archive pins keep their garbage although the owners have no room.
    case fullDiskKeepsPins
    /// Each further snapshot prolongs the hold on writes.
    case holdsAddUp
    /// A member that is behind deletes the pages of its last whole state like any others.
    case keptPagesAreDeleted
    /// A member takes a head for whole if it has its top page.
    case topPageCountsAsWhole
    /// A member that starts takes its heads for whole.
    case restartForgetsKeptState
    /// A page that a node lacks counts as one without rows.
    case missingPageIsEmpty
    /// A runner answers reads from the head that it knows.
    case readIsNotConfirmed
    /// A head that was read lately counts as current as soon as one replica has it.
    case oneReplicaConfirmsHead
    /// A replica that sends another copy counts as if it had that head.
    case anyCopyConfirmsHead
    /// A runner that has stalled applies a request that its sender has repeated elsewhere.
    case oldTicketIsAdmitted
    /// A new ticket drops the receipts of unanswered requests.
    case renewalDropsReceipts
    /// A request is repeated although its receipt may have gone with its session.
    case lostSessionIsIgnored
    /// A waiter is not woken by the write of another runner.
    case foreignWriteWakesNobody
    /// A waiter fails if its group has no majority for as long as its timeout.
    case waiterGivesUpInOutage
    /// The session of a sender that is cut off ends, so that it cannot tell whether its waiters have taken a row.
    case sessionEndsInOutage
    /// A runner does not tell its senders that a long program is running.
    case longProgramTimesOut

    // MARK: Tables

    /// A transaction prepares its other shards before its record exists.
    case intentPrecedesRecord
    /// The record of a committed transaction is removed although a shard has not resolved its intents.
    case recordEndsBeforeIntents
    /// A write of one item ignores an intent.
    case writePassesIntent
    /// An item that a transaction only checks gets no intent.
    case checkLeavesNoIntent
    /// A transaction commits although somebody has aborted it.
    case abortedAttemptCommits
    /// A prepare with an unknown outcome is sent again.
    case unknownPrepareIsRepeated
    /// A transaction begins again under the ID of its aborted attempt.
    case attemptIsReused
    /// The intents are discarded after a commit with an unknown outcome.
    case unknownCommitAborts
    /// A reader takes the old row without asking the record.
    case readerIgnoresIntents
    /// A reader takes the old row if the record is gone.
    case absentRecordMeansOldRow
    /// A read of several items is not confirmed by a second one.
    case itemsAreReadOnce
    /// An item that is absent in both reads counts as unchanged.
    case absentItemIsUnchanged
    /// The entries of an index are written after the commit, in any order.
    case entriesFollowTheCommit
    /// An entry that keeps its key is both removed and written, and the removal wins.
    case entryRemovalWinsTie
    /// A delete in a transaction leaves the entries of its item.
    case transactionLeavesEntries
    /// A shard accepts a write that does not know of a new index.
    case outdatedWriterPasses
    /// A shard accepts an older schema after a write with a newer one.
    case newerWriterLeavesFence
    /// Each new table or draft gets the number of shards that its node is set to.
    case laterTableChoosesShards
    /// A node looks for items by its own setting for the number of shards.
    case nodeUsesOwnShardCount
    /// A new index passes over an item that has an intent.
    case backfillSkipsIntents
    /// A transaction commits although a repetition of it has.
    case commitIgnoresReceipt
    /// The delayed first try of a write is applied after its retry was rejected.
    case rejectionLeavesNoReceipt
    /// The repetition of a change of a table is applied again.
    case editIgnoresReceipt
    /// A second first attempt with the same invocation ID is acknowledged, and not applied.
    case firstAttemptsShareReceipt
    /// The receipt of a retry absorbs more than one first attempt.
    case retryAbsorbsAllFirstAttempts
    /// A write leaves no receipt if the budget of receipts is used up.
    case fullBudgetForgetsWrite
    /// A series applies a write that has a receipt.
    case seriesIgnoresReceipts
    /// A series applies both a write and its retry.
    case seriesTakesBothTries
    /// Only the first named write of a series leaves a receipt.
    case seriesLeavesOneReceipt
    /// A series changes the entries of indexes only as its last write does.
    case seriesSkipsEntries
    /// A restore refuses an item that does not fit an index which was added after it.
    case draftRefusesUnindexedItem
    /// A delayed load of a draft is applied after the draft has become a table.
    case lateLoadEntersTable
    /// The rows of a draft whose writer has died are never removed.
    case abandonedDraftStays
    /// A restored table is used while some shards still serve the table that it replaces.
    case arrivingTableIsUsed
    /// Expiry takes 256 keys whatever they weigh, so large ones that expire together stop it for good.
    case expiryIgnoresItsRoom
    /// A table and its indexes are removed in one step, which large items make too large for good.
    case tableIsDroppedInOneStep
    /// The upkeep never visits a group again after a visit has failed.
    case failedVisitIsTheLast
    /// The upkeep does not report work that keeps failing.
    case upkeepFailsSilently
    /// The delete of a page leaves a tombstone, although all members can discard pages.
    case deadPageLeavesTombstone
    /// The hints for a page stay when it is discarded.
    case hintOutlivesItsPage
    /// A store accepts a page from repair that it has just discarded.
    case discardedPageReturns
    /// A store remembers too few bits of what it has discarded.
    case livePagePassesAsDiscarded
    /// The dead pages of a replica that returns stay until the hourly sweep.
    case returnBringsNoSweep
    /// A runner takes a group whose head is lost for an empty one.
    case lostHeadIsEmpty
    /// A lost page is given up together with the newer rows that the pages above it have.
    case gapTakesNewerRows
    /// The deletion of a table gives up pages that other tables need.
    case lossNeedsNoConsent
    /// A table keeps its indexes when some of its rows are given up.
    case lossKeepsIndexes
    /// A deleted table stays until each of its rows is removed.
    case damageBlocksDeletion
    /// A snapshot counts although a group has changed between its pin and its confirmation.
    case snapshotIsNotConfirmed
    /// A snapshot confirms a group before all others are pinned.
    case groupIsConfirmedEarly
    /// A group that is empty at its pin and at its confirmation counts as unchanged.
    case absentHeadIsConfirmed
    /// An intent in a snapshot is settled by the live record.
    case liveRecordSettlesIntent
    /// A snapshot has the old row in place of a committed intent.
    case snapshotIgnoresIntents
    /// A snapshot applies an intent whose record is pending.
    case pendingIntentIsSettled
    /// The changes between snapshots leave out a shard with the same pin, although it has intents.
    case unchangedShardIsSkipped
    /// They leave out the items that had an intent only in the earlier snapshot.
    case earlierIntentIsForgotten
    /// A transaction of a database runs although a watched key has changed.
    case execIgnoresWatch
    /// A database that follows a Redis applies a repeated command again.
    case followerRepeatsCommands
    /// A key expires early although one of its values has no expiry.
    case lastingSiblingExpiresEarly
    /// A key with a register expires early.
    case registerExpiresEarly
    /// A key expires early although another replica has a register for it.
    case earlyExpiryAsksNobody
    /// Early expiry deletes what a key has now, and not what was chosen.
    case earlyExpiryTakesLaterWrite
    /// The tombstone of early expiry has the current time, and hides a concurrent write.
    case earlyExpiryIsStampedAnew
    /// The tombstones of early expiry are not sent to the other owners.
    case earlyExpiryStaysLocal
    /// The values that would expire last are deleted first.
    case latestExpiresFirst
    /// Early expiry goes on until reaping has freed the room.
    case earlyExpiryOutrunsReaping
    /// The reader of an archive prefers a row of the base to a change of it.
    case sliceWinsOverChange
    /// The reader of an archive skips the changes that remove a row.
    case archivedRemovalIsIgnored
    /// The reader of an archive uses a base that is still being made.
    case incompleteBaseCounts
    /// An archiver writes the logbook without comparing its version.
    case deposedArchiverPublishes
    /// An archiver whose logbook has gone back uses the numbers of published points again.
    case archiverIgnoresLaterPoints
    /// An archiver deletes unpublished files before it has deposed the one that uploads them.
    case leftoversGoBeforeSwap
    /// The status shows a point or a backup whose files are not in the bucket yet.
    case statusPrecedesFiles
    /// An archiver stops after a failure.
    case failedPointIsTheLast
    /// An archiver does not report what keeps failing.
    case archiverFailsSilently
    /// A point leaves out the plain keys that were deleted.
    case deletedKeyStaysArchived
    /// A point has only the next page of the feed.
    case pointLagsBehindFeed
    /// An archiver that takes over knows only the confirmations up to the last note.
    case takeoverForgetsConfirmations
    /// A restore takes the last point for a time in a gap.
    case timeInGapIsAccepted
    /// The archive keeps its base of the plain keys after a resync of the feed.
    case resyncKeepsBase
    /// The archive keeps the base of a table or a database whose changes it has missed.
    case lostPinKeepsBase
    /// The next changes begin at the pins of a point that could not read them.
    case changesUseOtherPins
    /// A named backup gets the point from before its order.
    case backupNamesEarlierPoint
    /// Retention removes the base of the window's oldest point.
    case retentionForgetsBase
    /// The window begins with the first point that is younger than the retention.
    case pointBeforeWindowIsRetired
    /// The window can begin with a partial point.
    case partialPointRetiresWhole
    /// Retention removes the files of named backups.
    case retentionIgnoresBackups
    /// A jump of the clocks retires points at once.
    case retentionFollowsClockJump
    /// Files are deleted before the note that retires them is in the bucket.
    case filesGoBeforeTheirNote
    /// A group of a standby takes a write for an earlier pass than its mark.
    case lateFollowerPasses
    /// A standby merges a follower's keys under the current generation, however long ago it has checked their pass.
    case lateMergeIsStampedAnew
    /// Items and the keys of databases expire in a standby.
    case standbyExpires
    /// A standby changes an item before its entries, so that a repetition does not find the old ones.
    case standbyLeavesEntries
    /// A standby can be promoted while a point is being applied.
    case promotionSplitsPoint
    /// A standby can be promoted before its first copy is complete.
    case promotionPrecedesFirstCopy
    /// A follower that loads the plain keys anew keeps those that the archive lacks.
    case reloadKeepsAbsentKeys
    /// A follower applies only the changes of a part, although some were missed.
    case brokenPartIsFollowed
    /// After a pass was given up, a follower lists the plain keys while merges for that pass are under way.
    case reloadOvertakesMerge
    /// A step returns its notes to the mover without storing them.
    case noteIsOnlyHandedOver
    /// A transaction adds its notes to the outbox when it prepares.
    case notePrecedesCommit
    /// Only the last write of a series leaves a note.
    case seriesLeavesOneNote
    /// An item expires without a note.
    case expiryLeavesNoNote
    /// A write that changes nothing leaves a note.
    case unchangedItemLeavesNote
    /// The offsets of an outbox begin at 0 again once it is empty.
    case emptyOutboxBeginsAgain
    /// Writes go on however many notes wait.
    case outboxHasNoBound
    /// A log takes a note that it has already.
    case appendIgnoresMark
    /// A log takes a note before the earlier ones of its shard.
    case appendPassesGap
    /// A trim also removes the notes that the log does not have.
    case trimPassesMark
    /// Only writes make notes move.
    case upkeepLeavesNotes
    /// A stream is enabled before its fence has reached the shards.
    case streamIsEnabledAtOnce
    /// A stream is enabled while earlier transactions can still commit.
    case enablingSkipsIntents
    /// An iterator at the end does not wait for committed intents.
    case latestSkipsIntents
    /// An iterator at the end does not wait for the outboxes.
    case latestSkipsOutboxes
    /// A stream is closed while shards still accept its writers.
    case closingSkipsFence
    /// A stream is closed while intents have notes for it.
    case closingSkipsIntents
    /// A stream is closed while outboxes have notes for it.
    case closingSkipsOutboxes
    /// A record gets the runner's time, even if the previous one has a later time.
    case streamTimeGoesBack
    /// A reader whose next record is gone gets the later ones without an error.
    case trimmedRecordsAreSkipped
    /// A log grows while the disks are full.
    case recordsKeepDiskFull
    /// A table keeps its stream after a shard has lost rows, or has gone back.
    case lossKeepsStream
    /// Readers pass the records of a lost page without an error.
    case lostRecordsAreSkipped
    /// A trigger stores its position before its function has taken the records.
    case triggerSavesBeforeDelivery
    /// A trigger goes on after the record that its function has reported as failed.
    case triggerSkipsFailedItem
    /// A trigger that was taken over still stores its position.
    case triggerOverwritesPosition

    #if PlantedBugs
    /// The bug that this process runs with. Only the thread that starts the simulation runs sets it, and only between
    /// runs.
    @usableFromInline nonisolated(unsafe) static var planted: PlantedBug?

    /// Whether this bug is active.
    @inlinable package var isPlanted: Bool { Self.planted == self }

    /// Whether this build can plant bugs: the package trait `PlantedBugs` is on.
    package static var isPossible: Bool { true }

    /// Plants this bug in the process, or none. Must not be called during a run.
    package static func plant(_ bug: PlantedBug?) { planted = bug }
    #else
    /// Whether this bug is active: never in this build.
    @inlinable package var isPlanted: Bool { false }

    /// Whether this build can plant bugs: not without the package trait `PlantedBugs`.
    package static var isPossible: Bool { false }

    /// Does nothing in this build.
    package static func plant(_ bug: PlantedBug?) {}
    #endif
}
