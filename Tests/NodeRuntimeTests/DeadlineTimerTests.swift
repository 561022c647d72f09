import NIOPosix
import StateMachines
import Testing

@testable import NodeRuntime

@Suite struct DeadlineTimerTests {
    @Test func `a timer fires at the earliest deadline, whatever was set before and after it`() async {
        let eventLoop = MultiThreadedEventLoopGroup.singleton.next()
        let (fired, report) = AsyncStream.makeStream(of: String.self)
        eventLoop.execute {
            let now = Clock.now()
            var timer = DeadlineTimer()
            for (name, delay) in [
                ("later", Duration.seconds(2)), ("earliest", .milliseconds(1)), ("last", .seconds(3)),
            ] {
                timer.arm(at: now.advanced(by: delay), now: now, on: eventLoop) { report.yield(name) }
            }
        }
        #expect(await fired.first { _ in true } == "earliest")
    }

    @Test func `a cancelled timer does not fire, and can be set again`() async {
        let eventLoop = MultiThreadedEventLoopGroup.singleton.next()
        let (fired, report) = AsyncStream.makeStream(of: String.self)
        eventLoop.execute {
            let now = Clock.now()
            var timer = DeadlineTimer()
            timer.arm(at: now, now: now, on: eventLoop) { report.yield("replacement") }
            timer.cancel()
            timer.arm(at: now.advanced(by: .milliseconds(1)), now: now, on: eventLoop) { report.yield("next") }
        }
        #expect(await fired.first { _ in true } == "next")
    }

    @Test func `a later deadline does not postpone a timer that is overdue`() async {
        let eventLoop = MultiThreadedEventLoopGroup.singleton.next()
        let (fired, report) = AsyncStream.makeStream(of: Instant.self)
        let later = Clock.now().advanced(by: .seconds(30))
        eventLoop.execute {
            let now = Clock.now()
            var timer = DeadlineTimer()
            for deadline in [now.advanced(byNanoseconds: -1), later] {
                timer.arm(at: deadline, now: now, on: eventLoop) { report.yield(Clock.now()) }
            }
        }
        #expect(await fired.first { _ in true } ?? later < later)
    }
}
