import Synchronization

/// The task of a call was cancelled before the call had its result.
package struct CallCancelled: Error, Hashable, Sendable {
    /// Whether the call had begun. If so, it is still performed, and its result is dropped.
    package let hasBegun: Bool
}

/// Begins a call that reports its result to a callback, and returns the result. Ends at once if the task is cancelled.
///
/// - Parameter begin: Begins the call. It must call its argument exactly once, on any thread, also from within `begin`.
package func withCallback<Value: Sendable>(
    _ begin: (@escaping @Sendable (Value) -> Void) -> Void
) async throws(CallCancelled) -> Value {
    let call = Call<Value>()
    let result = await withTaskCancellationHandler {
        await withCheckedContinuation { waiter in
            if call.begin(waiter) {
                begin { call.end(.success($0)) }
            }
        }
    } onCancel: {
        call.end(.failure(CallCancelled(hasBegun: true)))
    }
    return try result.get()
}

/// A call, whose waiter is resumed by its result or by the cancellation of its task, whichever comes first.
private final class Call<Value: Sendable>: Sendable {
    typealias Waiter = CheckedContinuation<Result<Value, CallCancelled>, Never>

    private enum State {
        case new
        case waiting(Waiter)
        case ended
    }

    private let state = Mutex(State.new)

    /// Returns whether the call is to begin. If its task was cancelled before, the waiter is resumed.
    func begin(_ waiter: Waiter) -> Bool {
        let isNew = state.withLock { state in
            guard case .new = state else { return false }
            state = .waiting(waiter)
            return true
        }
        if !isNew {
            waiter.resume(returning: .failure(CallCancelled(hasBegun: false)))
        }
        return isNew
    }

    func end(_ result: Result<Value, CallCancelled>) {
        let waiter = state.withLock { state -> Waiter? in
            defer { state = .ended }
            guard case .waiting(let waiter) = state else { return nil }
            return waiter
        }
        waiter?.resume(returning: result)
    }
}
