/// A fault of a run. All faults are drawn from the seed before the run begins.
struct PlannedFault: Equatable, Sendable {
    /// Its position among the faults of its kind, from 0. With the kind, it names the fault in a command that leaves it
    /// out.
    var number: Int
    var kind: FaultKind
    /// When it begins, in nanoseconds since the start of the load.
    var begin: Int64
    /// How long it lasts, in nanoseconds; 0 if it is over at once.
    var duration: Int64
    /// The hosts that it concerns, or for a partition the first side of it.
    var hosts: [Int]
    /// A number that the kind of fault interprets, such as the amount by which a clock jumps.
    var parameter: Int64 = 0
}
