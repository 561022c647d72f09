import Coordinator

/// The cluster that a ``Workload`` sends its requests to, simulated or real, with the time and timers of the run.
///
/// A workload is a value without locks: call it on one thread, queue or actor, for one event after another. The methods
/// of the cluster must return at once, and must not call the workload: pass a response as an event of its own, even if
/// the request failed immediately. Times may be late. A response or timer that is handled later than it happened only
/// makes the checkers more lenient.
package protocol ClusterUnderTest: AnyObject {
    /// Nanoseconds since the beginning of the run, from a clock that never jumps.
    var now: Int64 { get }

    /// The numbers of the nodes that are running, in ascending order.
    var running: [Int] { get }

    /// How often a node has been started. A request to a node that has been restarted since gets no response.
    func life(of node: Int) -> UInt32

    /// How many times as often as usual clients send requests.
    var loadFactor: Int64 { get }

    /// Sends a request to a node. Pass the response to ``Workload/handle(_:to:in:)``.
    ///
    /// Send it at most once: a write that is repeated may be done twice, under two dots.
    func submit(_ request: KeyRequest, operation: Int, to node: Int)

    /// Calls ``Workload/handle(_:in:)`` after that many nanoseconds.
    func setTimer(_ timer: WorkloadTimer, after nanoseconds: Int64)
}

extension ClusterUnderTest {
    /// Nodes are not restarted.
    package func life(of node: Int) -> UInt32 { 0 }

    /// The usual load.
    package var loadFactor: Int64 { 1 }
}

/// What a ``Workload`` does when a timer fires.
package enum WorkloadTimer: Hashable, Sendable {
    /// A client sends its next request.
    case turn(client: Int)
    /// A client stops waiting for a response: the outcome of its request is unknown.
    case giveUp(operation: Int)
}
