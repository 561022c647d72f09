import Causality
import Coordinator
import DequeModule
import KeyQueries
import NIOCore
import NodeGate
import NodeMetrics
import RedisCommands

/// The commands of one connection that have no reply on the wire yet. It decides what may begin, and does no I/O.
///
/// - Replies leave in the order of the commands.
/// - Operations on the same key run one after the other, in the order of the commands. Others overlap as far
///   as the ``OperationOrder`` allows.
/// - A query runs alone, and no command begins while an earlier one may take another round.
/// - A `PUBLISH` waits for all earlier commands except other ones of its kind, whose order the node keeps.
/// - A read whose result does not fit behind the earlier replies is repeated once those have been sent.
// A class, because the connection would otherwise copy all of it to read one property.
final class Pipeline {
    /// An operation of a command.
    struct Step {
        fileprivate let command: PendingCommand
        fileprivate let index: Int
        /// Its place in the ``KeyOrder``, which no other step has while this one is in progress.
        var tag: Int = 0

        /// The request that the node has to serve for the operation.
        var request: KeyRequest { command.operations[index].request }
        var key: ByteBuffer { request.key }
        var caller: Requester? { command.caller }
        /// Whether the step is a write that can return a value. The size of that has to be checked beforehand.
        var mayReturnOldValue: Bool { command.operations[index].mayReturnOldValue }
        var transaction: ReadOnlyTransaction? { command.operations[index].transaction }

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
        /// Something has been cancelled, so a command may have its reply.
        case reply
    }

    /// The bounds of the number of commands, and of operations, that are in progress.
    static let windowLimits = 4...128
    /// The size of the arguments, and of the values in replies, that a pipeline aims to stay within, in bytes.
    static let byteTarget = 4 << 20

    private var commands = Deque<PendingCommand>()
    /// The index of the first command that may have operations to begin.
    private var nextIndex = 0
    private var operations: KeyOrder = KeyOrder()
    private var order: OperationOrder
    /// The reads that have to be repeated. They count as in progress.
    private var deferred: [Step] = []
    private let budget: ReplyBudget
    /// Whether errors that invite a retry get the code `LOADING`.
    private let reportsLoading: Bool
    /// The size of the largest recent value, which fades with each result. The first guess allows 16 operations.
    private var expectedValueBytes = byteTarget / 16
    /// The memory that the commands take without their replies, in bytes.
    private(set) var requestBytes = 0
    /// The memory that the replies take, in bytes.
    private(set) var replyBytes = 0
    /// The number of bytes that the connection has received.
    private(set) var inputPosition = 0

    /// The version of the last reply that was written. A later `HELLO` may have been parsed already.
    private(set) var writtenVersion: ProtocolVersion = .resp2

    /// The reads that have found a value, and those that have not, since the connection has last reported them.
    var lookups = (hits: 0, misses: 0)

    init(within budget: ReplyBudget, allowsBulkLoads: Bool, reportsLoading: Bool) {
        self.budget = budget
        self.reportsLoading = reportsLoading
        order = OperationOrder(allowsBulkLoads: allowsBulkLoads)
    }

    var isEmpty: Bool { commands.isEmpty }

    /// The caller of the query that runs.
    var callerOfQuery: Requester? { commands.first?.caller }

    /// Whether the connection has to end in place of the next reply.
    var isCutShort: Bool { commands.first?.endsConnection == true }

    /// Whether another command may be appended.
    var hasRoom: Bool {
        guard let last = commands.last else { return true }
        return !last.isBarrier && commands.count < window && requestBytes + replyBytes < Self.byteTarget
    }

    /// The size of a value is not known before it is read, so fewer reads run at once if recent values were large.
    private var window: Int {
        min(
            max(Self.byteTarget / max(expectedValueBytes, 1), Self.windowLimits.lowerBound),
            Self.windowLimits.upperBound)
    }

    /// Notes that input has arrived, which may have the rest of a command that was refused before it was read.
    func noteInput(of byteCount: Int, continuesRefusedCommand: Bool) {
        inputPosition += byteCount
        if continuesRefusedCommand { order.extendFailures(to: inputPosition) }
    }

    func append(_ command: PendingCommand) {
        commands.append(command)
        requestBytes += command.requestBytes
        replyBytes += command.replyBytes
        checkReply(of: command, grownFrom: 0)
    }

