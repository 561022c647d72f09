import PlantedBugs

extension PlantedBug {
    /// The reader of an archive prefers a row of the base to a change of it.
    package static var sliceWinsOverChange: PlantedBug { PlantedBug() }
    /// The reader of an archive skips the changes that remove a row.
    package static var archivedRemovalIsIgnored: PlantedBug { PlantedBug() }
    /// The reader of an archive uses a base that is still being made.
    package static var incompleteBaseCounts: PlantedBug { PlantedBug() }
    /// An archiver writes the logbook without comparing its version.
    package static var deposedArchiverPublishes: PlantedBug { PlantedBug() }
    /// An archiver whose logbook has gone back uses the numbers of published points again.
    package static var archiverIgnoresLaterPoints: PlantedBug { PlantedBug() }
    /// An archiver deletes unpublished files before it has deposed the one that uploads them.
    package static var leftoversGoBeforeSwap: PlantedBug { PlantedBug() }
    /// The status shows a point or a backup whose files are not in the bucket yet.
    package static var statusPrecedesFiles: PlantedBug { PlantedBug() }
    /// An archiver stops after a failure.
    package static var failedPointIsTheLast: PlantedBug { PlantedBug() }
    /// An archiver does not report what keeps failing.
    package static var archiverFailsSilently: PlantedBug { PlantedBug() }
    /// A point leaves out the plain keys that were deleted.
    package static var deletedKeyStaysArchived: PlantedBug { PlantedBug() }
    /// A point has only the next page of the feed.
    package static var pointLagsBehindFeed: PlantedBug { PlantedBug() }
    /// An archiver that takes over knows only the confirmations up to the last note.
    package static var takeoverForgetsConfirmations: PlantedBug { PlantedBug() }
    /// A restore takes the last point for a time in a gap.
    package static var timeInGapIsAccepted: PlantedBug { PlantedBug() }
    /// The archiver goes on with its points until the election notices that the cluster is a standby.
    package static var pointHasStandbysCopy: PlantedBug { PlantedBug() }
    /// A promoted cluster's archive offers the empty points from before its time as a standby.
    package static var windowPrecedesPromotion: PlantedBug { PlantedBug() }
    /// A promotion retires the earlier points even if they have data.
    package static var promotionRetiresHistory: PlantedBug { PlantedBug() }
    /// The archive keeps its base of the plain keys after a resync of the feed.
    package static var resyncKeepsBase: PlantedBug { PlantedBug() }
    /// The archive keeps the base of a table or a database whose changes it has missed.
    package static var lostPinKeepsBase: PlantedBug { PlantedBug() }
    /// The next changes begin at the pins of a point that could not read them.
    package static var changesUseOtherPins: PlantedBug { PlantedBug() }
    /// A named backup gets the point from before its order.
    package static var backupNamesEarlierPoint: PlantedBug { PlantedBug() }
    /// Retention removes the base of the window's oldest point.
    package static var retentionForgetsBase: PlantedBug { PlantedBug() }
    /// The window begins with the first point that is younger than the retention.
    package static var pointBeforeWindowIsRetired: PlantedBug { PlantedBug() }
    /// The window can begin with a partial point.
    package static var partialPointRetiresWhole: PlantedBug { PlantedBug() }
    /// Retention removes the files of named backups.
    package static var retentionIgnoresBackups: PlantedBug { PlantedBug() }
    /// A jump of the clocks retires points at once.
    package static var retentionFollowsClockJump: PlantedBug { PlantedBug() }
    /// Files are deleted before the note that retires them is in the bucket.
    package static var filesGoBeforeTheirNote: PlantedBug { PlantedBug() }
    /// An archiver checks the place's files only at its start.
    package static var lostFileGoesUnnoticed: PlantedBug { PlantedBug() }
    /// An archiver answers the order of a point with the last one.
    package static var orderIsAnsweredAtOnce: PlantedBug { PlantedBug() }
    /// The wait for the archive ends with a partial point.
    package static var partialPointEndsWait: PlantedBug { PlantedBug() }
    /// A follower applies changes that do not follow the standby's point, but another with its number.
    package static var followerMixesHistories: PlantedBug { PlantedBug() }
    /// A follower applies only the changes of a part, although some were missed.
    package static var brokenPartIsFollowed: PlantedBug { PlantedBug() }
}
