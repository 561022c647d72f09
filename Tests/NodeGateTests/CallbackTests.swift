import Testing

@testable import NodeGate

@Suite("Calls with a callback", .timeLimit(.minutes(1)))
struct CallbackTests {
    /// Callbacks that are held back until the test calls them.
    private final class Held: Sendable {
        private let callbacks: AsyncStream<@Sendable (Int) -> Void>
        let hold: AsyncStream<@Sendable (Int) -> Void>.Continuation

        init() {
            (callbacks, hold) = AsyncStream.makeStream()
        }

        func next() async -> (@Sendable (Int) -> Void)? {
            for await callback in callbacks { return callback }
            return nil
        }
    }

    private let held = Held()

    private func call() async -> Result<Int, CallCancelled> {
        do throws(CallCancelled) {
            return .success(try await withCallback { held.hold.yield($0) })
        } catch {
            return .failure(error)
        }
    }

    @Test("A call returns its result, also if the callback is called at once")
    func result() async throws {
        let task = Task { await call() }
        let callback = try #require(await held.next())
        callback(7)
        #expect(await task.value == .success(7))
        let immediate: Int = try await withCallback { $0(8) }
        #expect(immediate == 8)
    }

    @Test("A cancelled call ends at once, and its late result is ignored")
    func cancelled() async throws {
        let task = Task { await call() }
        let callback = try #require(await held.next())
        task.cancel()
        #expect(await task.value == .failure(CallCancelled(hasBegun: true)))
        callback(7)
    }

    @Test("The call of a task that is already cancelled does not begin")
    func cancelledBefore() async {
        let (begun, report) = AsyncStream.makeStream(of: Void.self)
        let task = Task { () -> CallCancelled? in
            withUnsafeCurrentTask { $0?.cancel() }
            do throws(CallCancelled) {
                _ = try await withCallback { (done: @escaping @Sendable (Int) -> Void) in
                    report.yield()
                    done(7)
                }
                return nil
            } catch {
                return error
            }
        }
        #expect(await task.value == CallCancelled(hasBegun: false))
        report.finish()
        #expect(await begun.reduce(0) { count, _ in count + 1 } == 0)
    }
}
