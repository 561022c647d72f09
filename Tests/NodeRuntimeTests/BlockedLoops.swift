import Dispatch
import NIOCore

/// Blocks event loops, and returns once all of them stand still. The function that it returns lets them continue.
///
/// A loop handles its sockets before its tasks, so it can still answer a request that is sent after such a task.
func block(_ eventLoops: some Sequence<any EventLoop>) async -> @Sendable () -> Void {
    let gate = DispatchSemaphore(value: 0)
    for eventLoop in eventLoops {
        await withCheckedContinuation { (blocked: CheckedContinuation<Void, Never>) in
            eventLoop.execute {
                blocked.resume()
                gate.wait()
                gate.signal()
            }
        }
    }
    return { gate.signal() }
}
