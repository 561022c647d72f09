import Coordinator
import NIOCore
import NodeGate
import RedisCommands

/// A command from when it is parsed until its reply is written.
final class PendingCommand {
    /// The version of the protocol at this point of the pipeline.
    let version: ProtocolVersion
    /// Where the command begins in the input of its connection.
    let position: Int
    /// The memory that the arguments and the operations of the first round take, in bytes.
    private(set) var requestBytes: Int
    /// The memory that the reply takes, or what has been collected for it, in bytes.
    private(set) var replyBytes = 0
    private(set) var reply: Reply?
    /// Whether the connection has to end instead of sending the reply.
    var endsConnection = false
    /// Whether a script has made the reply, which may then be any error.
    var hasReplyOfScript: Bool = false
    /// The query of this round, until it is asked.
    var query: Command.Query?
    /// The round at the atomic port, until it has its reply.
    var databaseOperation: DatabaseOperation?
    /// Whether later commands have to wait, because this one may take further rounds.
    private(set) var isBarrier = false
    /// Whether this is a `PUBLISH` that the node has got.
    private(set) var isPublishing: Bool = false
    /// Whether a request or a message has had an effect, or may have.
    var mayHaveWritten = false
    /// Whether a write has failed, and may still take effect.
    var hasUnsettledWrite = false
    /// The span, if the command is traced and has not been answered.
    var span: CommandSpan?
    /// `nil` unless this is the atomic port.
    var tally: CommandTally?
    /// The login at this point of the pipeline; `nil` if the node has no secret.
    var caller: Requester?

    var operations: [KeyOperation] = []
    private var combination = Command.Combination.any
    private var begunCount = 0
    private var finishedCount = 0
    private var results: [Reply] = []
    private var sum = 0
    private var error: String?
    private var hasWritten = false

    init(_ command: Command, version: ProtocolVersion, byteCount: Int, position: Int) {
        self.version = version
        self.position = position
        requestBytes = byteCount
        begin(command)
        requestBytes += databaseOperation?.program.readableBytes ?? 0
        for index in operations.indices { requestBytes += operations[index].byteCount }
    }

    /// Begins the next round.
    func begin(_ command: Command) {
        switch command {
        case .reply(.error(let text)) where hasWritten && Reply.error(text).invitesRetry:
            begin(.reply(Self.partialFailure(text)))
        case .reply(let reply):
            (self.reply, replyBytes, query, results) = (reply, reply.heldByteCount, nil, [])
        case .database(let operation):
            (databaseOperation, isBarrier) = (operation, isBarrier || operation.isBarrier)
            tally?.note(operation)
        case .query(let query):
            (self.query, isBarrier) = (query, true)
            if case .list(let listing, _) = query { replyBytes = listing.keptByteCount }
        case .keys(let operations, let combination):
            (self.operations, self.combination) = (operations, combination)
            (begunCount, finishedCount) = (0, 0)
            switch combination {
            case .any, .sum: break
            case .array, .assembled, .followed: results = Array(repeating: .null, count: operations.count)
            }
            if case .followed = combination { isBarrier = true }
        }
    }

    /// Ends the command before its next round, with an error that says that this round has had no effect.
    func cancel(with error: Reply) {
        guard hasWritten, case .error(let text) = error else { return begin(.reply(error)) }
        begin(.reply(Self.partialFailure(text)))
    }

    /// Notes that the node has got the message of this round. Later commands need not wait for a last round.
    func beginPublishing(isLastRound: Bool) {
        (isBarrier, isPublishing, mayHaveWritten) = (!isLastRound, isLastRound, true)
    }

    var hasFailed: Bool { error != nil }

    /// Whether there are operations to begin. After an error, the remaining ones are left out.
    var hasOperationsToBegin: Bool { error == nil && begunCount < operations.count }

    var operationsToBegin: ArraySlice<KeyOperation> { error == nil ? operations[begunCount...] : [] }

    var nextOperation: (kind: OperationOrder.Kind, key: ByteBuffer) {
        (operations[begunCount].kind, operations[begunCount].request.key)
    }

    /// Returns the index of the next operation, which counts as begun from now on.
    func beginOperation() -> Int {
        begunCount += 1
        return begunCount - 1
    }

    /// Records the result of an operation. If it was the last one, makes the reply or begins the next round.
    func finishOperation(at index: Int, with result: Reply) {
        finishedCount += 1
        if operations[index].endsConnection { endsConnection = true }
        if operations[index].mayHaveWritten { (mayHaveWritten, hasWritten) = (true, hasWritten || !result.isError) }
        record(result, at: index)
        guard finishedCount == begunCount, !hasOperationsToBegin else { return }
        if let error {
            let isPartial = hasWritten || mayHaveWritten && Reply.error(error).invitesRetry
            return reply = isPartial ? Self.partialFailure(error) : .error(error)
        }
        switch combination {
        case .any: reply = result
        case .array: reply = .array(results)
        case .sum: reply = .integer(sum)
        case .assembled(let assemble): begin(.reply(assemble(results)))
        case .followed(let next): begin(next(results))
        }
    }

    private static func partialFailure(_ error: String) -> Reply {
        Reply(.uncertain, "some keys may have been written, and another failed: \(error)")
    }

    private func record(_ result: Reply, at index: Int) {
        switch (result, combination) {
        case _ where hasFailed:
            break
        case (.error(let text), _):
            (error, results, replyBytes) = (text, [], text.utf8.count)
        case (.integer(let count), .sum):
            sum += count
        case (_, .any), (_, .sum):
            replyBytes = result.heldByteCount
        default:
            results[index] = result
            replyBytes += result.heldByteCount
        }
    }
}
