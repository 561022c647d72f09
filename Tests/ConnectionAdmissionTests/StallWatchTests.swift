import ConnectionAdmission
import Glibc
import NIOCore
import NIOPosix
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

    @Test func `a remote end is not blamed while the event loop is too busy to look at the socket`() async throws {
        var ends: [Int32] = [0, 0]
        let status = socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue), 0, &ends)
        try #require(status == 0)
        let remote = ends[1]
        defer { close(remote) }
        let channel = try await ClientBootstrap(group: MultiThreadedEventLoopGroup.singleton)
            .withConnectedSocket(ends[0]).get()
        // The loop does not poll during a task.
        let seen = try await channel.eventLoop.submit { [answers] () -> (stalled: [Bool], input: [Bool]) in
            var bytes = [UInt8](repeating: 0, count: 8 << 20)
            var watch = StallWatch()
            var seen: (stalled: [Bool], input: [Bool]) = ([], [])
            func look() {
                watch.observe(buffered: channel.bufferedByteCount, at: channel.eventLoop.now)
                seen.stalled.append(watch.hasStalled(channel, timeout: .zero, pressedTimeout: .zero, among: answers))
                seen.input.append(channel.socketHasInput)
            }
            watch.wrote(bytes.count)
            channel.writeAndFlush(ByteBuffer(bytes: bytes), promise: nil)
            look()
            while recv(remote, &bytes, 1 << 20, Int32(MSG_DONTWAIT)) > 0 {}
            _ = send(remote, bytes, 1, 0)
            look()
            return seen
        }.get()
        try await channel.close().get()
        #expect(seen.stalled == [true, false] && seen.input == [false, true])
    }
}
