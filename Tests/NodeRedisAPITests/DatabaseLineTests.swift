import NIOCore
import NIOEmbedded
import NodeGate
import NodeMetrics
import RowGroups
import Synchronization
import Testing

@testable import NodeRedisAPI
@testable import RedisCommands

/// Groups that hold each request until the test gives it an outcome.
private final class HeldGroups: GroupService {
    let held = Mutex<[(request: GroupRequest, completion: @Sendable (GroupOutcome) -> Void)]>([])
    let withdrawals = Atomic(0)

    func perform(_ request: GroupRequest, on group: ByteBuffer, completion: @escaping @Sendable (GroupOutcome) -> Void)
        -> OpenQuery
    {
        held.withLock { $0.append((request, completion)) }
        return OpenQuery { self.withdrawals.add(1, ordering: .relaxed) }
    }
}

/// Holds back the closing of a channel, as TLS does until the client answers.
private final class SlowShutdown: ChannelOutboundHandler {
    typealias OutboundIn = ByteBuffer

    func close(context: ChannelHandlerContext, mode: CloseMode, promise: EventLoopPromise<Void>?) {
        context.eventLoop.assumeIsolated().scheduleTask(in: .seconds(1)) { context.close(mode: mode, promise: promise) }
    }
}

/// What a connection of the atomic port sends to its groups, and makes of their outcomes.
@Suite struct DatabaseLineTests {
    private let groups = HeldGroups()
    private let metrics = MetricsRecorder(shards: 1, factory: nil)
    private let client: TestConnection

    init() throws {
        var configuration = RedisAPIConfiguration()
        configuration.isAtomic = true
        client = try TestConnection(configuration: configuration, groups: groups, metrics: metrics)
    }

    /// The names of the steps of each request that is held.
    private var sent: [[String]] {
        groups.held.withLock { $0.map(\.request.program) }.map { program in
            var (rest, names) = (program, [String]())
            while let work = try? DatabaseStep(decoding: &rest).work {
                if case .call(.command(let arguments)) = work {
                    names.append(arguments[0].keyword)
                } else {
                    names.append("\(work)")
                }
            }
            return names
        }
    }

    private func end(_ outcome: GroupOutcome) -> String {
        groups.held.withLock { $0.popLast() }?.completion(outcome)
        return client.replies()
    }

    private func reply(_ numbers: Int...) -> String {
        var (bytes, output) = (ByteBuffer(), StepOutput())
        for number in numbers {
            output.reply = .integer(number)
            bytes.writeImmutableBuffer(output.encoded)
        }
        return end(.done(bytes))
    }

    @Test func `a pipeline shares one request at a time, and repeats only the steps that have not run`() {
        client.send("INCR a", "PING", "DECR a", "DEL a", "BLPOP q 0", "GET a")
        #expect(sent == [["incr", "decr", "del"]])
        #expect(reply(1) == ":1|+PONG|" && sent == [["decr", "del"]])
        #expect(end(.notApplied(GroupFailure(.full, "full"))) == "-REFUSED not applied: full|" && sent == [["del"]])
        #expect(reply(2) == ":2|" && sent == [["blpop"]])
        #expect(reply(3) == ":3|" && sent == [["get"]])
    }

    @Test(arguments: [
        (false, ["-CLUSTERDOWN", "-CLUSTERDOWN", "-TRYAGAIN"]), (true, ["-UNCERTAIN", "-CLUSTERDOWN", "-REFUSED"]),
    ])
    func `nothing that was sent behind a failed write overtakes it`(isUnknown: Bool, codes: [Substring]) {
        client.send("INCR a", "GET a")
        client.send("DEL a")
        let failure = GroupFailure(.unavailable, "no majority")
        let replies = end(isUnknown ? .unknown(failure) : .notApplied(failure))
        #expect(replies.split(separator: "|").map { $0.prefix { $0 != " " } } == codes && sent.isEmpty)
        client.send("DEL a")
        #expect(sent == [["del"]])
    }

    @Test func `a script fails as it would in Redis`() {
        client.send("EVAL return 0")
        #expect(end(.notApplied(GroupFailure(.unavailable, "down"))) == "-LOADING not applied: down|")
        client.send("EVAL return 0", "PING")
        #expect(end(.unknown(GroupFailure(.unavailable, "down"))) == "")
        client.wait(.seconds(2))
        #expect(!client.channel.isActive)
    }

