import PlantedBugs

extension PlantedBug {
    /// Dots that were sent to peers and then lost in a power failure are issued again (riak_kv#1865).
    package static var uncleanStopKeepsEpochs: PlantedBug { PlantedBug() }
    /// After a clean stop, records that are older than an earlier unclean stop are trusted again.
    package static var cleanStopTrustsAll: PlantedBug { PlantedBug() }
    /// Dots that were sent to peers before their commit failed are issued again.
    package static var failedCommitKeepsEpochs: PlantedBug { PlantedBug() }
    /// Epochs are used before their reservation is durable, so that the next start uses them again.
    package static var epochsAreNotReserved: PlantedBug { PlantedBug() }
    /// A replica overwrites its copy with another's unread, although that has not seen all of it.
    package static var copyIsOverwrittenUnread: PlantedBug { PlantedBug() }
    /// An event loop prepares a write as that of a new key, because the old copy is not in the page cache.
    package static var uncachedCopyIsAbsent: PlantedBug { PlantedBug() }
    /// A delete removes the key's record at once, without proof that no node has an older copy (riak_kv#1777,
    /// scylladb#3560).
    package static var deleteForgetsTheKey: PlantedBug { PlantedBug() }
    /// A replica says that it has the reader's copy, although it has another one.
    package static var anyHashMatches: PlantedBug { PlantedBug() }
    /// A commit does not wait for the disk.
    package static var commitDoesNotSync: PlantedBug { PlantedBug() }
    /// A failed sync is retried once, and its success is believed (PostgreSQL's fsync bug, 2018).
    package static var failedSyncIsRetried: PlantedBug { PlantedBug() }
    /// A checkpoint claims to include what was written between its steps, so that a start does not read that.
    package static var checkpointCoversLaterWrites: PlantedBug { PlantedBug() }
    /// Compaction deletes a segment without copying the drops that are not in the index.
    package static var unindexedDropIsNotCopied: PlantedBug { PlantedBug() }
    /// A checkpoint leaves out the drops that are not in the index.
    package static var checkpointForgetsDrops: PlantedBug { PlantedBug() }
    /// A start forgets a drop behind a newer record, which does not know the segments that the drop waits for.
    package static var replacedDropIsForgotten: PlantedBug { PlantedBug() }
    /// Data from the disk is served without verifying its checksum.
    package static var valueIsNotChecked: PlantedBug { PlantedBug() }
    /// A hint that is added while an earlier one for the same key is being delivered is dropped together with it (this
    /// project's predecessor in Go).
    package static var newerHintIsDropped: PlantedBug { PlantedBug() }
    /// A stray is dropped although it has changed since the owners confirmed it.
    package static var changedStrayIsDropped: PlantedBug { PlantedBug() }
    /// A bulk copy includes records of the log that were replaced or dropped.
    package static var bulkCopyHasReplacedRecords: PlantedBug { PlantedBug() }
    /// A partition's digest is not updated when a record leaves the index.
    package static var digestKeepsReplacedRecords: PlantedBug { PlantedBug() }
    /// A store merges a copy whatever generation it was read under.
    package static var oldCopyIsMerged: PlantedBug { PlantedBug() }
    /// A key is reaped although it was written again during the round (weaviate#12028).
    package static var rewrittenKeyIsReaped: PlantedBug { PlantedBug() }
    /// A value is reaped because it has a time to live, before that is over.
    package static var unexpiredValueIsReaped: PlantedBug { PlantedBug() }
    /// A store forgets its generation when its node restarts.
    package static var generationIsNotLoaded: PlantedBug { PlantedBug() }
    /// A store serves reads during its revalidation (weaviate#6068).
    package static var suspendedStoreIsRead: PlantedBug { PlantedBug() }
    /// A revalidation gives up a value without putting it into the quarantine.
    package static var quarantineIsSkipped: PlantedBug { PlantedBug() }
    /// Compaction leaves a segment with bad sectors alone, so that their records are never restored.
    package static var badSectorsStay: PlantedBug { PlantedBug() }
    /// A backup omits a batch that has a page, together with the plain keys in it.
    package static var extractOmitsWholeBatch: PlantedBug { PlantedBug() }
    /// A transfer or a repair brings the vote of a key, but not its promise.
    package static var promiseStaysBehind: PlantedBug { PlantedBug() }
    /// A node issues the dots of its lost vote again.
    package static var lostVoteKeepsEpoch: PlantedBug { PlantedBug() }
    /// A write of a key with a register gets a new actor whenever its first read brings news.
    package static var newsBeginAnEpoch: PlantedBug { PlantedBug() }
    /// A record is reaped although its vote hides a value.
    package static var hidingVoteIsReaped: PlantedBug { PlantedBug() }
    /// The promises of refused writes fill the part of a disk that is kept for deletes.
    package static var promiseUsesRoomForDeletes: PlantedBug { PlantedBug() }
    /// A node that is short of memory refuses the pages that a removal rewrites, like other new keys.
    package static var fullMemoryRefusesPages: PlantedBug { PlantedBug() }
    /// A store forgets at a start what it has reaped, and what it keeps for feeds.
    package static var restartForgetsReaping: PlantedBug { PlantedBug() }
    /// An atomic operation that writes nothing is a change in the feed.
    package static var promiseIsAChange: PlantedBug { PlantedBug() }
    /// The hints for a page stay when it is discarded.
    package static var hintOutlivesItsPage: PlantedBug { PlantedBug() }
    /// A store accepts a page from repair that it has just discarded.
    package static var discardedPageReturns: PlantedBug { PlantedBug() }
    /// A store remembers too few bits of what it has discarded.
    package static var livePagePassesAsDiscarded: PlantedBug { PlantedBug() }
    /// A write of a key that was just reaped does not read first, and is reported by owners that have the tombstone.
    package static var reapedKeyIsWrittenUnread: PlantedBug { PlantedBug() }
}
