import AccessControl
import Causality
import ClusterArchive
import ClusterBackup
import Consensus
import Coordinator
import Gossip
import GroupSnapshots
import LoadControl
import NodeControl
import NodeRequests
import PlantedBugs
import RedisCommands
import ReplicaSync
import Ring
import RowGroups
import SimulatedNode
import Standby
import Storage
import TableEngine
import TableTriggers

/// The planted bugs of all modules, each with what provokes it.
enum PlantedBugList {
    private typealias Circumstances = PlantedBug.Circumstances

    /// The bugs for which the faults that seeds draw are enough.
    static let unprovoked: [PlantedBug] = [
        .dotsWithoutEpochs, .clockDecidesBetweenSiblings, .clocksArePruned, .copyIsOverwrittenUnread,
        .answerCoversTheUnseen, .deleteForgetsTheKey, .writeIsAnsweredTooEarly, .coordinatorCountsItselfTooEarly,
        .replicaAnswersBeforeCommit, .strictReadAnswersBeforeItsRepair, .strictWriteCountsFallbacks,
        .unknownWriteIsRetried, .tooFewNodesAreWaitedFor, .ownersAreNotCounted, .commitDoesNotSync,
        .undeliveredHintIsDropped, .unreachableMemberIsRemoved, .incarnationIsForgotten, .accusedDoesNotContradict,
        .leavesBeforeHandover, .digestKeepsReplacedRecords, .repairSkipsTombstones, .largeDifferenceIsSkipped,
        .listingSkipsToTheLaterEnd, .failedComparisonIsNotRepeated, .gaugeCountsKeysTwice, .unexpiredValueIsReaped,
        .blockedRoundIsTheLast, .generationIsNotLoaded, .tombstoneBeatsUnseenValue, .uncachedCopyIsAbsent,
    ]