    @Test(arguments: [
        ("GET a", GroupRequest.Endurance.busyRunner), ("EVAL return 0", .busyRunner), ("BRPOP q 1", .outage),
        ("BLMOVE a b LEFT LEFT 0", .outage), ("XREAD BLOCK 5 STREAMS s $", .outage), ("XREAD STREAMS s 0", .busyRunner),
    ])
    func `only a blocking command outlasts an outage`(command: String, endurance: GroupRequest.Endurance) {
        client.send(command)
        let requests = groups.held.withLock { $0.map(\.request) }
        #expect(requests.map(\.outlasts) == [endurance])
    }

    @Test func `the second step of a blocked command can be withdrawn even if its time is over`() {
        var output = StepOutput()
        output.sequel = ["XREAD", "BLOCK", "5", "STREAMS", "s", "0-0"].map(ByteBuffer.init(string:))
        client.send("XREAD BLOCK 5 STREAMS s $")
        client.wait(.seconds(9))
        #expect(end(.done(output.encoded)) == "")
        let requests = groups.held.withLock { $0.map(\.request) }
        #expect(requests.map(\.patience) == [.nanoseconds(1)])
    }

    @Test func `commands can fail in the ways that clients retry`() throws {
        var configuration = RedisAPIConfiguration()
        configuration.isAtomic = true
        configuration.reconnectsInOutage = true
        let client = try TestConnection(configuration: configuration, groups: groups)
        func replies(to commands: String..., after outcome: GroupOutcome) -> String {
            for command in commands { client.send(command) }
            _ = end(outcome)
            return client.replies()
        }
        let down = GroupFailure(.unavailable, "down")
        #expect(
            replies(to: "INCR a", "DEL a", after: .notApplied(down))
                == "-LOADING not applied: down|-LOADING not applied: an earlier write of this connection has failed|")
        #expect(replies(to: "GET a", after: .unknown(down)) == "-LOADING not applied: down|")
        #expect(replies(to: "INCR a", after: .notApplied(GroupFailure(.full, "full"))) == "-REFUSED not applied: full|")
        var output = StepOutput()
        output.reply = .error("TRYAGAIN made up")
        #expect(replies(to: "EVAL return 0", after: .done(output.encoded)) == "-TRYAGAIN made up|")
        #expect(replies(to: "INCR a", "DEL a", after: .unknown(down)) == "" && sent.isEmpty)
        client.wait(.seconds(2))
        #expect(!client.channel.isActive)
    }

    @Test func `a write whose reply is lost does not invite a retry`() throws {
        var configuration = RedisAPIConfiguration()
        configuration.isAtomic = true
        configuration.reconnectsInOutage = true
        let client = try TestConnection(configuration: configuration, groups: groups)
        client.send("INCR a")
        _ = end(.unknown(GroupFailure(.tooLarge, "lost")))
        #expect(client.replies() == "-UNCERTAIN outcome unknown: lost|")
    }

    @Test func `a node that stops withdraws a blocked command, and delivers what that has taken meanwhile`() {
        client.send("BLPOP q 0")
        client.channel.pipeline.fireUserInboundEventTriggered(ChannelShouldQuiesceEvent())
        let (replies, withdrawals) = (client.replies(), groups.withdrawals.load(ordering: .relaxed))
        #expect(replies == "" && withdrawals == 1)
        #expect(reply(7) == ":7|" && !client.channel.isActive)
    }

    @Test(arguments: [false, true])
    func `a blocked command is withdrawn when its connection begins to close`(afterError: Bool) throws {
        try client.channel.pipeline.syncOperations.addHandler(SlowShutdown(), position: .first)
        client.send("BLPOP q 0", "BLPOP q 0")
        if afterError {
            client.channel.pipeline.fireErrorCaught(ChannelError.ioOnClosedChannel)
        } else {
            client.channel.close(promise: nil)
        }
        let withdrawals = groups.withdrawals.load(ordering: .relaxed)
        #expect(withdrawals == 1 && client.channel.isActive)
        #expect(end(.notApplied(GroupFailure(.expired, "withdrawn"))) == "" && sent.isEmpty)
        client.wait(.seconds(3))
    }

    @Test(arguments: [(100, 100, true), (20, 100, false), (100, 1000, false)])
    func `a client holds a job if it sends about as much as it has taken`(taken: Int, pushed: Int, holdsJob: Bool)
        throws
    {
        var output = StepOutput()
        output.reply = .bulk(ByteBuffer(repeating: 120, count: taken))
        output.hasWritten = true
        client.send("LPOP due")
        _ = end(.done(output.encoded))
        client.send("RPUSH q " + String(repeating: "x", count: pushed))
        let programs = groups.held.withLock { $0.map(\.request.program) }
        var program = try #require(programs.first)
        let step = try DatabaseStep(decoding: &program)
        #expect(step.options.contains(.holdsJob) == holdsJob)
    }

    @Test func `a full disk and a large value are called what they are`() throws {
        let lines = Mutex<[String]>([])
        var configuration = RedisAPIConfiguration()
        configuration.isAtomic = true
        configuration.inputByteLimit = 200_000
        configuration.warn = { line in lines.withLock { $0.append(line) } }
        let client = try TestConnection(configuration: configuration, groups: groups)
        client.send("RPUSH q 1")
        _ = end(.notApplied(GroupFailure(.full, "the disk is full")))
        #expect(client.replies() == "-REFUSED not applied: the disk is full|")
        let logged = lines.withLock { $0.joined() }
        #expect(logged.hasSuffix("RPUSH in atomic database 0 was not applied: the disk is full"))
        let reply = client.send("*3", "$5", "RPUSH", "$1", "q", "$100000", String(repeating: "x", count: 100_000))
        #expect(reply.hasPrefix("-REFUSED a command of 100033 bytes") && reply.contains("send smaller values"))
    }

    @Test(arguments: [("SET", "*3", true), ("RESTORE", "*4", false), ("RESTORE", "*200000", true)])
    func `a command beyond a limit is refused before it has arrived`(name: String, count: String, isRefused: Bool)
        throws
    {
        var configuration = RedisAPIConfiguration()
        configuration.isAtomic = true
        configuration.databases = DatabaseLimits(valueBytes: 1 << 20, time: .seconds(2)).raised(
            valueBytes: nil, time: .seconds(60), memory: 256 << 20)
        let client = try TestConnection(configuration: configuration, groups: groups)
        let reply = client.send(count, "$\(name.count)", name, "$1", "k", "$\(32 << 20)")
        #expect(isRefused ? reply.hasPrefix("-REFUSED") && reply.contains("--memory-limit") : reply.isEmpty, "\(reply)")
    }

    @Test func `a transaction does not run after a watch that has failed`() {
        client.send("WATCH a", "MULTI", "INCR a", "EXEC")
        #expect(end(.notApplied(GroupFailure(.busy, "busy"))) == "-TRYAGAIN not applied: busy|+OK|+QUEUED|*-1|")
    }

    /// Returns the series of a metric that are not 0, as `label label value`.
    private func counted(_ name: String = "commands_total") -> [String] {
        metrics.snapshot(node: nil, process: nil).text(in: .prometheus).split(separator: "\n")
            .filter { $0.hasPrefix("toystore_database_\(name)") && !$0.hasSuffix(" 0") }
            .map { line in line.matches(of: /["\s](\w+)/).map { String($0.output.1) }.joined(separator: " ") }.sorted()
    }

    @Test func `each command of a pipeline counts once, and a transaction once for its database`() {
        client.send("SELECT 2", "INCR a", "INCR b", "GET", "MULTI", "INCR a", "EXEC")
        _ = reply(1)
        _ = reply(2, 3)
        #expect(counted() == ["2 error 1", "2 ok 3", "none ok 3"])
    }

    @Test(arguments: [
        (GroupFailure.Kind.busy, "throttled"), (.unavailable, "failed"), (.full, "failed"), (.tooLarge, "error"),
    ])
    func `the cause of a failure decides how it counts`(kind: GroupFailure.Kind, outcome: String) {
        client.send("INCR a")
        _ = end(.notApplied(GroupFailure(kind, "")))
        #expect(counted() == ["0 \(outcome) 1"])
    }

    @Test func `a script cannot pass its error off as a failure, and counts even without a reply`() {
        var output = StepOutput()
        output.reply = .error("CLUSTERDOWN made up")
        client.send("EVAL return 0")
        _ = end(.done(output.encoded))
        client.send("EVAL return 0")
        _ = end(.unknown(GroupFailure(.unavailable, "down")))
        client.wait(.seconds(2))
        #expect(counted() == ["0 error 1", "0 failed 1"])
    }

    @Test func `the wait of a blocked command is not a latency`() {
        client.send("BLPOP q 0", "GET a")
        _ = reply(1)
        _ = reply(2)
        #expect(counted() == ["0 ok 2"])
        #expect(counted("command_duration_seconds_count") == ["0 1"])
    }

    @Test func `a client may leave a blocked command without an error`() {
        client.send("BLPOP q 0")
        client.channel.close(promise: nil)
        client.wait(.seconds(3))
        #expect(counted() == ["0 ok 1"])
    }

    @Test func `a refusal at the gate counts`() {
        client.api.gate.close()
        client.send("GET a")
        #expect(counted() == ["0 failed 1"])
    }

    @Test func `a damaged database can be flushed`() {
        client.send("FLUSHDB")
        #expect(end(.notApplied(GroupFailure(.damaged, "lost"))) == "" && sent == [["clear"]])
    }
}
