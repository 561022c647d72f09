import PlantedBugs

extension PlantedBug {
    /// The faults and the duration that provoke a bug.
    package struct Circumstances: Sendable {
        /// The classes of faults that are on. All others are off.
        package var faults: [FaultKind]
        package var seconds = 60
        package var isListing = false
        package var isAtomic = false
        package var hasFeeds: Bool = false
        package var hasGroups: Bool = false

        package init(
            faults: [FaultKind], seconds: Int = 60, isListing: Bool = false, isAtomic: Bool = false,
            hasFeeds: Bool = false, hasGroups: Bool = false
        ) {
            self.faults = faults
            self.seconds = seconds
            self.isListing = isListing
            self.isAtomic = isAtomic
            self.hasFeeds = hasFeeds
            self.hasGroups = hasGroups
        }
    }

    /// The circumstances that provoke the bug, so that few seeds are needed; `nil` if the faults that seeds draw are
    /// enough.
    package var circumstances: Circumstances? {
        switch self {
        case .epochsAreNotReserved: Circumstances(faults: [.powerCut, .slowDisk])
        case .restoredNodeGoesOn: Circumstances(faults: [.restoredBackup, .clone])
        case .fallbackSaysAbsent, .anyHashMatches: Circumstances(faults: [.partition, .kill, .pause, .clogging])
        case .readRepairMendsItsCoordinatorOnly: Circumstances(faults: [.kill, .powerCut])
        case .checkpointCoversLaterWrites: Circumstances(faults: [.kill], seconds: 120)
        case .failedReadIsAbsence: Circumstances(faults: [.failedRead, .kill, .partition])
        case .failedDeliveryIsConfirmed: Circumstances(faults: [.failedSync, .diskError, .partition, .kill])
        case .valueIsNotChecked: Circumstances(faults: [.rot, .misdirectedWrite])
        case .lateWritesAreApplied: Circumstances(faults: [.slowDisk, .clogging, .longPause])
        case .staleCoordinatorIsTrusted: Circumstances(faults: [.kill, .powerCut])
        case .staleRingIsAccepted: Circumstances(faults: [.join, .weight, .stalledControl])
        case .formerHoldersAreNotCounted: Circumstances(faults: [.weight, .lateControl, .kill], seconds: 180)
        case .holderLetsGoTooEarly:
            Circumstances(faults: [.weight, .partition, .lateControl, .stalledControl], seconds: 180)
        case .failedReadEndsHandover:
            Circumstances(faults: [.failedRead, .weight, .partition, .lateControl, .stalledControl], seconds: 180)
        case .changedStrayIsDropped: Circumstances(faults: [.partition, .lateControl, .overload], seconds: 240)
        case .strayIsDroppedTooEarly: Circumstances(faults: [.weight, .join, .partition, .kill])
        case .transferSkipsAKey: Circumstances(faults: [.join])
        case .bulkCopyHasReplacedRecords: Circumstances(faults: [.join, .weight], seconds: 120)
        case .offerDigestIsOnlyCounted: Circumstances(faults: [.weight, .join, .partition, .kill])
        case .ownWordUndoesOperators: Circumstances(faults: [.weight, .kill])
        case .lostAreNotLookedFor: Circumstances(faults: [.partition], seconds: 240)
        case .callsGoToStoredAddresses: Circumstances(faults: [.move])
        case .ownClockDecidesExpiry, .ownClockDecidesWhatShrinks: Circumstances(faults: [.clock])
        case .waitingMemberOwns: Circumstances(faults: [.join, .admit])
        case .weightUndoesDeparture: Circumstances(faults: [.weight, .leave, .partition], seconds: 240)
        case .cancellationRevivesMember, .stopsBeforeOthersKnow: Circumstances(faults: [.leave])
        case .hintsWaitForRemovedMember: Circumstances(faults: [.removeDead, .partition])
        case .stalePlanIsApplied: Circumstances(faults: [.twoOperators, .weight])
        case .commitIgnoresRisks, .seatIsTakenByTwo, .concurrentLeavesAllApply: Circumstances(faults: [.twoOperators])
        case .earlierWriteConfirmsCommit: Circumstances(faults: [.twoOperators, .slowDisk])
        case .replacementGetsOwnSeat: Circumstances(faults: [.replace])
        case .concurrentRemovalsLoseLastCopy: Circumstances(faults: [.twoRemovals])
        case .minorityEvicts, .absencesAddUp, .evictionLeavesOneCopy:
            Circumstances(faults: [.evict, .partition, .kill], seconds: 120)
        case .forgottenMemberReturns, .forgettingVacatesSeats: Circumstances(faults: [.turnover, .replace, .leave])
        case .absentMemberIsNotPolled: Circumstances(faults: [.partition, .disconnection, .clogging, .overload])
        case .badSectorsStay: Circumstances(faults: [.unreadable])
        case .quarantineIsSkipped: Circumstances(faults: [.restoredBackup, .clone, .lateControl, .overload])
        case .absentWitnessVouches: Circumstances(faults: [.restoredBackup, .massRestart, .partition], seconds: 120)
        case .pageOutrunsAMember, .listingSkipsTombstones: Circumstances(faults: [.partition, .kill], isListing: true)
        case .feedHoldsNothing, .feedSkipsUnreadKeys, .feedReadsOneReplica, .listingTakesCursorLate:
            Circumstances(faults: [.partition, .kill, .disconnection], hasFeeds: true)
        case .voteReplacesAtOnce, .ballotIgnoresGeneration, .refusalIsNotVoted, .retryRunsAgain, .lostVoteKeepsEpoch,
            .atomicWriteIsStampedAnew, .leaderIgnoresPlainWrites, .leadOutlivesPromise, .unsettledReadIsAnswered,
            .fallbackOverlooksVote,
            .staleRunIsCast:
            Circumstances(faults: [.partition, .clogging, .disconnection], isAtomic: true)
        case .atomicQuorumIgnoresHolders:
            Circumstances(faults: [.weight, .join, .partition, .clogging], isAtomic: true)
        case .expiryIsNotVoted: Circumstances(faults: [.clock, .clogging, .slowDisk], isAtomic: true)
        case .restartedReplicaIsTrusted:
            Circumstances(faults: [.restoredBackup, .partition, .clogging, .halfOpen], seconds: 120, isAtomic: true)
        case .flushDropsOtherChanges, .sweepIgnoresPins, .missingPageIsEmpty, .readIsNotConfirmed,
            .renewalDropsReceipts:
            Circumstances(faults: [.partition, .kill, .disconnection], isAtomic: true, hasGroups: true)
        default: nil
        }
    }

