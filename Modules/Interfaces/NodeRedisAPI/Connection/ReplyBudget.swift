import ConnectionAdmission
import NIOCore
import RedisCommands

/// Decides whether a connection may keep a result for a reply. What it keeps counts as unread from then on.
///
/// The size of a result is not known before it exists, so the budget can be exceeded by one for each event loop.
struct ReplyBudget {
    enum Verdict {
        case fits
        /// Other replies have to be read first.
        case later
        /// The reply would be too large even at an idle node.
        case never
    }

    /// The size up to which a value is returned even if the budget is used up, in bytes. So clients that leave large
    /// replies unread do not make the reads of all other Redis clients fail.
    static let smallValueBytes = 4 << 10
    /// The size of such values that a connection may hold, in bytes.
    private static let allowance = 64 << 10
    /// The size up to which a result takes less than its operation, which the budget for commands has counted.
    private static let tinyResultBytes = 256

    static let noRoom = Reply(.tryAgain, "too many replies of this node are unread; try again later")
    static let dropped = Reply(.uncertain, "the command has run, but the node does not have the memory for its reply")

    /// The maximum size of one reply, in bytes.
    let replyByteLimit: Int
    private let unread: UnreadAnswers

    init(within unread: UnreadAnswers, valueByteLimit: Int, limitsEachReply: Bool) {
        self.unread = unread
        replyByteLimit = limitsEachReply ? max(min(unread.limit, 64 << 20), 4 * valueByteLimit) : .max
    }

    var tooLarge: Reply {
        Reply(.refused, "the reply would have more than \(replyByteLimit) bytes: ask for fewer keys or elements")
    }

    /// Returns whether a result is exempt from the budget, at a connection whose replies hold some bytes already.
    static func isSmall(_ size: Int, beside held: Int) -> Bool {
        size <= tinyResultBytes || size <= smallValueBytes + tinyResultBytes && held <= allowance
    }

    /// Judges a result that is not small.
    ///
    /// - Parameters:
    ///   - size: The size of the reply with that result, in bytes.
    ///   - isOfWrite: Whether the result cannot be had again. Such results may take the budget a second time.
    func verdict(onReplyOf size: Int, isOfWrite: Bool = false) -> Verdict {
        guard size <= replyByteLimit else { return .never }
        return unread.haveRoom || isOfWrite && unread.byteCount - unread.limit < replyByteLimit ? .fits : .later
    }
}

extension Reply {
    /// Returns the reply in memory of its own if it is a small part of values that it would otherwise keep alive.
    func detached(fromValuesOf byteCount: Int) -> Reply {
        guard byteCount > ReplyBudget.smallValueBytes, case 1..<byteCount / 2 = heldByteCount else { return self }
        return (try? Reply(unpacking: packed)) ?? self
    }
}
