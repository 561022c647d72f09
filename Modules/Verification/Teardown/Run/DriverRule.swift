import Histories

/// A rule that the driver of a run judges, because requests do not show whether it holds.
enum DriverRule: UInt8, CaseIterable, Sendable {
    /// A node starts with the data that it has.
    case starts
    /// A process does not end unless it was ended.
    case runsOn
    /// A process ends soon after SIGTERM.
    case stops
    /// The cluster finishes its work after the faults.
    case comesToRest
    /// The databases of the atomic Redis port can be read after the faults.
    case goodput

    /// The rule in reports.
    var invariant: Invariant {
        switch self {
        case .starts: .starts
        case .runsOn: .runsOn
        case .stops: .stops
        case .comesToRest: .comesToRest
        case .goodput: .goodput
        }
    }
}

/// The rules of runs with real processes, in addition to those of `Histories`.
extension Invariant {
    static let starts = Invariant("starts", "a node starts, and is ready in time")
    static let runsOn = Invariant("runsOn", "no process ends by itself")
    static let stops = Invariant("stops", "a process ends within 15 seconds of SIGTERM")
    static let comesToRest = Invariant(
        "comesToRest", "hinted handoff and transfers finish after the faults have ended")
    static let answeredInTime = Invariant(
        "answeredInTime",
        "every request is answered by its deadline, if neither its node nor the way to it is disturbed")
    static let failuresAreTyped = Invariant(
        "failuresAreTyped", "a request fails only for a reason that its client can act on")
    static let memoryBounded = Invariant("memoryBounded", "the memory of a node stays within its bound")
    static let atomicsAreJudged = Invariant(
        "atomicsAreJudged", "more than a tenth of the atomic operations are done while their promises hold")
    static let goodput = Invariant(
        "goodput",
        "at least 95 % of the requests succeed from 10 seconds after the faults on, and every key can be read")
}
