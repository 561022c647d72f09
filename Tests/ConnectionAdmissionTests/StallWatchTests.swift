import ConnectionAdmission
import NIOCore
import Testing

@Suite struct StallWatchTests {
    private let answers = UnreadAnswers(limit: 100)

    private func time(_ seconds: Int64) -> NIODeadline { .uptimeNanoseconds(0) + .seconds(seconds) }

    private func deadline(of watch: StallWatch) -> NIODeadline? {
        watch.deadline(timeout: .seconds(10), pressedTimeout: .seconds(2), among: answers)
    }

    @Test func `only 4 KiB that the remote end has taken move the deadline, whatever the buffer has`() {
        var watch = StallWatch()
        #expect(deadline(of: watch) == nil)
        let steps = [
            (written: 20_000, buffered: 20_000, deadline: 10), (written: 5000, buffered: 25_000, deadline: 10),
            (written: 0, buffered: 20_905, deadline: 10), (written: 0, buffered: 20_904, deadline: 13),
            (written: 4096, buffered: 20_904, deadline: 14),
        ]
        for (second, step) in steps.enumerated() {
            watch.wrote(step.written)
            watch.observe(buffered: step.buffered, at: time(Int64(second)))
            #expect(deadline(of: watch) == time(Int64(step.deadline)), "at \(second) s")
        }
        watch.observe(buffered: 0, at: time(5))
        #expect(!watch.isBehind && deadline(of: watch) == nil)
    }

    @Test func `the deadline is earlier while the unread responses of all clients are pressing`() {
        var watch = StallWatch()
        watch.wrote(1)
        watch.observe(buffered: 1, at: time(0))
        answers.change(by: 51)
        #expect(deadline(of: watch) == time(2))
    }
}
