import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import Storage

extension MetricCatalogue {
    static let repair: [Metric] = [
        .gauge(
            "toystore_divergent_keys", "Keys of this node that still differed at another owner after a comparison."
        ) { $0.statistics.repair?.divergentKeys.values.reduce(0, &+) },
        .gauge(
            "toystore_comparison_age_seconds",
            "The time within which this node has compared with all other owners. Absent if it has not, or cannot now."
        ) { ($0.statistics.repair?.ageMilliseconds).map { Duration.milliseconds($0) } },
        .counter("toystore_repaired_keys_total", "Keys that this node's comparisons have repaired, at either side.") {
            $0.statistics.repair?.repairedKeys
        },
        .counter(
            "toystore_failed_comparisons_total", "Times that three comparisons in a row have failed with a member.",
            of: .comparisonsFailing),
        .gauge("toystore_repair_paused", "1 if an operator has paused the repairs.") { $0.statistics.repair?.isPaused },
        .counter("toystore_scrub_passes_total", "Times that the scrub has read all objects.") {
            $0.statistics.repair?.scrubPasses
        },
        .gauge("toystore_scrub_progress_ratio", "How much of its current pass the scrub has done.") {
            $0.statistics.repair.map { Double($0.scrubPercent) / 100 }
        },
    ]

    static let reaping: [Metric] = [
        .gauge("toystore_tombstones", "Deleted keys in this node's store.") { $0.statistics.tombstones },
        .counter("toystore_expired_early_total", "Keys that this node has deleted before their expiry, to make room.") {
            $0.statistics.expiredEarly
        },
        .counter("toystore_reaped_keys_total", "Keys that this node's rounds have removed from all owners.") {
            $0.statistics.reaping?.reapedKeys
        },
        .counter(
            "toystore_unproven_reaps_total",
            "Keys that this store has reaped although they had a value, or were too recent for a proof. It should be 0."
        ) { $0.runtime.unprovenReaps },
        .gauge(
            "toystore_reaping_blocked",
            "1 for a member because of which the last round has left tombstones; at most \(NodeReadings.memberLimit).",
            labels: NodeReadings.NamedMember.labelNames
        ) { node in node.reapBlockers.map { Series($0.labels, true) } },
        .gauge("toystore_reaping_paused", "1 if an operator has paused the reaping.") {
            $0.statistics.reaping?.isPaused
        },
        .gauge("toystore_revalidating", "1 while the store serves nothing, until others have confirmed its copies.") {
            $0.statistics.reaping?.isRevalidating
        },
        .counter("toystore_revalidations_total", "Revalidations that have begun.", of: .revalidation),
        .counter(
            "toystore_unchecked_partitions_total",
            "Partitions that a revalidation kept although nobody could confirm them. Deleted keys may be back.",
            of: .uncheckedPartition),
        .gauge("toystore_quarantined_keys", "Keys in this node's quarantine, which wait for an operator.") {
            $0.statistics.quarantinedKeys
        },
    ]

    static let commitDuration = Metric(
        name: "toystore_storage_commit_duration_seconds", kind: .histogram,
        help: "The time to write a batch and, with --durability sync, to sync it."
    ) { [Series(labels: [], value: .distribution($0.recorder.commits.total))] }

    static let storage: [Metric] = [
        .gauge("toystore_keys", "Keys with a value in this node's store, including expired ones.") {
            $0.statistics.keys
        },
        .gauge("toystore_storage_live_bytes", "The size of the records that are still needed.") {
            $0.runtime.storage.liveBytes
        },
        .gauge(
            "toystore_storage_disk_bytes",
            "The size of the log, with what compaction has not freed yet. Absent with --engine memory."
        ) { $0.statistics.diskBytes },
        .gauge(
            "toystore_storage_free_bytes",
            "The room for new values: the free space of the disk, less the reserve. Absent with --engine memory."
        ) { $0.statistics.freeBytes },
        .gauge("toystore_storage_segments", "Files of the log.") { $0.runtime.storage.segments },
        .gauge("toystore_storage_writable", "1 if the store accepts new values; 0 if the disk is full or has failed.") {
            $0.runtime.isWritable
        },
        commitDuration,
        .counter(
            "toystore_storage_written_bytes_total", "The size of the batches that were committed.", of: .byteWritten),
        .gauge("toystore_storage_queued_writes", "Operations that wait for their commit.") {
            $0.runtime.writeQueue.operations
        },
        .gauge("toystore_storage_queued_write_bytes", "The size of the operations that wait for their commit.") {
            $0.runtime.writeQueue.bytes
        },
        .gauge("toystore_storage_queued_reads", "Reads that wait for the disk.") { $0.runtime.waitingReads },
        .counter(
            "toystore_storage_rejected_operations_total", "Writes and reads that were rejected by a full queue.",
            of: .operationRejected),
        .counter(
            "toystore_storage_compaction_copied_bytes_total", "Live records that compaction has copied.",
            of: .byteCopied),
        .counter(
            "toystore_storage_compaction_freed_bytes_total", "Space that compaction has returned to the file system.",
            of: .byteFreed),
        .counter("toystore_storage_checkpoints_total", "Checkpoints of the index that were written.", of: .checkpoint),
        .counter("toystore_storage_failed_writes_total", "Writes and syncs of the log that have failed.") {
            $0.runtime.storage.failedWrites
        },
        .counter(
            "toystore_storage_failed_tasks_total",
            "Background work that has failed: sync, checkpoint, compaction, or metadata (identity and membership).",
            by: "task",
            [
                ("sync", .syncFailed), ("checkpoint", .checkpointFailed), ("compaction", .compactionFailed),
                ("metadata", .metadataNotWritten),
            ]),
    ]

    static let damage: [Metric] = [
        .gauge("toystore_damaged_records", "Records that are damaged, and have not been repaired yet.") {
            $0.statistics.damagedRecords
        },
        .counter(
            "toystore_corrupt_records_total",
            "Times that a read, the scrub, compaction or recovery has found a damaged record. Repair does not lower it."
        ) { $0.runtime.storage.corruptRecords },
        .counter("toystore_damaged_files_total", "Files of the log in which damage was found.", of: .damagedFile),
        .counter(
            "toystore_restored_partitions_total", "Damaged partitions that were restored from the other holders.",
            of: .partitionRestored),
        .counter(
            "toystore_wrong_digests_total", "Digests of partitions that did not match the index: a bug, or bad memory.",
            of: .wrongDigest),
        .counter(
            "toystore_rollbacks_total",
            "Times that this node found its data directory to be a backup, or to be in use elsewhere.", of: .rollback),
    ]
}
