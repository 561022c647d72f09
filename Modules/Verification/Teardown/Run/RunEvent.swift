import Coordinator
import Histories

/// Something that happened in a run. The events are recorded in this order, and determine everything that the clients
/// do and the checkers find, so a record can be judged again.
enum RunEvent: Sendable {
    /// A timer of the workload has fired.
    case timer(WorkloadTimer)
    /// A node has answered a request.
    case response(KeyResponse, operation: Int)
    /// A node was started for the given time, and accepts requests.
    case started(host: Int, life: UInt32)
    /// The process of a node is being ended, so the node does not have to answer any more.
    case ending(host: Int)
    /// The process of a node has ended.
    case ended(host: Int)
    /// A fault begins or ends. `text` says what happens, in a few words.
    case fault(kind: FaultKind, number: Int, isBegin: Bool, text: String)
    /// A node's use of resources.
    case usage(host: Int, residentBytes: Int, processorNanoseconds: Int64)
    /// The run enters its next phase.
    case phase(RunPhase)
    /// The driver has seen that a rule was broken, which requests cannot show. `what` says by which node and how.
    case broken(DriverRule, what: String)
    /// How many disks have lost acknowledged data so far, and whether a node goes on answering after it has lost such
    /// data (see `Histories`).
    case losses(disks: Int, hasLapse: Bool)
    /// The files of a node that is down were damaged, or replaced by older ones.
    case diskWentBack(host: Int)
    /// A call at the atomic Redis port or on a table has ended.
    case redis(RedisCall)
}

/// The phases of a run, in this order.
enum RunPhase: UInt8, CaseIterable, Sendable {
    /// The cluster is started.
    case starting
    /// Clients send requests, and faults are injected.
    case faults
    /// The faults are over, and requests must succeed again.
    case recovery
    /// The clients have stopped, and the cluster finishes its work.
    case settling
    /// Every key is read from all of its owners.
    case audit
}
