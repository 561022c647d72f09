import Causality
import RowGroups
import StateMachines

/// The time and the random numbers that a driver gives to long jobs.
///
/// This holds for all *ports*: a job uses them on one thread, and each completion runs on that thread, after its call
/// has returned. It runs exactly once, unless the driver stops.
package protocol Scheduler: AnyObject {
    var now: Instant { get }
    var time: CommonTime { get }
    func draw() -> UInt64
    func after(_ delay: Duration, then next: @escaping () -> Void)
}

/// The port to the groups of a cluster.
package protocol GroupPort: AnyObject {
    func perform(_ request: GroupRequest, on group: ByteBuffer, then next: @escaping (GroupOutcome) -> Void)
}
