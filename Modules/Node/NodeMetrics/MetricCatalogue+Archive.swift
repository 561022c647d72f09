import ClusterMessages

extension MetricCatalogue {
    static let archive: [Metric] = [
        .gauge(
            "toystore_archive_age_seconds",
            "The age of the last state that the archive can restore whole."
        ) { $0.runtime.archive?.ageSeconds },
        .gauge("toystore_archive_lost_seconds", "About how much of the window needs files that the place has lost.") {
            $0.runtime.archive?.lostSeconds
        },
        .gauge("toystore_archive_overdue", "1 if the archive has stopped getting whole points.") {
            $0.runtime.archive?.overdue
        },
        .gauge("toystore_archive_point_whole", "1 if everything can be restored at the newest point.") {
            $0.runtime.archive?.lastPoint?.whole
        },
        .gauge(
            "toystore_archive_window_seconds", "The time from the first to the last state that can be restored whole."
        ) { $0.runtime.archive?.window?.seconds },
        .gauge("toystore_archive_size_bytes", "The approximate size of the archive.") { $0.runtime.archive?.bytes },
        .counter("toystore_archive_points_total", "Points that this node has published.", of: .archivePoint),
        .counter(
            "toystore_archive_breaks_total",
            "Times that this node has found changes or files missing, so that new bases were needed.", of: .archiveBreak
        ),
        .gauge("toystore_standby", "1 if the cluster is a standby.") { $0.runtime.standby != nil },
        .gauge("toystore_standby_lag_seconds", "The age of the data of a standby, once its first copy is complete.") {
            $0.runtime.standby?.lagSeconds
        },
    ]
}
