import ArchivePlaces
import Testing

struct JobLoopTests {
    private typealias Finish<Value> = (Result<Value, Never>) -> Void

    private final class Job {
        var events: [String] = []
    }

    @Test func completionsRunOnTheLoopAfterTheirCalls() async throws {
        let loop = JobLoop()
        let job = try await loop.hold { Job() }
        for way in ["after", "callback", "call"] {
            let events = try await loop.run { (finish: @escaping Finish<[String]>) in
                let next = { finish(.success(job.value.events)) }
                switch way {
                case "after": loop.after(.zero, then: next)
                case "callback": loop.callback { (_: Int) in next() }(1)
                default: loop.call({ 1 }, then: { _ in next() })
                }
                job.value.events.append(way)
            }
            #expect(events.first == "after" && events.last == way)
        }
        await loop.shutDown()
    }

    @Test(arguments: [true, false])
    func aWaitEndsWithItsTaskOrItsLoop(cancelsTask: Bool) async {
        let loop = JobLoop()
        let (stream, report) = AsyncStream<String>.makeStream()
        var events = stream.makeAsyncIterator()
        let work: @Sendable () async -> Void = {
            report.yield("begun")
            try? await Task.sleep(for: .seconds(120))
            report.yield(Task.isCancelled ? "cancelled" : "ended")
        }
        let waiter = Task {
            try await loop.run { (finish: @escaping Finish<Int>) in loop.call(work) { _ in finish(.success(1)) } }
        }
        #expect(await events.next() == "begun")
        if cancelsTask { waiter.cancel() } else { await loop.shutDown() }
        await #expect(throws: CancellationError.self) { try await waiter.value }
        await loop.shutDown()
        #expect(await events.next() == "cancelled")
        await #expect(throws: CancellationError.self) { try await loop.hold { Job() } }
    }
}