    /// The bugs that certain faults provoke, so that few seeds are needed.
    static let provoked: [(circumstances: PlantedBug.Circumstances, bugs: [PlantedBug])] = [
        (Circumstances(faults: [.powerCut, .slowDisk]), [.epochsAreNotReserved]),
        (
            Circumstances(faults: [], isRacing: true),
            [
                .receivingOwnerCoordinates, .coordinatorMovesWithoutPause, .sloppyReadIsNotWrittenBack,
                .busyDeleteKeepsContext,
            ]
        ),
        (Circumstances(faults: [.clogging], isRacing: true), [.reportedWriteIsRepeated]),
        (Circumstances(faults: [.restoredBackup, .clone]), [.restoredNodeGoesOn]),
        (Circumstances(faults: [.partition, .kill, .pause, .clogging]), [.fallbackSaysAbsent, .anyHashMatches]),
        (Circumstances(faults: [.kill, .powerCut]), [.readRepairMendsItsCoordinatorOnly]),
        (Circumstances(faults: [.kill], seconds: 120), [.checkpointCoversLaterWrites]),
        (Circumstances(faults: [.failedRead, .kill, .partition]), [.failedReadIsAbsence]),
        (Circumstances(faults: [.failedRead], isAtomic: true, hasGroups: true), [.failedReadIsLoss]),
        (Circumstances(faults: [.failedSync, .diskError, .partition, .kill]), [.failedDeliveryIsConfirmed]),
        (Circumstances(faults: [.rot, .misdirectedWrite]), [.valueIsNotChecked]),
        (Circumstances(faults: [.slowDisk, .clogging, .longPause]), [.lateWritesAreApplied]),
        (Circumstances(faults: [.join, .weight, .stalledControl]), [.staleRingIsAccepted]),
        (Circumstances(faults: [.weight, .lateControl, .kill], seconds: 180), [.formerHoldersAreNotCounted]),
        (
            Circumstances(faults: [.weight, .partition, .lateControl, .stalledControl], seconds: 180),
            [.holderLetsGoTooEarly]
        ),
        (
            Circumstances(faults: [.failedRead, .weight, .partition, .lateControl, .stalledControl], seconds: 180),
            [.failedReadEndsHandover]
        ),
        (Circumstances(faults: [.partition, .lateControl, .overload], seconds: 240), [.changedStrayIsDropped]),
        (
            Circumstances(faults: [.weight, .join, .partition, .kill]),
            [.strayIsDroppedTooEarly, .offerDigestIsOnlyCounted]
        ),
        (Circumstances(faults: [.join]), [.transferSkipsAKey]),
        (Circumstances(faults: [.join, .weight], seconds: 120), [.bulkCopyHasReplacedRecords]),
        (Circumstances(faults: [.weight, .kill]), [.ownWordUndoesOperators]),
        (Circumstances(faults: [.partition], seconds: 240), [.lostAreNotLookedFor]),
        (Circumstances(faults: [.move]), [.callsGoToStoredAddresses]),
        (Circumstances(faults: [.clock]), [.ownClockDecidesExpiry, .ownClockDecidesWhatShrinks]),
        (Circumstances(faults: [.join, .admit]), [.waitingMemberOwns]),
        (Circumstances(faults: [.weight, .leave, .partition], seconds: 240), [.weightUndoesDeparture]),
        (Circumstances(faults: [.leave]), [.cancellationRevivesMember, .stopsBeforeOthersKnow]),
        (Circumstances(faults: [.removeDead, .partition]), [.hintsWaitForRemovedMember]),
        (Circumstances(faults: [.twoOperators, .weight]), [.stalePlanIsApplied]),
        (Circumstances(faults: [.twoOperators]), [.commitIgnoresRisks, .seatIsTakenByTwo, .concurrentLeavesAllApply]),
        (Circumstances(faults: [.twoOperators, .slowDisk]), [.earlierWriteConfirmsCommit]),
        (Circumstances(faults: [.replace]), [.replacementGetsOwnSeat]),
        (Circumstances(faults: [.twoRemovals]), [.concurrentRemovalsLoseLastCopy]),
        (
            Circumstances(faults: [.evict, .partition, .kill], seconds: 120),
            [.minorityEvicts, .absencesAddUp, .evictionLeavesOneCopy, .shortestEvictionCounts]
        ),
        (Circumstances(faults: [.turnover, .replace, .leave]), [.forgottenMemberReturns, .forgettingVacatesSeats]),
        (Circumstances(faults: [.partition, .disconnection, .clogging, .overload]), [.absentMemberIsNotPolled]),
        (Circumstances(faults: [.unreadable]), [.badSectorsStay]),
        (Circumstances(faults: [.restoredBackup, .clone, .lateControl, .overload]), [.quarantineIsSkipped]),
        (Circumstances(faults: [.restoredBackup, .massRestart, .partition], seconds: 120), [.absentWitnessVouches]),
        (Circumstances(faults: [.partition, .kill], isListing: true), [.pageOutrunsAMember, .listingSkipsTombstones]),
        (
            Circumstances(faults: [.partition, .kill, .disconnection], hasFeeds: true),
            [
                .feedHoldsNothing, .feedSkipsUnreadKeys, .feedReadsOneReplica, .listingTakesCursorLate,
                .scanOmitsUnknownCopy,
            ]
        ),
        (
            Circumstances(faults: [.partition, .clogging, .disconnection], isAtomic: true),
            [
                .voteReplacesAtOnce, .ballotIgnoresGeneration, .refusalIsNotVoted, .retryRunsAgain, .lostVoteKeepsEpoch,
                .atomicWriteIsStampedAnew, .leaderIgnoresPlainWrites, .leadOutlivesPromise, .unsettledReadIsAnswered,
                .deleteOverlooksVote, .staleRunIsCast,
            ]
        ),
        (
            Circumstances(faults: [.weight, .join, .partition, .clogging], isAtomic: true),
            [.atomicQuorumIgnoresHolders]
        ),
        (Circumstances(faults: [.clock, .clogging, .slowDisk], isAtomic: true), [.expiryIsNotVoted]),
        (
            Circumstances(faults: [.restoredBackup, .partition, .clogging, .halfOpen], seconds: 120, isAtomic: true),
            [.restartedReplicaIsTrusted]
        ),
        (
            Circumstances(faults: [.partition, .kill, .disconnection], isAtomic: true, hasGroups: true),
            [
                .flushDropsOtherChanges, .sweepIgnoresPins, .missingPageIsEmpty, .readIsNotConfirmed,
                .renewalDropsReceipts, .ownerKeepsItsHead, .uncachedPageIsLost,
            ]
        ),
    ]