    /// Returns the next thing that may begin, given the size of the large replies that the socket has not taken.
    func nextWork(unsentBytes: Int) -> Work? {
        guard let last = commands.last else { return nil }
        if unsentBytes == 0, let index = deferred.firstIndex(where: { $0.command === commands.first }) {
            return .serve(deferred.remove(at: index))
        }
        if let query = last.query, let work = begin(query, of: last) { return work }
        while operations.count < window {
            let command = commands[nextIndex]
            guard command.hasOperationsToBegin else {
                guard command !== last else { break }
                nextIndex += 1
                continue
            }
            let (kind, key) = command.nextOperation
            let decision = order.decide(on: kind, of: key, at: command.position) {
                Self.count(of: $0, waitingIn: commands[nextIndex...])
            }
            switch decision {
            case .wait:
                return nil
            case .cancel(let error):
                change(command) { $0.finishOperation(at: $0.beginOperation(), with: error) }
                return .reply
            case .begin:
                var step = Step(command: command, index: command.beginOperation())
                if operations.append(&step, key: key) { return .serve(step) }
            }
        }
        return nil
    }

    /// Returns whether the request of a step may join a series.
    func mayJoinSeries(_ step: Step) -> Bool {
        expectedValueBytes <= RequestSeries.valueByteLimit && step.command.span == nil
            && step.command.operations[step.index].isPlainRequest
    }

    /// Notes that the request of a step is about to be sent, at a time in milliseconds since 1970.
    func noteSending(of step: Step, at time: UInt64) { operations.noteSending(of: step, at: time) }

    /// Returns the step in progress that has a tag, and when its request was sent.
    func step(withTag tag: Int) -> (step: Step, sent: UInt64) { operations[tag] }

    /// Returns the number of operations of a kind that wait in a row, as far as that matters for a bulk load.
    private static func count(of kind: OperationOrder.Kind, waitingIn commands: Slice<Deque<PendingCommand>>) -> Int {
        let waiting = commands.lazy.flatMap(\.operationsToBegin).prefix(4 * OperationOrder.bulkLength)
        return waiting.prefix { $0.kind == kind || $0.kind.mayAccompany }.count { $0.kind == kind }
    }

    private func begin(_ query: Command.Query, of command: PendingCommand) -> Work? {
        guard case .publish(let message, let next) = query else {
            return commands.count == 1 ? command.query.take().map(Work.ask) : nil
        }
        guard next == nil ? commands.dropLast().allSatisfy(\.isPublishing) : commands.count == 1 else { return nil }
        command.query = nil
        if let error = order.cancellation(at: command.position) {
            command.tally?.blame = .failed
            change(command) { $0.cancel(with: error) }
            return .reply
        }
        command.beginPublishing(isLastRound: next == nil)
        return next == nil ? .publish(message, command) : .ask(query)
    }

    /// Handles the response to a step's request, which was sent at a time in milliseconds since 1970. Returns the step
    /// that has the next request for the same key. `known` is what the step's transaction has made of the response.
    func receive(
        _ response: KeyResponse, known: Reply?, for step: Step, sentAt sent: UInt64, now: () -> UInt64, unsentBytes: Int
    ) -> Step? {
        let (command, index) = (step.command, step.index)
        let valueBytes: Int = response.readByteCount
        // The values are in memory even if the reply does not have them.
        expectedValueBytes = max(expectedValueBytes, valueBytes)
        guard let whole = command.operations[index].receive(response, known: known, sentAt: sent, now: now) else {
            return step
        }
        let size = whole.packedByteLimit
        expectedValueBytes = max(size, expectedValueBytes - expectedValueBytes / 8)
        guard let result = admit(whole, of: size, for: step, unsentBytes: unsentBytes) else {
            deferred.append(step)
            return nil
        }
        if let isHit = command.operations[index].isHit {
            if isHit { lookups.hits += 1 } else { lookups.misses += 1 }
        }
        if let outcome = command.operations[index].unsettledOutcome {
            noteUnsettledWrite(of: command, isUncertain: outcome == .unknown)
        }
        order.finishOperation()
        change(command) { $0.finishOperation(at: index, with: result.detached(fromValuesOf: valueBytes)) }
        return operations.remove(step)
    }

    /// Returns a step's result if there is room for it, otherwise an error, or `nil` if the step has to be repeated.
    private func admit(_ result: Reply, of size: Int, for step: Step, unsentBytes: Int) -> Reply? {
        guard !ReplyBudget.isSmall(size, beside: replyBytes), !step.command.hasFailed else { return result }
        let (operation, isFirst) = (step.command.operations[step.index], step.command === commands.first)
        let verdict = budget.verdict(onReplyOf: step.command.replyBytes + size, isOfWrite: operation.mayHaveWritten)
        let backlog = unsentBytes + (isFirst ? 0 : replyBytes)
        return switch verdict {
        case .fits: operation.isRead && backlog >= Self.byteTarget ? nil : result
        case _ where operation.mayHaveWritten: ReplyBudget.dropped
        case .never: budget.tooLarge
        case .later: operation.isRead && (backlog > 0 || !isFirst) ? nil : ReplyBudget.noRoom
        }
    }

