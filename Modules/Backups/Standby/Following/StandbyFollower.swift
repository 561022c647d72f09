import Causality
import ClusterArchive
import GroupSnapshots
import PlantedBugs

/// Makes an empty cluster a standby, and applies an archive's points until the promotion. It can be killed at any time.
package final class StandbyFollower {
    package struct Status: Equatable, Sendable {
        /// Milliseconds since 1970.
        package var time: UInt64 = 0
        /// The follower has ended if this is promoted.
        package var record: StandbyRecord?
        /// The part that is being checked or copied.
        package var progress: Progress?
        /// Whether the archive's newest point is one that a standby cannot take.
        package var isArchivePartial: Bool = false
        /// Why the last attempt has failed. Another follows.
        package var trouble: FollowFailure?
        /// Why the follower has ended without a promotion.
        package var refusal: FollowFailure?

        package init() {}
    }

    package struct Progress: Equatable, Sendable {
        package let title: String
        /// The stored bytes of the slices of all parts, which are 0 if a point has only changes.
        package let remainingBytes: Int
    }

    private let place: String
    private let link: StandbyLink
    private let applier: PointApplier
    private var known: Status = Status()
    private var progressAtTrouble: Progress?
    private var pause: Duration = .zero
    /// The heartbeats in a row at which it had trouble.
    private var troubledBeats: Int = 0

    /// Creates a follower. It stores `place` in the cluster, where a promotion finds it.
    package init(of archive: ArchiveReader, at place: String, scratch: any Bucket, into link: StandbyLink) {
        self.place = place
        self.link = link
        applier = PointApplier(with: archive, scratch: scratch, into: link)
    }

    package var status: Status {
        var status = known
        status.time = link.scheduler.time.wall
        status.isArchivePartial = applier.archive.index.points.last?.isWhole == false
        status.progress = progress
        // A load that moves again may take hours to succeed. But each attempt moves until the standby refuses it.
        let isRefused = known.trouble?.clusterKind == .refused
        if status.progress != nil, status.progress != progressAtTrouble, !isRefused { status.trouble = nil }
        return status
    }

    private var progress: Progress? {
        guard let parts = applier.copy?.remaining, let current = parts.first else { return nil }
        let bytes: Int = parts.reduce(0) { $0 + $1.byteCount }
        return Progress(title: current.part.title, remainingBytes: bytes - current.readBytes)
    }

    /// Runs until the ``status`` has a promoted record or a refusal. Call it once.
    package func start() { review() }

    private func review() {
        link.readRecord { [self] result in
            switch result {
            case .success(let record?): follow(record)
            case .success(nil): setUp()
            case .failure(let failure): endIfRefused(by: failure)
            }
        }
    }

    private func setUp() {
        guard known.record == nil else { return end(.refusal("the node does not belong to the standby any more")) }
        let setup = StandbySetup(label: applier.archive.label, place: place, link: link) { [self] result in
            if case .failure(let failure) = result { endIfRefused(by: failure) } else { review() }
        }
        setup.run()
    }

    private func follow(_ record: StandbyRecord) {
        let isFirst = known.record == nil
        if isFirst, record.isPromoted { return end(.cluster(.promoted)) }
        guard record.archive == applier.archive.label.id else { return end(.otherArchive) }
        known.record = record
        guard !record.isPromoted else { return applier.close() }
        if isFirst { beat() }
        applier.step(from: record) { [self] result in
            switch result {
            case .success(let wasBusy):
                known.trouble = nil
                pause = .zero
                link.scheduler.after(wasBusy ? .zero : idlePause(after: record)) { self.review() }
            case .failure(let failure):
                retry(after: failure)
            }
        }
    }

    /// S3 bills each listing, so it looks only a few times for each point.
    private func idlePause(after record: StandbyRecord) -> Duration {
        let quarter: Duration = .milliseconds(record.reached?.details.interval ?? 0) / 4
        return max(link.limits.pause, min(quarter, link.limits.grace / 2))
    }

    private func retry(after failure: FollowFailure) {
        let limits = link.limits
        let isOutage =
            failure.isOutageOfArchive || failure.archiveKind == .inaccessible || failure.clusterKind == .unavailable
        known.trouble = failure
        progressAtTrouble = progress
        pause = min(max(pause * 2, limits.pause), isOutage ? limits.outagePause : limits.failurePause)
        link.scheduler.after(pause) { self.review() }
    }

    private func endIfRefused(by failure: FollowFailure) {
        if failure.clusterKind == .refused { end(failure) } else { retry(after: failure) }
    }

    private func end(_ refusal: FollowFailure) {
        known.refusal = refusal
        applier.close()
    }

    /// Tells the cluster that a follower runs and what keeps failing, and notices a promotion, also during a long load
    /// or pause.
    private func beat() {
        guard known.refusal == nil else { return }
        let again: FollowCompletion<Void> = { [link] _ in link.scheduler.after(link.limits.heartbeat) { self.beat() } }
        link.readRecord { [self] result in
            guard case .success(let record?) = result, record.archive == applier.archive.label.id else {
                return again(.success(()))
            }
            guard !record.isPromoted else {
                known.record = record
                return
            }
            let failure: FollowFailure? = status.trouble
            troubledBeats = failure == nil || PlantedBug.followerHidesTrouble.isPlanted ? 0 : troubledBeats + 1
            let text: String? = failure.map { String($0.description.unicodeScalars.prefix(StandbyRecord.troubleLimit)) }
            let trouble: String? = troubledBeats > 1 ? text : nil
            link.update(record, then: again) { [place, time = link.scheduler.time.wall] record in
                record.trouble = trouble
                record.place = place
                record.heardAt = time
            }
        }
    }
}
