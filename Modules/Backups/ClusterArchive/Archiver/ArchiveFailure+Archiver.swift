import Ring
import StateMachines

extension ArchiveFailure {
    private static let adoption: String = "toystore repair --adopt-archive PLACE"

    static let damagedLogbook: ArchiveFailure = ArchiveFailure(
        .damaged, "the archive's logbook has lost data that no owner has: rebuild it with \(adoption)")

    static let laterLogbook: ArchiveFailure = ArchiveFailure(
        .invalid, "this node cannot read the archive's logbook: upgrade it")

    static let deposed: ArchiveFailure = ArchiveFailure(.unavailable, "another node has taken over the archive")

    static let changedCondition: ArchiveFailure = ArchiveFailure(
        .unavailable, "the cluster became a standby or lost partitions while a point was read")

    static let unvouchedTime: ArchiveFailure = ArchiveFailure(
        .unavailable, "the node cannot vouch for the time of a point: make the clocks of the members agree")

    static let futurePoints: ArchiveFailure = ArchiveFailure(
        .invalid,
        "the clocks have gone back, so new points get later times than their own: correct the clocks. If they are "
            + "right now, set an empty place, and run \(adoption)")

    static let laterFiles: ArchiveFailure = ArchiveFailure(
        .foreign,
        "the place has later files than the cluster knows of. If another copy of the cluster writes there, give this "
            + "one an empty place. If the cluster has lost writes, keep the place. Then run \(adoption)")

    static let remnants: ArchiveFailure = ArchiveFailure(
        .foreign, "the place has files of an archive without its label: put the label back, or use an empty place")

    /// Returns the trouble of a point that lacks some sites, or `nil` without any.
    static func lack(ofSites sites: [String]) -> ArchiveFailure? {
        guard !sites.isEmpty else { return nil }
        let advice: String = "start the members that are down, or check the network"
        return ArchiveFailure(.unavailable, "\(Wording.lack(of: sites, in: "the last restore point")): \(advice)")
    }

    static func lostFiles(_ span: LostSpan) -> ArchiveFailure {
        let times = [span.first, span.last].map { Timestamp(milliseconds: $0).rfc3339 }
        return ArchiveFailure(
            .damaged,
            "the place has lost files, so the points from \(times[0]) to \(times[1]) cannot be restored: put them back, "
                + "and make sure that no lifecycle rule or cleaner removes any. New points do without them")
    }

    static func lostBackups(_ count: Int) -> ArchiveFailure {
        ArchiveFailure(
            .damaged,
            "the place has lost files of \(count == 1 ? "a named backup" : "\(count) named backups"), as toystore archive PLACE --verify shows: "
                + "put them back, or call DeleteBackup")
    }

    static func unusableLogbook(_ reason: String) -> ArchiveFailure {
        ArchiveFailure(.unavailable, "the archive's logbook is not available: \(reason)")
    }

    static func otherArchive(of cluster: String) -> ArchiveFailure {
        ArchiveFailure(
            .foreign,
            "the place has the archive of another cluster, \(cluster.debugDescription): set --archive to an empty place"
        )
    }

    static let unknownArchive: ArchiveFailure = ArchiveFailure(
        .foreign,
        "the place has an archive that the cluster does not know of: correct --archive. To go on with that archive, "
            + "make sure that no other cluster writes to it, and run \(adoption)")

    static func lackingPlace(former: String) -> ArchiveFailure {
        ArchiveFailure(
            .damaged,
            "the place lacks what the cluster has archived in \(former): make all nodes see those files. To go on "
                + "without them, give all nodes this --archive, and run \(adoption)")
    }

    /// It names the former place, because the node's own may be a new and empty one.
    static func changedKey(former: String, wasEncrypted: Bool, hasKey: Bool) -> ArchiveFailure {
        let state = !wasEncrypted ? "not encrypted" : hasKey ? "encrypted with another key" : "encrypted"
        let remedy = wasEncrypted ? "give its key with" : "leave out"
        return ArchiveFailure(
            .wrongKey,
            "what the cluster has archived in \(former) is \(state): \(remedy) --archive-key-file. To begin a new "
                + "archive instead, give all nodes an empty place, and run \(adoption)")
    }
}
