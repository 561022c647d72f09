import Synchronization

/// Reports each reason for a 403 once. A browser does not show it to the user of a page, so the log has to.
final class RefusalReports: Sendable {
    /// Clients choose the host or the origin that a reason names, so the number and the length of reports are bounded.
    static let countLimit = 16
    private static let characterLimit = 500

    private let report: @Sendable (String) -> Void
    private let reported = Mutex<Set<String>>([])

    init(to report: @escaping @Sendable (String) -> Void) {
        self.report = report
    }

    /// Reports a reason, unless it was reported before or the limit is reached.
    func add(_ reason: String) {
        let reason = String(reason.unicodeScalars.prefix(Self.characterLimit))
        if reported.withLock({ $0.count < Self.countLimit && $0.insert(reason).inserted }) {
            report(reason)
        }
    }
}
