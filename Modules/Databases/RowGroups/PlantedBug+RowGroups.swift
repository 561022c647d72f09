import PlantedBugs

extension PlantedBug {
    /// A full store refuses a step that takes a job, if it adds a few bytes.
    package static var fullStoreRefusesWorkers: PlantedBug { PlantedBug() }
    /// A full store admits all writes that could be those of a worker.
    package static var producersUseReserve: PlantedBug { PlantedBug() }
    /// A head is swapped before a majority has its new pages.
    package static var headPrecedesItsPages: PlantedBug { PlantedBug() }
    /// Two flushes for one version give their pages the same names.
    package static var pageNamesRepeat: PlantedBug { PlantedBug() }
    /// A head that is made again has the ID of the deleted one.
    package static var headIDRepeats: PlantedBug { PlantedBug() }
    /// A page that passes changes to one child forgets those for the others.
    package static var flushDropsOtherChanges: PlantedBug { PlantedBug() }
    /// A runner deletes its new pages although its swap may have been applied.
    package static var failedFlushDeletesPages: PlantedBug { PlantedBug() }
    /// A sweep judges its list by a head from before the listing.
    package static var sweepUsesEarlierHead: PlantedBug { PlantedBug() }
    /// A sweep deletes the pages of a flush that can still be installed.
    package static var sweepOnlyReadsHead: PlantedBug { PlantedBug() }
    /// Replaced pages are deleted although a pin has them.
    package static var sweepIgnoresPins: PlantedBug { PlantedBug() }
    /// A sweep deletes what a restore has written so far.
    package static var sweepIgnoresDrafts: PlantedBug { PlantedBug() }
    /// A snapshot pin stays current after a write that follows it in the same batch.
    package static var pinMissesWriteOfItsBatch: PlantedBug { PlantedBug() }
    /// A comparison of two trees skips the changes that are buffered above a shared subtree.
    package static var comparisonSkipsBuffers: PlantedBug { PlantedBug() }
    /// The changes since a pin lack the rows that an installed draft has removed.
    package static var installedDraftRemovesNothing: PlantedBug { PlantedBug() }
    /// The end of a pin frees pages that an earlier pin has.
    package static var endOfPinIgnoresEarlierPin: PlantedBug { PlantedBug() }
    /// The end of a pin frees pages that a later pin has.
    package static var endOfPinIgnoresLaterPin: PlantedBug { PlantedBug() }
    /// A runner forgets an idle group before its archive pins have run out (tikv/tikv#17316).
    package static var stoppedArchiveKeepsPins: PlantedBug { PlantedBug() }
    /// Archive pins keep their garbage although the owners have no room.
    package static var fullDiskKeepsPins: PlantedBug { PlantedBug() }
    /// Each further snapshot prolongs the hold on writes.
    package static var holdsAddUp: PlantedBug { PlantedBug() }
    /// A member that is behind deletes the pages of its last whole state like any others.
    package static var keptPagesAreDeleted: PlantedBug { PlantedBug() }
    /// A member takes a head for whole if it has its top page.
    package static var topPageCountsAsWhole: PlantedBug { PlantedBug() }
    /// A member that starts takes its heads for whole.
    package static var restartForgetsKeptState: PlantedBug { PlantedBug() }
    /// A page that a node lacks counts as one without rows.
    package static var missingPageIsEmpty: PlantedBug { PlantedBug() }
    /// A runner answers reads from the head that it knows.
    package static var readIsNotConfirmed: PlantedBug { PlantedBug() }
    /// A runner that has stalled applies a request that its sender has repeated elsewhere.
    package static var oldTicketIsAdmitted: PlantedBug { PlantedBug() }
    /// A new ticket drops the receipts of unanswered requests.
    package static var renewalDropsReceipts: PlantedBug { PlantedBug() }
    /// A request is repeated although its receipt may have gone with its session.
    package static var lostSessionIsIgnored: PlantedBug { PlantedBug() }
    /// A waiter is not woken by the write of another runner.
    package static var foreignWriteWakesNobody: PlantedBug { PlantedBug() }
    /// A waiter fails if its group has no majority for as long as its timeout.
    package static var waiterGivesUpInOutage: PlantedBug { PlantedBug() }
    /// The session of a sender that is cut off ends, so that it cannot tell whether its waiters have taken a row.
    package static var sessionEndsInOutage: PlantedBug { PlantedBug() }
    /// A runner does not tell its senders that a long program is running.
    package static var longProgramTimesOut: PlantedBug { PlantedBug() }
    /// Expiry takes 256 keys whatever they weigh, so large ones that expire together stop it for good.
    package static var expiryIgnoresItsRoom: PlantedBug { PlantedBug() }
    /// A table and its indexes are removed in one step, which large items make too large for good.
    package static var tableIsDroppedInOneStep: PlantedBug { PlantedBug() }
    /// The upkeep never visits a group again after a visit has failed.
    package static var failedVisitIsTheLast: PlantedBug { PlantedBug() }
    /// The upkeep does not report work that keeps failing.
    package static var upkeepFailsSilently: PlantedBug { PlantedBug() }
    /// The dead pages of a replica that returns stay until the hourly sweep.
    package static var returnBringsNoSweep: PlantedBug { PlantedBug() }
    /// The dead pages of a large group stay until the daily sweep, however many they are.
    package static var deadPagesAreNotWeighed: PlantedBug { PlantedBug() }
    /// A store that has given up damaged pages takes their group for whole, so a restart ends the alarm.
    package static var lossLeavesNoRecord: PlantedBug { PlantedBug() }
    /// A runner takes a group whose head is lost for an empty one.
    package static var lostHeadIsEmpty: PlantedBug { PlantedBug() }
    /// A lost page is given up together with the newer rows that the pages above it have.
    package static var gapTakesNewerRows: PlantedBug { PlantedBug() }
    /// A group of a standby takes a write for an earlier pass than its mark.
    package static var lateFollowerPasses: PlantedBug { PlantedBug() }
    /// Items and the keys of databases expire in a standby.
    package static var standbyExpires: PlantedBug { PlantedBug() }
    /// A read at an owner shares a read of the head that has begun before it has arrived.
    package static var readJoinsEarlierRound: PlantedBug { PlantedBug() }
    /// An owner answers reads from the first head that it has decoded.
    package static var ownerKeepsItsHead: PlantedBug { PlantedBug() }
    /// A quick batch takes the pages that are not in memory for lost ones.
    package static var uncachedPageIsLost: PlantedBug { PlantedBug() }
}
