import Coordinator
import KeyQueries
import NodeGate
import RedisCommands

/// A command from when it is parsed until its reply is written.
final class PendingCommand {
    /// The maximum size of the values in one reply, in bytes. It only applies to commands with several keys.
    static let valueByteLimit = 64 << 20

    /// The version of the protocol at this point of the pipeline.
    let version: ProtocolVersion
    /// The memory that the arguments and the operations of the first round take, in bytes.
    private(set) var requestBytes: Int
    /// The size of the values that have been read for the reply, in bytes.
    private(set) var replyBytes = 0
    private(set) var reply: Reply?
    /// Whether the connection has to end instead of sending the reply.
    private(set) var endsConnection = false
    /// The query of this round, until it is asked.
    var query: Command.Query?
    /// Whether later commands have to wait, because this one may take further rounds.
    private(set) var isBarrier = false
    /// Whether this is a `PUBLISH` that the node has got.
    private(set) var isPublishing: Bool = false
    /// The span, if the command is traced and has not been answered.
    var span: CommandSpan?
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
    private var mayHaveWritten = false

    init(_ command: Command, version: ProtocolVersion, byteCount: Int) {
        self.version = version
        requestBytes = byteCount
        begin(command)
        requestBytes += operations.count * MemoryLayout<KeyOperation>.stride
    }

    /// Begins the next round.
    func begin(_ command: Command) {
        switch command {
        case .reply(.error(let text)) where hasWritten && Reply.error(text).invitesRetry:
            reply = Self.partialFailure(text)
        case .reply(let reply):
            (self.reply, replyBytes) = (reply, reply.valueByteCount)
        case .query(let query):
            (self.query, isBarrier) = (query, true)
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

    /// Returns the message if this is a `PUBLISH` that has not begun. Later commands need not wait for it any more.
    func beginPublishing() -> ChannelMessage? {
        guard case .publish(let message, then: nil) = query else { return nil }
        (query, isBarrier, isPublishing) = (nil, false, true)
        return message
    }

    /// Whether there are operations to begin. After an error, the remaining ones are left out.
    var hasOperationsToBegin: Bool { error == nil && begunCount < operations.count }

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
        .error("ERR some keys may have been written, and another failed: \(error)")
    }

    private func record(_ result: Reply, at index: Int) {
        // The elements of an array take memory even if they are empty.
        let size = if case .array = result { result.packedByteLimit } else { result.valueByteCount }
        switch (result, combination) {
        case (.error(let text), _):
            error = error ?? text
        case (.integer(let count), .sum):
            sum += count
        case (_, .any), (_, .sum):
            replyBytes += size
        case _ where replyBytes + size > Self.valueByteLimit:
            error = error ?? "ERR the values have more than \(Self.valueByteLimit) bytes together: ask for fewer keys"
        default:
            results[index] = result
            replyBytes += size
        }
    }
}
