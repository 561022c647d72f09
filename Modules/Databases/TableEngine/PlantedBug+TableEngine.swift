import PlantedBugs

extension PlantedBug {
    /// A transaction prepares its other shards before its record exists.
    package static var intentPrecedesRecord: PlantedBug { PlantedBug() }
    /// The record of a committed transaction is removed although a shard has not resolved its intents.
    package static var recordEndsBeforeIntents: PlantedBug { PlantedBug() }
    /// A write of one item ignores an intent.
    package static var writePassesIntent: PlantedBug { PlantedBug() }
    /// An item that a transaction only checks gets no intent.
    package static var checkLeavesNoIntent: PlantedBug { PlantedBug() }
    /// A transaction commits although somebody has aborted it.
    package static var abortedAttemptCommits: PlantedBug { PlantedBug() }
    /// A prepare with an unknown outcome is sent again.
    package static var unknownPrepareIsRepeated: PlantedBug { PlantedBug() }
    /// A transaction begins again under the ID of its aborted attempt.
    package static var attemptIsReused: PlantedBug { PlantedBug() }
    /// The intents are discarded after a commit with an unknown outcome.
    package static var unknownCommitAborts: PlantedBug { PlantedBug() }
    /// A reader takes the old row without asking the record.
    package static var readerIgnoresIntents: PlantedBug { PlantedBug() }
    /// A reader takes the old row if the record is gone.
    package static var absentRecordMeansOldRow: PlantedBug { PlantedBug() }
    /// A read of several items is not confirmed by a second one.
    package static var itemsAreReadOnce: PlantedBug { PlantedBug() }
    /// An item that is absent in both reads counts as unchanged.
    package static var absentItemIsUnchanged: PlantedBug { PlantedBug() }
    /// The entries of an index are written after the commit, in any order.
    package static var entriesFollowTheCommit: PlantedBug { PlantedBug() }
    /// An entry that keeps its key is both removed and written, and the removal wins.
    package static var entryRemovalWinsTie: PlantedBug { PlantedBug() }
    /// A delete in a transaction leaves the entries of its item.
    package static var transactionLeavesEntries: PlantedBug { PlantedBug() }
    /// A shard accepts a write that does not know of a new index.
    package static var outdatedWriterPasses: PlantedBug { PlantedBug() }
    /// A shard accepts an older schema after a write with a newer one.
    package static var newerWriterLeavesFence: PlantedBug { PlantedBug() }
    /// Each new table or draft gets the number of shards that its node is set to.
    package static var laterTableChoosesShards: PlantedBug { PlantedBug() }
    /// A node looks for items by its own setting for the number of shards.
    package static var nodeUsesOwnShardCount: PlantedBug { PlantedBug() }
    /// A new index passes over an item that has an intent.
    package static var backfillSkipsIntents: PlantedBug { PlantedBug() }
    /// A transaction commits although a repetition of it has.
    package static var commitIgnoresReceipt: PlantedBug { PlantedBug() }
    /// The delayed first try of a write is applied after its retry was rejected.
    package static var rejectionLeavesNoReceipt: PlantedBug { PlantedBug() }
    /// The repetition of a change of a table is applied again.
    package static var editIgnoresReceipt: PlantedBug { PlantedBug() }
    /// A second first attempt with the same invocation ID is acknowledged, and not applied.
    package static var firstAttemptsShareReceipt: PlantedBug { PlantedBug() }
    /// The receipt of a retry absorbs more than one first attempt.
    package static var retryAbsorbsAllFirstAttempts: PlantedBug { PlantedBug() }
    /// A write leaves no receipt if the budget of receipts is used up.
    package static var fullBudgetForgetsWrite: PlantedBug { PlantedBug() }
    /// A series applies a write that has a receipt.
    package static var seriesIgnoresReceipts: PlantedBug { PlantedBug() }
    /// A series applies both a write and its retry.
    package static var seriesTakesBothTries: PlantedBug { PlantedBug() }
    /// Only the first named write of a series leaves a receipt.
    package static var seriesLeavesOneReceipt: PlantedBug { PlantedBug() }
    /// A series changes the entries of indexes only as its last write does.
    package static var seriesSkipsEntries: PlantedBug { PlantedBug() }
    /// A restore refuses an item that does not fit an index which was added after it.
    package static var draftRefusesUnindexedItem: PlantedBug { PlantedBug() }
    /// A delayed load of a draft is applied after the draft has become a table.
    package static var lateLoadEntersTable: PlantedBug { PlantedBug() }
    /// The rows of a draft whose writer has died are never removed.
    package static var abandonedDraftStays: PlantedBug { PlantedBug() }
    /// A restored table is used while some shards still serve the table that it replaces.
    package static var arrivingTableIsUsed: PlantedBug { PlantedBug() }
    /// The deletion of a table gives up pages that other tables need.
    package static var lossNeedsNoConsent: PlantedBug { PlantedBug() }
    /// A table keeps its indexes when some of its rows are given up.
    package static var lossKeepsIndexes: PlantedBug { PlantedBug() }
    /// A deleted table stays until each of its rows is removed.
    package static var damageBlocksDeletion: PlantedBug { PlantedBug() }
    /// A snapshot has the old row in place of a committed intent.
    package static var snapshotIgnoresIntents: PlantedBug { PlantedBug() }
    /// A snapshot applies an intent whose record is pending.
    package static var pendingIntentIsSettled: PlantedBug { PlantedBug() }
    /// They leave out the items that had an intent only in the earlier snapshot.
    package static var earlierIntentIsForgotten: PlantedBug { PlantedBug() }
    /// A standby changes an item before its entries, so that a repetition does not find the old ones.
    package static var standbyLeavesEntries: PlantedBug { PlantedBug() }
    /// A step returns its notes to the mover without storing them.
    package static var noteIsOnlyHandedOver: PlantedBug { PlantedBug() }
    /// A transaction adds its notes to the outbox when it prepares.
    package static var notePrecedesCommit: PlantedBug { PlantedBug() }
    /// Only the last write of a series leaves a note.
    package static var seriesLeavesOneNote: PlantedBug { PlantedBug() }
    /// An item expires without a note.
    package static var expiryLeavesNoNote: PlantedBug { PlantedBug() }
    /// A write that changes nothing leaves a note.
    package static var unchangedItemLeavesNote: PlantedBug { PlantedBug() }
    /// The offsets of an outbox begin at 0 again once it is empty.
    package static var emptyOutboxBeginsAgain: PlantedBug { PlantedBug() }
    /// Writes go on however many notes wait.
    package static var outboxHasNoBound: PlantedBug { PlantedBug() }
    /// A log takes a note that it has already.
    package static var appendIgnoresMark: PlantedBug { PlantedBug() }
    /// A log takes a note before the earlier ones of its shard.
    package static var appendPassesGap: PlantedBug { PlantedBug() }
    /// A trim also removes the notes that the log does not have.
    package static var trimPassesMark: PlantedBug { PlantedBug() }
    /// Only writes make notes move.
    package static var upkeepLeavesNotes: PlantedBug { PlantedBug() }
    /// A stream is enabled before its fence has reached the shards.
    package static var streamIsEnabledAtOnce: PlantedBug { PlantedBug() }
    /// A stream is enabled while earlier transactions can still commit.
    package static var enablingSkipsIntents: PlantedBug { PlantedBug() }
    /// An iterator at the end does not wait for committed intents.
    package static var latestSkipsIntents: PlantedBug { PlantedBug() }
    /// An iterator at the end does not wait for the outboxes.
    package static var latestSkipsOutboxes: PlantedBug { PlantedBug() }
    /// A stream is closed while shards still accept its writers.
    package static var closingSkipsFence: PlantedBug { PlantedBug() }
    /// A stream is closed while intents have notes for it.
    package static var closingSkipsIntents: PlantedBug { PlantedBug() }
    /// A stream is closed while outboxes have notes for it.
    package static var closingSkipsOutboxes: PlantedBug { PlantedBug() }
    /// A record gets the runner's time, even if the previous one has a later time.
    package static var streamTimeGoesBack: PlantedBug { PlantedBug() }
    /// A reader whose next record is gone gets the later ones without an error.
    package static var trimmedRecordsAreSkipped: PlantedBug { PlantedBug() }
    /// A log grows while the disks are full.
    package static var recordsKeepDiskFull: PlantedBug { PlantedBug() }
    /// Records stay for their whole day, although writes are refused.
    package static var recordsFillDisk: PlantedBug { PlantedBug() }
    /// A disk that runs low costs records that a trigger has not had.
    package static var reliefIgnoresTriggers: PlantedBug { PlantedBug() }
    /// A table keeps its stream after a shard has lost rows, or has gone back.
    package static var lossKeepsStream: PlantedBug { PlantedBug() }
    /// Readers pass the records of a lost page without an error.
    package static var lostRecordsAreSkipped: PlantedBug { PlantedBug() }
}