    /// The script that provokes the bug, if random runs would take too long.
    package var script: Script? {
        switch self {
        case .uncleanStopKeepsEpochs: .lostWrite
        case .cleanStopTrustsAll: .lostWriteAndCleanStop
        case .failedCommitKeepsEpochs: .failedCommit
        case .failedSyncIsRetried: .failedSync
        case .missedWriteLeavesNoHint: .missedWrite
        case .newerHintIsDropped: .renewedHint
        case .cursorIsAheadOfDisk, .partitionIsClaimedTooEarly, .olderVersionCountsAsKnown: .failedPull
        case .readRepairMendsOne: .staleOwners
        case .stoppingNodeCoordinates: .orderlyStop
        case .farewellComesTooEarly: .hurriedStop
        case .ownersNeedNotHaveTheTombstone: .missedDelete
        case .straysDoNotDelayReaping: .stray
        case .roundOutlastsNoMessage, .oldCopyIsMerged: .lateWrite
        case .rewrittenKeyIsReaped: .lateDrop
        case .outdatedStoreIsTrusted, .suspendedStoreIsRead: .restoredValue
        case .roundIgnoresMembership, .cloneFollowsGenerations: .clonedValue
        case .promiseStaysBehind: .movedPromise
        case .viewOmitsBoots: .restoredPromise
        case .reapingConfirmsOnce: .lateVote
        case .hidingVoteIsReaped: .hiddenValue
        case .youngTombstoneIsReaped: .hastyRound
        case .reportOmitsReplacedWrites: .overtakenWrite
        case .doubtedCopyMatches: .forgottenVote
        case .shrunkenCopyIsCompared: .shrunkenValue
        case .oneReplicaConfirmsHead, .anyCopyConfirmsHead: .missedSwap
        case .restartForgetsReaping, .feedIgnoresReaping: .longPause
        case .startVouchesForOwnClock, .disputedTimeIsTrusted: .disputedTime
        case .nonVoterIsReady, .quorumCountsNonVoters: .rollingRestart
        case .onlyFinishedCommitsCount, .diskIsJudgedAlone, .sickMemberCoordinates, .brokenLinkIsIgnored,
            .sickNoteIsNotPassedOn:
            .sickMember
        case .promiseUsesRoomForDeletes: .fullDisks
        case .replicaGuessesIntent: .fullReplicas
        case .fullStoreRefusesWorkers: .drainedDisks
        case .producersUseReserve, .fullMemoryRefusesPages: .drainedMemory
        case .expiryUndoesLaterWrite: .fallingBack
        case .promiseIsAChange: .idleOperations
        case .gapWakesNobody: .overflowingJournals
        case .rangeOutrunsAMember: .sparseRange
        case .feedIgnoresBoots: .restoredFeed
        case .backupAcceptsMinority, .extractOmitsWholeBatch, .oldBackupIsMerged, .restoreSkipsHolders: .backup
        case .standbyExpires, .brokenPartIsFollowed: .standby
        case .promotionPrecedesFirstCopy, .promotionSplitsPoint, .standbyLeavesEntries, .lateFollowerPasses:
            .interruptedPoint
        case .lateMergeIsStampedAnew, .reloadOvertakesMerge, .reloadKeepsAbsentKeys: .lateMerge
        case .tokenOutlivesRevocation, .minorityConfirmsLedger, .ledgerIsConfirmedBeforeStored,
            .requirementOverlooksSilentMember, .newNodeAllowsPlaintext, .rotationOverlooksSilentMember,
            .formerMemberStopsAsking, .revokedCallerGoesOn:
            .security
        case .windowAdmitsEverything, .windowNeverGrows, .congestionOfPeersIsIgnored, .pausesDoNotCount,
            .stalledClientsPassAsSteady, .tokensShareOneTurn:
            .load
        case .headPrecedesItsPages, .pageNamesRepeat, .headIDRepeats, .failedFlushDeletesPages, .sweepUsesEarlierHead,
            .sweepOnlyReadsHead, .sweepIgnoresDrafts, .oldTicketIsAdmitted, .lostSessionIsIgnored,
            .foreignWriteWakesNobody, .waiterGivesUpInOutage, .sessionEndsInOutage, .longProgramTimesOut:
            .groups
        case .pinMissesWriteOfItsBatch, .comparisonSkipsBuffers, .endOfPinIgnoresEarlierPin, .endOfPinIgnoresLaterPin,
            .stoppedArchiveKeepsPins, .fullDiskKeepsPins, .holdsAddUp:
            .groups
        case .deadPageLeavesTombstone, .hintOutlivesItsPage, .discardedPageReturns, .livePagePassesAsDiscarded,
            .returnBringsNoSweep:
            .absence
        case .keptPagesAreDeleted, .topPageCountsAsWhole, .restartForgetsKeptState: .lastDisk
        case .intentPrecedesRecord, .recordEndsBeforeIntents, .writePassesIntent, .checkLeavesNoIntent,
            .abortedAttemptCommits, .unknownPrepareIsRepeated, .attemptIsReused, .unknownCommitAborts,
            .readerIgnoresIntents, .absentRecordMeansOldRow, .itemsAreReadOnce, .absentItemIsUnchanged,
            .entriesFollowTheCommit, .entryRemovalWinsTie, .transactionLeavesEntries, .outdatedWriterPasses,
            .backfillSkipsIntents, .commitIgnoresReceipt, .rejectionLeavesNoReceipt,
            .editIgnoresReceipt, .firstAttemptsShareReceipt, .retryAbsorbsAllFirstAttempts, .fullBudgetForgetsWrite,
            .seriesIgnoresReceipts, .seriesTakesBothTries, .seriesLeavesOneReceipt, .seriesSkipsEntries,
            .draftRefusesUnindexedItem, .lateLoadEntersTable, .abandonedDraftStays, .arrivingTableIsUsed,
            .expiryIgnoresItsRoom, .tableIsDroppedInOneStep, .failedVisitIsTheLast, .upkeepFailsSilently,
            .execIgnoresWatch, .followerRepeatsCommands:
            .tables
        case .newerWriterLeavesFence: .lateFence
        case .triggerSavesBeforeDelivery, .triggerSkipsFailedItem, .triggerOverwritesPosition: .triggers
        case .laterTableChoosesShards, .nodeUsesOwnShardCount: .shardSettings
        case .lostHeadIsEmpty, .gapTakesNewerRows, .lossNeedsNoConsent, .lossKeepsIndexes, .damageBlocksDeletion: .loss
        case .seriesLeavesOneNote: .streams
        case .noteIsOnlyHandedOver, .notePrecedesCommit, .expiryLeavesNoNote, .unchangedItemLeavesNote,
            .emptyOutboxBeginsAgain, .outboxHasNoBound, .appendIgnoresMark, .appendPassesGap, .trimPassesMark,
            .upkeepLeavesNotes, .streamIsEnabledAtOnce, .enablingSkipsIntents, .latestSkipsIntents,
            .latestSkipsOutboxes, .closingSkipsFence, .closingSkipsIntents, .closingSkipsOutboxes, .streamTimeGoesBack,
            .trimmedRecordsAreSkipped:
            .streamRaces
        case .lossKeepsStream, .lostRecordsAreSkipped: .streamLoss
        case .recordsKeepDiskFull: .drainedStream
        case .snapshotIsNotConfirmed, .groupIsConfirmedEarly, .absentHeadIsConfirmed, .liveRecordSettlesIntent,
            .snapshotIgnoresIntents, .pendingIntentIsSettled, .unchangedShardIsSkipped, .earlierIntentIsForgotten:
            .snapshots
        case .sliceWinsOverChange, .archivedRemovalIsIgnored, .incompleteBaseCounts, .installedDraftRemovesNothing,
            .deposedArchiverPublishes, .leftoversGoBeforeSwap, .archiverIgnoresLaterPoints, .statusPrecedesFiles,
            .failedPointIsTheLast, .archiverFailsSilently, .deletedKeyStaysArchived, .pointLagsBehindFeed,
            .resyncKeepsBase, .lostPinKeepsBase, .changesUseOtherPins, .backupNamesEarlierPoint, .retentionForgetsBase,
            .retentionIgnoresBackups, .pointBeforeWindowIsRetired, .partialPointRetiresWhole,
            .retentionFollowsClockJump, .filesGoBeforeTheirNote:
            .archive
        case .takeoverForgetsConfirmations, .timeInGapIsAccepted: .gaps
        case .lastingSiblingExpiresEarly, .registerExpiresEarly, .earlyExpiryAsksNobody, .earlyExpiryTakesLaterWrite,
            .earlyExpiryIsStampedAnew, .earlyExpiryStaysLocal:
            .earlyExpiry
        case .latestExpiresFirst, .earlyExpiryOutrunsReaping: .cache
        default: nil
        }
    }

    /// Whether the search for the bug takes dozens of runs. A wrong answer costs only time.
    package var isRare: Bool {
        switch self {
        case .restoredNodeGoesOn, .staleRingIsAccepted, .transferSkipsAKey, .lostAreNotLookedFor,
            .weightUndoesDeparture, .commitIgnoresRisks, .forgettingVacatesSeats, .stopsBeforeOthersKnow,
            .largeDifferenceIsSkipped, .listingSkipsToTheLaterEnd, .absentWitnessVouches, .restartedReplicaIsTrusted,
            .ownClockDecidesWhatShrinks, .bulkCopyHasReplacedRecords, .listingTakesCursorLate:
            true
        default: false
        }
    }

    /// Returns the options of a run, in these circumstances or with the faults that the seed draws.
    package static func options(seed: UInt64, _ circumstances: Circumstances?) -> RunOptions {
        var options = RunOptions(seed: seed)
        guard let circumstances else { return options }
        options.seconds = circumstances.seconds
        options.isListing = circumstances.isListing
        options.isAtomic = circumstances.isAtomic
        options.hasFeeds = circumstances.hasFeeds
        options.hasGroups = circumstances.hasGroups
        options.faults = circumstances.faults
        options.areFaultsFixed = true
        return options
    }
}
