import NodeControl
import StateMachines
import Synchronization

/// The node's `DiskMeter`, for all threads that wait for the disk.
final class DiskTimer: Sendable {
    private let meter: Mutex<DiskMeter> = Mutex(DiskMeter())

    func reading(at now: Instant) -> DiskMeter.Reading { meter.withLock { $0.reading(at: now) } }

    func noteCommit(of byteCount: Int, since began: Instant) {
        let now = Clock.now()
        meter.withLock { $0.noteCommit(of: byteCount, since: began, at: now) }
    }

    /// Runs work that stalls if the disk hangs. If it has several steps, it calls its argument after each.
    func watch<Value, Failure>(_ work: (_ endStep: () -> Void) throws(Failure) -> Value) throws(Failure) -> Value {
        var began = Clock.now()
        meter.withLock { $0.beginWork(at: began) }
        defer { meter.withLock { $0.endWork(since: began) } }
        return try work {
            let earlier = exchange(&began, with: Clock.now())
            meter.withLock {
                $0.endWork(since: earlier)
                $0.beginWork(at: began)
            }
        }
    }
}
