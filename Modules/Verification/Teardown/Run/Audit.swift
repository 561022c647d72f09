import Causality
import Coordinator

/// The progress of the final reads, which ask all owners of each key, one key after another.
struct Audit {
    /// The result of a read.
    enum Finding {
        case found(Object)
        case absent
    }

    /// The key to be read next.
    private(set) var key = 0
    /// The result for each key; `nil` if it has not been read.
    private(set) var findings: [Finding?]
    /// Whether a read waits for its response.
    var isReading = false
    private var attempts = 0

    /// How often a read is tried, with pauses of half a second, one second and so on up to 5 s.
    private static let attemptLimit = 12

    init(keyCount: Int) {
        findings = Array(repeating: nil, count: keyCount)
    }

    /// Whether each key has been read, or given up.
    var isDone: Bool { key == findings.count }

    /// Returns the node to ask: another one for each key and each attempt. `nil` if none is running.
    func node(of running: [Int]) -> Int? {
        running.isEmpty ? nil : running[(key + attempts) % running.count]
    }

    /// Notes the response to a read. Returns `false` if it must be repeated.
    mutating func note(_ response: KeyResponse) -> Bool {
        isReading = false
        switch response {
        case .found(let object): findings[key] = .found(object)
        case .absent: findings[key] = .absent
        case .written, .returned, .failed: return false
        }
        next()
        return true
    }

    /// Returns how long to wait until the next attempt, in nanoseconds, or `nil` if there were enough.
    ///
    /// If disks were lost, the last copy of a key may be damaged. Then it is left out.
    mutating func retry(mayLackKeys: Bool) -> Int64? {
        attempts += 1
        guard attempts >= Self.attemptLimit else { return min(Int64(attempts) * 500_000_000, 5_000_000_000) }
        guard mayLackKeys else { return nil }
        next()
        return 1_000_000
    }

    private mutating func next() {
        key += 1
        attempts = 0
    }
}
