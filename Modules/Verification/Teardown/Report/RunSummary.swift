import Histories

/// What a report says of a run besides its events and its history.
struct RunSummary: Sendable {
    /// The name of the system under test.
    var system: String
    /// The seed of the clients and the faults.
    var seed: UInt64
    /// The command that draws the same clients and faults again; empty if there is none.
    var command: String
    /// The rule that was broken, with its story; `nil` if none was.
    var violation: Violation?
    /// When it was found, in nanoseconds since the beginning of the run; `nil` if only the whole history shows it.
    var violationTime: Int64?
    /// Whether the run has reached its end, so that every key was checked.
    var isComplete = true
    /// When a node may have forgotten writes because of its disk, in nanoseconds since the beginning: strict reads were
    /// not checked from then on.
    var lossTime: Int64?
    /// The plan of the run. It says which nodes a fault concerns, and so which ones were paused.
    var plan: [PlannedFault]
    /// How the atomic operations have ended, if the run had any.
    var atomicCalls: AtomicTally?
}
