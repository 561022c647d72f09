import ClusterArchive
import ClusterBackup
import ClusterClient
import Standby

extension CommandFailure {
    /// Creates the failure for any error of a backup or a restore. `purpose` completes “cannot …”.
    package init(_ error: any Error, to purpose: String) {
        if let failure = error as? CommandFailure {
            self = failure
            return
        }
        if let failure = error as? ClientFailure, failure.isDenied {
            self.init(failure.status, "cannot \(purpose): \(failure). \(failure.advice)")
            return
        }
        if let refusal = error as? RestoreRefusal {
            self.init(refusal)
            return
        }
        let status: ExitStatus =
            switch error as? BackupFailure {
            case .noBackup, .damagedManifest, .laterFormat, .misread: .no
            case .otherBackup: .usage
            case .storage: .notWritten
            case nil: (error as? TableClient.Refusal)?.status ?? (error as? ArchiveFailure)?.status ?? .cannotServe
            }
        // Some of DynamoDB's messages are whole sentences.
        let text = "cannot \(purpose): \(error)"
        self.init(status, text.hasSuffix(".") ? text : text + ".")
        isLoss = (error as? TableClient.Refusal)?.isLoss == true || (error as? ApplyFailure)?.kind == .damaged
    }

    /// Creates the failure of a restore that does not begin.
    package init(_ refusal: RestoreRefusal, of noun: String = "backup") {
        switch refusal {
        case .archiveInOwnCluster:
            self.init(
                .usage,
                """
                this is the archive's own cluster, and a restore never rolls a cluster back. To undo a mistake, name \
                what to bring back with --table, --atomic-db or --as-writes, and the time with --at. For everything, \
                start a new cluster, and name it with --node. To find lost keys, --no-revive quarantines what the \
                cluster does not know.
                """)
        case .revivalInOwnCluster:
            self.init(
                .usage, "--revive is for another cluster than that of the backup. To undo deletes, use --as-writes.")
        case .otherClusterHasReaped:
            self.init(
                .usage,
                """
                this is not the cluster of the \(noun), and it has reaped tombstones. If this data was restored into it \
                before, keys that were deleted since would come back. Pass --revive to restore everything, as for a first \
                or an interrupted restore, or --no-revive to quarantine what the cluster does not know.
                """)
        case .mixedHistories(let count):
            let effect =
                count == 0 ? "" : " \(Quantity.keys(count)) of the \(noun) would get siblings there, or come back."
            self.init(
                .usage,
                """
                this is not the cluster of the \(noun), and it has data of its own, so nothing was restored.\(effect) Check \
                --node. Pass --revive to merge the \(noun) into it, or --no-revive to quarantine what it does not know.
                """)
        }
    }
}

extension ArchiveFailure {
    /// The exit status of a command that failed this way.
    package var status: ExitStatus {
        switch kind {
        case .damaged, .outsideWindow: .no
        case .wrongKey, .foreign, .invalid: .usage
        case .unavailable, .inaccessible, .absent: .notWritten
        }
    }
}
