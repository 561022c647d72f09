import Causality
import Coordinator
import DequeModule
import KeyQueries
import NIOCore
import NodeGate
import RedisCommands

/// The commands of one connection that have no reply on the wire yet. It decides what may begin, and does no I/O.
///
/// - Replies leave in the order of the commands.
/// - Operations on the same key run one after the other, in the order of the commands. Others overlap.
/// - A query runs alone, and no command begins while an earlier one may take another round.
/// - A `PUBLISH` waits for all earlier commands except other ones of its kind, whose order the node keeps.
struct Pipeline {
    /// An operation of a command.
    struct Step: Equatable {
        fileprivate let command: PendingCommand
        fileprivate let index: Int

        /// The request that the node has to serve for the operation.
        var request: Request { command.operations[index].request }
        var key: ByteBuffer { request.key }
        var caller: Requester? { command.caller }
        var mayReturnValue: Bool { command.operations[index].mayReturnValue }

        static func == (left: Step, right: Step) -> Bool { left.command === right.command && left.index == right.index }

        /// Runs `body` in the context of the command's span, if it has one.
        func inSpan(_ body: () -> Void) {
            guard let span = command.span else { return body() }
            span.trace(operation: index, body)
        }
    }

    enum Work {
        case serve(Step)
        case ask(Command.Query)
        case publish(ChannelMessage, PendingCommand)
    }

    /// The bounds of the number of commands, and of operations, that are in progress.
    static let windowLimits = 4...128
    /// The size of the arguments, and of the values in replies, that a pipeline aims to stay within, in bytes.
    static let byteTarget = 4 << 20

    private var commands = Deque<PendingCommand>()
    private var operations: KeyOrder = KeyOrder()
    /// The size of the largest recent value, which fades with each result. The first guess allows 16 operations.
    private var expectedValueBytes = byteTarget / 16
    /// The memory that the commands take without their replies, in bytes.
    private(set) var requestBytes = 0
    /// The size of the values in the replies, in bytes.
    private(set) var replyBytes = 0

    /// The version of the last reply that was written. A later `HELLO` may have been parsed already.
    private(set) var writtenVersion: ProtocolVersion = .resp2

    /// The reads that have found a value, and those that have not, since the connection has last reported them.
    var lookups = (hits: 0, misses: 0)

    var isEmpty: Bool { commands.isEmpty }

    /// The caller of the query that runs.
    var callerOfQuery: Requester? { commands.first?.caller }

    /// Whether the connection has to end in place of the next reply.
    var isCutShort: Bool { commands.first?.endsConnection == true }

    /// Whether another command may be appended.
    var hasRoom: Bool {
        guard let last = commands.last else { return true }
        return !last.isBarrier && !last.hasOperationsToBegin && commands.count < window
            && requestBytes + replyBytes < Self.byteTarget
    }

    /// The size of a value is not known before it is read, so fewer reads run at once if recent values were large.
    private var window: Int {
        min(
            max(Self.byteTarget / max(expectedValueBytes, 1), Self.windowLimits.lowerBound),
            Self.windowLimits.upperBound)
    }

    mutating func append(_ command: PendingCommand) {
        commands.append(command)
        requestBytes += command.requestBytes
        replyBytes += command.replyBytes
    }

    /// Returns the next thing that may begin.
    mutating func nextWork() -> Work? {
        guard let command = commands.last else { return nil }
        if command.isBarrier {
            if commands.dropLast().allSatisfy(\.isPublishing), let message = command.beginPublishing() {
                return .publish(message, command)
            }
            if commands.count == 1, let query = command.query.take() { return .ask(query) }
        }
        while command.hasOperationsToBegin, operations.count < window {
            let step = Step(command: command, index: command.beginOperation())
            if operations.append(step) { return .serve(step) }
        }
        return nil
    }

    /// Handles the response to a step's request, which was sent at a time in milliseconds since 1970. Returns the step
    /// that has the next request for the same key.
    mutating func receive(_ response: Response, for step: Step, sentAt sent: UInt64, now: () -> UInt64) -> Step? {
        let command = step.command
        if case .found(let object) = response {
            // The values are in memory even if the reply does not have them.
            expectedValueBytes = max(expectedValueBytes, object.valueByteCount)
        }
        guard let result = command.operations[step.index].receive(response, sentAt: sent, now: now) else { return step }
        if let isHit = command.operations[step.index].isHit {
            if isHit { lookups.hits += 1 } else { lookups.misses += 1 }
        }
        replyBytes -= command.replyBytes
        command.finishOperation(at: step.index, with: result)
        replyBytes += command.replyBytes
        expectedValueBytes = max(result.valueByteCount, expectedValueBytes - expectedValueBytes / 8)
        return operations.remove(step)
    }

    /// Goes on with the command whose query has been answered.
    mutating func finishQuery(with next: Command) {
        guard let command = commands.first else { return }
        replyBytes -= command.replyBytes
        command.begin(next)
        replyBytes += command.replyBytes
    }

    /// Removes the command of a query that has written its own output.
    mutating func finishQueryWithoutReply() {
        requestBytes -= commands.popFirst()?.requestBytes ?? 0
    }

    /// Removes the first command and writes its reply, if it has one. Returns that reply.
    mutating func writeNextReply(into output: inout ByteBuffer) -> Reply? {
        guard let command = commands.first, let reply = command.reply, !command.endsConnection else { return nil }
        command.span.take()?.end(with: reply)
        output.reserveCapacity(minimumWritableBytes: command.replyBytes + 32)
        reply.encode(as: command.version, into: &output)
        writtenVersion = command.version
        commands.removeFirst()
        requestBytes -= command.requestBytes
        replyBytes -= command.replyBytes
        return reply
    }

    /// Ends the spans of all commands, because they will not be answered.
    func abandonSpans() {
        for command in commands { command.span.take()?.abandon() }
    }
}
