import ConnectionAdmission
import RedisCommands

/// What one connection may hold, and how much of that counts in the budgets of all. Sizes are in bytes.
///
/// A command or a reply of the atomic port can be larger than a whole budget. Only a part of it counts, so that other
/// clients go on meanwhile, and still only a few connections can hold that much.
struct ConnectionLimits {
    /// The commands that may have to carry a value which is stored already.
    private static let movingCommands: Set<String> = ["restore", "restore-asking", "lrem", "srem", "zrem"]

    let inputBytes: Int
    let transactionBytes: Int
    let countedInputBytes: Int
    let countedReplyBytes: Int
    private let configuration: RedisAPIConfiguration

    init(_ configuration: RedisAPIConfiguration, unread: UnreadAnswers) {
        self.configuration = configuration
        guard let databases = configuration.databases else {
            inputBytes = configuration.inputByteLimit
            transactionBytes = configuration.commandByteLimit
            countedInputBytes = .max
            countedReplyBytes = .max
            return
        }
        transactionBytes = max(databases.transactionBytes, min(configuration.inputByteLimit, 32 << 20))
        // The arguments and their program exist together.
        inputBytes = 2 * (transactionBytes + DatabaseLimits.storedBytes)
        countedInputBytes = configuration.inputByteLimit / 8 * 5
        countedReplyBytes = unread.limit / max(databases.queueBytes / databases.stepBytes, 2)
    }

    /// Returns a parser. At the atomic port, it follows commands far beyond the limits, so that they can be skipped.
    func makeParser() -> CommandParser {
        let factor = configuration.databases == nil ? 1 : 4
        return CommandParser(
            argumentLimit: factor * configuration.argumentLimit, byteLimit: factor * configuration.commandByteLimit)
    }

    /// Returns the error for a command of the atomic port that is still arriving, and is too large already.
    func refusal(ofCommandIn parser: CommandParser, isInTransaction: Bool) -> Reply? {
        guard let databases = configuration.databases else { return nil }
        func refusal(_ limit: String) -> Reply {
            Reply(.refused, "a command has at most \(limit): send less at once (\(DatabaseLimits.stepAdvice))")
        }
        guard parser.argumentCount <= configuration.argumentLimit else {
            return refusal("\(configuration.argumentLimit) arguments")
        }
        guard parser.announcedByteCount > databases.stepBytes else { return nil }
        let moves = isInTransaction || Self.movingCommands.contains(parser.keyword)
        let limit = moves ? configuration.commandByteLimit : databases.stepBytes
        return parser.announcedByteCount > limit ? refusal("\(limit) bytes") : nil
    }
}