    /// The bugs for which random runs would take too long.
    static let scripted: [(script: Script, bugs: [PlantedBug])] = [
        (.lostWrite, [.uncleanStopKeepsEpochs]),
        (.lostWriteAndCleanStop, [.cleanStopTrustsAll]),
        (.failedCommit, [.failedCommitKeepsEpochs]),
        (.failedSync, [.failedSyncIsRetried]),
        (.missedWrite, [.missedWriteLeavesNoHint]),
        (.renewedHint, [.newerHintIsDropped]),
        (.failedPull, [.cursorIsAheadOfDisk, .partitionIsClaimedTooEarly, .olderVersionCountsAsKnown]),
        (.staleOwners, [.readRepairMendsOne]),
        (.orderlyStop, [.stoppingNodeCoordinates]),
        (.hurriedStop, [.farewellComesTooEarly]),
        (.missedDelete, [.ownersNeedNotHaveTheTombstone]),
        (.stray, [.straysDoNotDelayReaping]),
        (.lateWrite, [.roundOutlastsNoMessage, .oldCopyIsMerged]),
        (.lateDrop, [.rewrittenKeyIsReaped]),
        (.unindexedDrops, [.unindexedDropIsNotCopied, .checkpointForgetsDrops, .replacedDropIsForgotten]),
        (.restoredValue, [.outdatedStoreIsTrusted, .suspendedStoreIsRead]),
        (.clonedValue, [.roundIgnoresMembership, .cloneFollowsGenerations]),
        (.movedPromise, [.promiseStaysBehind]),
        (.restoredPromise, [.viewOmitsBoots]),
        (.lateVote, [.reapingConfirmsOnce]),
        (.hiddenValue, [.hidingVoteIsReaped]),
        (.hastyRound, [.youngTombstoneIsReaped]),
        (.earlyDrop, [.reapedKeyIsWrittenUnread]),
        (.forgottenVote, [.doubtedCopyMatches]),
        (.shrunkenValue, [.shrunkenCopyIsCompared]),
        (.missedSwap, [.oneReplicaConfirmsHead, .anyCopyConfirmsHead]),
        (.longPause, [.restartForgetsReaping, .feedIgnoresReaping]),
        (.disputedTime, [.startVouchesForOwnClock, .disputedTimeIsTrusted]),
        (.rollingRestart, [.nonVoterIsReady, .quorumCountsNonVoters]),
        (
            .sickMember,
            [
                .onlyFinishedCommitsCount, .diskIsJudgedAlone, .sickMemberCoordinates, .brokenLinkIsIgnored,
                .sickNoteIsNotPassedOn,
            ]
        ),
        (.distance, [.farMemberCoordinates, .readIgnoresDistance, .distanceIsJudgedAlone, .readJoinsEarlierRound]),
        (.replacedWrites, [.reportedWriteIsAcknowledged, .coordinatorNeverDoubts]),
        (.fullDisks, [.promiseUsesRoomForDeletes]),
        (.fullReplicas, [.replicaGuessesIntent]),
        (.drainedDisks, [.fullStoreRefusesWorkers]),
        (.drainedMemory, [.producersUseReserve, .fullMemoryRefusesPages]),
        (.cut, [.conditionIsPlain, .commandHidesPlainWrite, .plainWriteIgnoresRegister, .deleteNeedsNoHolder]),
        (.idleOperations, [.promiseIsAChange]),
        (.overflowingJournals, [.gapWakesNobody]),
        (.sparseRange, [.rangeOutrunsAMember]),
        (.restoredFeed, [.feedIgnoresBoots]),
        (.backup, [.backupAcceptsMinority, .extractOmitsWholeBatch, .oldBackupIsMerged, .restoreSkipsHolders]),
        (.standby, [.standbyExpires, .brokenPartIsFollowed]),
        (
            .interruptedPoint,
            [.promotionPrecedesFirstCopy, .promotionSplitsPoint, .standbyLeavesEntries, .lateFollowerPasses]
        ),
        (.earlierPlace, [.followerMixesHistories]),
        (.stalledFollower, [.followerHidesTrouble]),
        (.lateMerge, [.lateMergeIsStampedAnew, .reloadOvertakesMerge, .reloadKeepsAbsentKeys]),
        (
            .security,
            [
                .tokenOutlivesRevocation, .minorityConfirmsLedger, .ledgerIsConfirmedBeforeStored,
                .requirementOverlooksSilentMember, .newNodeAllowsPlaintext, .rotationOverlooksSilentMember,
                .formerMemberStopsAsking, .revokedCallerGoesOn,
            ]
        ),
        (
            .load,
            [
                .windowAdmitsEverything, .windowNeverGrows, .congestionOfPeersIsIgnored, .pausesDoNotCount,
                .stalledClientsPassAsSteady, .tokensShareOneTurn,
            ]
        ),
        (
            .groups,
            [
                .headPrecedesItsPages, .pageNamesRepeat, .headIDRepeats, .failedFlushDeletesPages,
                .sweepUsesEarlierHead, .sweepOnlyReadsHead, .sweepIgnoresDrafts, .oldTicketIsAdmitted,
                .lostSessionIsIgnored, .foreignWriteWakesNobody, .waiterGivesUpInOutage, .sessionEndsInOutage,
                .longProgramTimesOut, .pinMissesWriteOfItsBatch, .comparisonSkipsBuffers, .endOfPinIgnoresEarlierPin,
                .endOfPinIgnoresLaterPin, .stoppedArchiveKeepsPins, .fullDiskKeepsPins, .holdsAddUp,
            ]
        ),
        (
            .absence,
            [
                .deadPageLeavesTombstone, .hintOutlivesItsPage, .discardedPageReturns, .livePagePassesAsDiscarded,
                .returnBringsNoSweep,
            ]
        ),
        (.sites, [.sitesShareFirstOwner, .otherSitesGetNoHints, .sitesGetUnequalShares]),
        (
            .localQuorums,
            [
                .localWriteReadsNothing, .strictWriteCountsOtherSites, .strictReadLeavesSite, .claimIgnoresLocalWrites,
                .removalIgnoresLocalWrites, .proposerHidesLocalWrites, .localWriteAsksForReports, .cutCountsAsAbsence,
                .otherSitesTellAbsence,
            ]
        ),
        (
            .siteTroubles,
            [.fullOwnerIsReplaced, .halfOfTheClocksDecide, .newsBeginAnEpoch, .roundSkipsSite, .sitesCatchUpSeparately]
        ),
        (.emptyVolumes, [.replacementGivesUpQuorum, .concurrentRemovalsLoseQuorum]),
        (.returningMember, [.waitIgnoresHints, .waitIgnoresStrays, .waitIgnoresComparison]),
        (.lostPartition, [.lostPartitionsAreForgotten]),
        (.unknownLoss, [.damagedVoterIsSilent]),
        (.largeGroup, [.deadPagesAreNotWeighed]),
        (.lastDisk, [.keptPagesAreDeleted, .topPageCountsAsWhole, .restartForgetsKeptState]),
        (
            .tables,
            [
                .intentPrecedesRecord, .recordEndsBeforeIntents, .writePassesIntent, .checkLeavesNoIntent,
                .abortedAttemptCommits, .unknownPrepareIsRepeated, .attemptIsReused, .unknownCommitAborts,
                .readerIgnoresIntents, .absentRecordMeansOldRow, .itemsAreReadOnce, .absentItemIsUnchanged,
                .entriesFollowTheCommit, .entryRemovalWinsTie, .transactionLeavesEntries, .outdatedWriterPasses,
                .backfillSkipsIntents, .commitIgnoresReceipt, .rejectionLeavesNoReceipt, .editIgnoresReceipt,
                .firstAttemptsShareReceipt, .retryAbsorbsAllFirstAttempts, .fullBudgetForgetsWrite,
                .seriesIgnoresReceipts, .seriesTakesBothTries, .seriesLeavesOneReceipt, .seriesSkipsEntries,
                .draftRefusesUnindexedItem, .lateLoadEntersTable, .abandonedDraftStays, .arrivingTableIsUsed,
                .expiryIgnoresItsRoom, .tableIsDroppedInOneStep, .failedVisitIsTheLast, .upkeepFailsSilently,
                .execIgnoresWatch, .followerRepeatsCommands,
            ]
        ),
        (.lateFence, [.newerWriterLeavesFence]),
        (.triggers, [.triggerSavesBeforeDelivery, .triggerSkipsFailedItem, .triggerOverwritesPosition]),
        (.shardSettings, [.laterTableChoosesShards, .nodeUsesOwnShardCount]),
        (
            .loss,
            [
                .lostHeadIsEmpty, .gapTakesNewerRows, .lossNeedsNoConsent, .lossKeepsIndexes, .damageBlocksDeletion,
                .lossLeavesNoRecord,
            ]
        ),
        (.streams, [.seriesLeavesOneNote]),
        (
            .streamRaces,
            [
                .noteIsOnlyHandedOver, .notePrecedesCommit, .expiryLeavesNoNote, .unchangedItemLeavesNote,
                .emptyOutboxBeginsAgain, .outboxHasNoBound, .appendIgnoresMark, .appendPassesGap, .trimPassesMark,
                .upkeepLeavesNotes, .streamIsEnabledAtOnce, .enablingSkipsIntents, .latestSkipsIntents,
                .latestSkipsOutboxes, .closingSkipsFence, .closingSkipsIntents, .closingSkipsOutboxes,
                .streamTimeGoesBack, .trimmedRecordsAreSkipped,
            ]
        ),
        (.streamLoss, [.lossKeepsStream, .lostRecordsAreSkipped]),
        (.drainedStream, [.recordsKeepDiskFull]),
        (.relievedStream, [.recordsFillDisk, .reliefIgnoresTriggers]),
        (
            .snapshots,
            [
                .snapshotIsNotConfirmed, .groupIsConfirmedEarly, .absentHeadIsConfirmed, .liveRecordSettlesIntent,
                .snapshotIgnoresIntents, .pendingIntentIsSettled, .unchangedShardIsSkipped, .earlierIntentIsForgotten,
            ]
        ),
        (
            .archive,
            [
                .sliceWinsOverChange, .archivedRemovalIsIgnored, .incompleteBaseCounts, .installedDraftRemovesNothing,
                .deposedArchiverPublishes, .leftoversGoBeforeSwap, .archiverIgnoresLaterPoints, .statusPrecedesFiles,
                .failedPointIsTheLast, .archiverFailsSilently, .deletedKeyStaysArchived, .pointLagsBehindFeed,
                .resyncKeepsBase, .lostPinKeepsBase, .changesUseOtherPins, .backupNamesEarlierPoint,
                .retentionForgetsBase, .retentionIgnoresBackups, .pointBeforeWindowIsRetired, .partialPointRetiresWhole,
                .retentionFollowsClockJump, .filesGoBeforeTheirNote,
            ]
        ),
        (.gaps, [.takeoverForgetsConfirmations, .timeInGapIsAccepted]),
        (.promotedArchive, [.pointHasStandbysCopy, .windowPrecedesPromotion, .promotionRetiresHistory]),
        (
            .archiveHealth,
            [.lostFileGoesUnnoticed, .partialPointsPassForWhole, .orderIsAnsweredAtOnce, .partialPointEndsWait]
        ),
        (
            .earlyExpiry,
            [
                .lastingSiblingExpiresEarly, .registerExpiresEarly, .earlyExpiryAsksNobody, .earlyExpiryTakesLaterWrite,
                .earlyExpiryIsStampedAnew, .earlyExpiryStaysLocal,
            ]
        ),
        (.cache, [.latestExpiresFirst, .earlyExpiryOutrunsReaping]),
    ]

    /// Those of the bugs above whose search takes dozens of runs. A wrong entry costs only time.
    static let rare: [PlantedBug] = [
        .restoredNodeGoesOn, .staleRingIsAccepted, .transferSkipsAKey, .lostAreNotLookedFor, .weightUndoesDeparture,
        .commitIgnoresRisks, .forgettingVacatesSeats, .stopsBeforeOthersKnow, .largeDifferenceIsSkipped,
        .listingSkipsToTheLaterEnd, .absentWitnessVouches, .restartedReplicaIsTrusted, .ownClockDecidesWhatShrinks,
        .bulkCopyHasReplacedRecords, .listingTakesCursorLate,
    ]
}
