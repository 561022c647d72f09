import PlantedBugs
import StateMachines

/// The pending records that a plane's commits have created for later attempts, which then need no step to open.
///
/// A transaction takes one before it adds one, so a home has about as many as it has had concurrent transactions.
struct SpareRecords {
    /// By home, from the oldest. Never iterated.
    private var spares: [Int: [(id: UInt64, end: Instant)]] = [:]

    mutating func add(_ attempt: Attempt, until end: Instant) {
        spares[attempt.home, default: []].append((attempt.id, end))
    }

    mutating func take(in home: Int, at now: Instant) -> Attempt? {
        spares[home]?.removeAll { $0.end <= now }
        let spare = PlantedBug.spareRecordIsReused.isPlanted ? spares[home]?.first : spares[home]?.popLast()
        return spare.map { Attempt(home: home, id: $0.id) }
    }
}