    /// Notes that a write of a command has failed, and may still take effect.
    func noteUnsettledWrite(of command: PendingCommand, isUncertain: Bool) {
        let isFirst = !exchange(&command.hasUnsettledWrite, with: true)
        order.noteFailure(isUncertain: isUncertain, isFirst: isFirst, at: command.position)
    }

    /// Goes on with the command whose query has been answered.
    func finishQuery(with next: Command) {
        if let command = commands.first { finish(command, with: next) }
    }

    /// Returns the next commands of the atomic port that can share a request.
    func nextDatabaseOperations() -> [(pending: PendingCommand, operation: DatabaseOperation)] {
        var (found, byteCount): ([(pending: PendingCommand, operation: DatabaseOperation)], Int) = ([], 0)
        for command in commands {
            guard !command.endsConnection else { break }
            guard let operation = command.databaseOperation else { continue }
            byteCount += operation.program.readableBytes
            if let first = found.first {
                guard !operation.isBarrier, byteCount <= Self.byteTarget / 4, first.pending.caller === command.caller,
                    first.operation.step.database == operation.step.database
                else { break }
            }
            found.append((command, operation))
        }
        return found
    }

    /// Returns the error for a command that must not overtake a failed write.
    func cancellation(of command: PendingCommand) -> Reply? { order.cancellation(at: command.position) }

    /// Goes on with a command whose round is over.
    func finish(_ command: PendingCommand, with next: Command) {
        // The output of one request is bounded, however many commands share it.
        if command.databaseOperation.take() != nil { expectedValueBytes = 0 }
        let earlierBytes = command.replyBytes
        change(command) { $0.begin(next) }
        checkReply(of: command, grownFrom: earlierBytes)
    }

    /// Makes a command fail if there is no room for what it has got without an operation.
    private func checkReply(of command: PendingCommand, grownFrom earlierBytes: Int) {
        guard !ReplyBudget.isSmall(command.replyBytes - earlierBytes, beside: 0), !command.mayHaveWritten else {
            return
        }
        let verdict = budget.verdict(onReplyOf: command.replyBytes)
        guard verdict != .fits else { return }
        if verdict == .later { command.tally?.blame = .throttled }
        let error = verdict == .never ? budget.tooLarge : ReplyBudget.noRoom
        change(command) { $0.begin(.reply(error)) }
    }

    /// Changes a command, and keeps ``replyBytes`` up to date.
    private func change(_ command: PendingCommand, _ body: (PendingCommand) -> Void) {
        replyBytes -= command.replyBytes
        body(command)
        replyBytes += command.replyBytes
    }

    /// Gives a `PUBLISH` its reply.
    func finishPublishing(_ command: PendingCommand, with reply: Reply) {
        change(command) { $0.begin(.reply(reply)) }
    }

    /// Removes the command of a query that has written its own output.
    func finishQueryWithoutReply() {
        removeFirst()
    }

    /// Removes the first command and writes its reply, if it has one. Returns that reply.
    func writeNextReply(into output: inout ByteBuffer) -> Reply? {
        guard let command = commands.first, var reply = command.reply, !command.endsConnection else { return nil }
        if reportsLoading, !command.hasReplyOfScript { reply = reply.asLoading }
        command.span.take()?.end(with: reply)
        output.reserveCapacity(minimumWritableBytes: reply.packedByteLimit + 32)
        reply.encode(as: command.version, into: &output)
        writtenVersion = command.version
        removeFirst()
        return reply
    }

    private func removeFirst() {
        guard let command = commands.popFirst() else { return }
        command.tally.take()?.finish(with: command.reply ?? .ok)
        nextIndex = max(nextIndex - 1, 0)
        requestBytes -= command.requestBytes
        replyBytes -= command.replyBytes
        if command.hasUnsettledWrite { order.noteAnsweredFailure(at: inputPosition) }
        if commands.isEmpty { order.pause(at: inputPosition) }
    }

    /// Ends the spans and tallies of all commands, because they will not be answered.
    func abandon() {
        for command in commands {
            command.span.take()?.abandon()
            command.tally.take()?.finish(with: command.reply)
        }
    }
}
