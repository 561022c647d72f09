import GroupSnapshots
import StateMachines

/// Audits the place regularly, and says what its losses mean for the operator. It runs beside the points.
final class LossWatch {
    /// The pause for each file of a listing, so that a large archive is listed less often.
    private static let pausePerFile: Duration = .milliseconds(5)

    private let context: ArchiverContext
    private let audit: PlaceAudit
    private var nextAudit: Instant
    private var findings: PlaceAudit.Findings?
    private var failure: ArchiveFailure?
    /// What the last audit has newly found. It lasts until one finds nothing new.
    private var news: ArchiveFailure?
    /// A loss that no whole point follows yet, so that a restore of the latest one may fail.
    private var openLoss: ArchiveFailure?
    private var lostBackups: [UInt64] = []

    init(_ context: ArchiverContext) {
        self.context = context
        audit = PlaceAudit(context)
        nextAudit = context.now
    }

    var trouble: ArchiveFailure? {
        news ?? openLoss ?? (lostBackups.isEmpty ? nil : .lostBackups(lostBackups.count)) ?? failure
    }

    /// Begins an audit if one is due, for a chain whose files are in the bucket.
    func tend(_ chain: ArchiveChain) {
        audit.follow(chain)
        let wholeUntil: UInt64 = chain.checkpoint.whole.map { $0.last ?? .max } ?? 0
        openLoss = chain.losses.last.flatMap { wholeUntil < $0.first ? .lostFiles($0) : nil }
        lostBackups.removeAll { id in !chain.backups.contains { $0.id == id } }
        guard chain.note != nil, nextAudit <= context.now, findings == nil else { return }
        nextAudit = .distantFuture
        audit.run { [self] result in
            let pause = max(context.settings.interval * 6, Self.pausePerFile * audit.fileCount)
            nextAudit = context.now.advanced(by: min(pause, context.limits.retirementInterval))
            switch result {
            case .success(let found):
                (findings, failure) = (found, nil)
                if found == nil { news = nil }
            case .failure(let cause):
                failure = ArchiveFailure(cause.kind, "the archive's files cannot be checked: \(cause)")
                nextAudit = min(nextAudit, context.now.advanced(by: context.limits.pauses.upperBound))
            }
        }
    }

    /// Returns the chain with the findings of an audit that has ended, if there is one.
    func applyFindings(to chain: ArchiveChain) -> ArchiveChain? {
        guard let found = findings.take() else { return nil }
        let fresh = found.losses.filter { span in
            !chain.losses.contains { $0.contains(span.first) && $0.contains(span.last) }
        }
        var mended = chain
        let breaks = mended.record(found)
        lostBackups = found.lostBackups
        news = fresh.last.map(ArchiveFailure.lostFiles)
        if breaks {
            audit.forget()
            context.node.observe(.broke(reason: news?.description ?? "the place has lost a file"))
        }
        return mended
    }
}
