import PlantedBugs

extension PlantedBug {
    /// A snapshot counts although a group has changed between its pin and its confirmation.
    package static var snapshotIsNotConfirmed: PlantedBug { PlantedBug() }
    /// A snapshot confirms a group before all others are pinned.
    package static var groupIsConfirmedEarly: PlantedBug { PlantedBug() }
    /// A group that is empty at its pin and at its confirmation counts as unchanged.
    package static var absentHeadIsConfirmed: PlantedBug { PlantedBug() }
    /// An intent in a snapshot is settled by the live record.
    package static var liveRecordSettlesIntent: PlantedBug { PlantedBug() }
    /// The changes between snapshots leave out a shard with the same pin, although it has intents.
    package static var unchangedShardIsSkipped: PlantedBug { PlantedBug() }
}
