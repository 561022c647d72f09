import Coordinator
import RedisCommands

/// A command from when it is parsed until its reply is written.
final class PendingCommand {
    /// The maximum size of the values in one reply, in bytes. It only applies to commands with several keys.
    static let valueByteLimit = 64 << 20

    /// The version of the protocol at this point of the pipeline.
    let version: ProtocolVersion
    /// The memory that the arguments and operations take, in bytes.
    let requestBytes: Int
    /// The size of the values that have been read for the reply, in bytes.
    private(set) var replyBytes = 0
    private(set) var reply: Reply?
    /// The question about all keys, until it is asked.
    var query: Command.Query?
    let isQuery: Bool
    /// The span, if the command is traced and has not been answered.
    var span: CommandSpan?

    var operations: [KeyOperation] = []
    private var combination = Command.Combination.any
    private var begunCount = 0
    private var finishedCount = 0
    private var results: [Reply] = []
    private var sum = 0
    private var error: String?
    private var mayHaveWritten = false

    init(_ command: Command, version: ProtocolVersion, byteCount: Int) {
        switch command {
        case .reply(let reply): self.reply = reply
        case .query(let query): self.query = query
        case .keys(let operations, let combination):
            self.operations = operations
            self.combination = combination
            if combination == .array { results = Array(repeating: .null, count: operations.count) }
        }
        self.version = version
        isQuery = query != nil
        requestBytes = byteCount + operations.count * MemoryLayout<KeyOperation>.stride
    }

    /// Whether there are operations to begin. After an error, the remaining ones are left out.
    var hasOperationsToBegin: Bool { error == nil && begunCount < operations.count }

    /// Returns the index of the next operation, which counts as begun from now on.
    func beginOperation() -> Int {
        begunCount += 1
        return begunCount - 1
    }

    /// Records the result of an operation, and makes the reply if it was the last one.
    func finishOperation(at index: Int, with result: Reply) {
        finishedCount += 1
        if operations[index].mayHaveWritten { mayHaveWritten = true }
        switch (result, combination) {
        case (.error(let text), _): error = error ?? text
        case (.integer(let count), .sum): sum += count
        case (_, .array) where replyBytes + result.valueByteCount > Self.valueByteLimit:
            error = error ?? "ERR the values have more than \(Self.valueByteLimit) bytes together: ask for fewer keys"
        case (_, .array):
            results[index] = result
            replyBytes += result.valueByteCount
        default: replyBytes += result.valueByteCount
        }
        guard finishedCount == begunCount, !hasOperationsToBegin else { return }
        if let error {
            let isPartial = mayHaveWritten && Reply.error(error).invitesRetry
            return reply = .error(
                isPartial ? "ERR some keys may have been written, and another failed: \(error)" : error)
        }
        reply =
            switch combination {
            case .any: result
            case .array: .array(results)
            case .sum: .integer(sum)
            }
    }

    func finishQuery(with reply: Reply) {
        self.reply = reply
        replyBytes = reply.valueByteCount
    }
}
