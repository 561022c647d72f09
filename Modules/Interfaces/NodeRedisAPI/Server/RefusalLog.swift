import Synchronization

/// Counts the commands that a node refuses, and logs the first of each kind, because many libraries hide the error.
/// Thread-safe.
final class RefusalLog: Sendable {
    /// The number of kinds after which no further unknown command is logged. All other kinds are finite.
    static let unknownLimit = 256

    private let warn: @Sendable (String) -> Void
    private let count: @Sendable () -> Void
    private let logged = Mutex<Set<String>>([])

    init(warn: @escaping @Sendable (String) -> Void, count: @escaping @Sendable () -> Void) {
        self.warn = warn
        self.count = count
    }

    func note(_ refusal: Refusal) {
        count()
        if logged.withLock({ $0.insert(refusal.subject).inserted }) { log(refusal) }
    }

    /// Notes a command that neither a node nor Redis 7.0 has.
    func note(unknown keyword: String) {
        count()
        let isName = !keyword.isEmpty && keyword.allSatisfy { $0.isASCII && ($0.isLetter || $0 == "." || $0 == "_") }
        guard isName, logged.withLock({ $0.count < Self.unknownLimit && $0.insert(keyword).inserted }) else { return }
        log(Refusal(keyword.uppercased(), because: "the command is unknown"))
    }

    private func log(_ refusal: Refusal) {
        warn("a Redis client got this error, which is logged only once: \(refusal.message)")
    }
}
