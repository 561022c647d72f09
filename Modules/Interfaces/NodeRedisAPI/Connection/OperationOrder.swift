import NIOCore
import RedisCommands

/// Decides which operations of a ``Pipeline`` may overlap although they have different keys.
///
/// Clients take and release locks, and announce their writes, with atomic writes. So operations form *runs* of one
/// kind, and a run begins when the one before it has ended. Reads and plain writes are one kind, and always overlap.
/// The atomic writes of a run overlap only if they are so many that they are a bulk load.
struct OperationOrder {
    enum Kind: Equatable {
        case read
        case plainWrite
        /// A change of the expiry.
        case expiry
        /// Any other write that may be atomic, by the name of its command.
        indirect case atomic(String)
        /// A script that may write, by its source.
        indirect case script(ByteBuffer)

        var isPlain: Bool {
            switch self {
            case .read, .plainWrite: true
            case .expiry, .atomic, .script: false
            }
        }

        /// Whether an operation belongs to the run of the one before it if it has the same key. A bulk load often sets
        /// an expiry after each write.
        var mayAccompany: Bool { self == .read || self == .expiry }
    }

    enum Decision {
        case begin
        case wait
        /// The operation must not begin, and has this result.
        case cancel(Reply)
    }

    /// The number of writes from which a run is a bulk load.
    static let bulkLength = 8

    /// The failed writes that may still take effect, by themselves or because the client repeats them. What has been
    /// sent behind them would then have overtaken them.
    private struct Failures {
        var areUncertain = false
        var lastRun = 0
        /// The number of commands with such a write whose reply has not been written.
        var unanswered = 0
        /// The position in the input up to which the client has sent its commands without knowing of them.
        var horizon = 0
    }

    private let allowsBulkLoads: Bool
    private var run = (number: 0, kind: Kind.plainWrite, length: 0, isBulk: false)
    /// The key of the last operation, unless that is a read among plain ones, which an expiry must not follow at once.
    private var lastKey: ByteBuffer?
    /// How far the input had arrived when all commands were answered; `nil` if an operation has followed.
    private var pausedAt: Int?
    private var inProgress = 0
    private var failures = Failures()

    init(allowsBulkLoads: Bool) {
        self.allowsBulkLoads = allowsBulkLoads
    }

    /// Decides on the next operation, and counts it as in progress if it may begin.
    ///
    /// - Parameters:
    ///   - kind: The kind of the operation.
    ///   - key: Its key.
    ///   - position: Where its command begins in the input.
    ///   - waiting: Returns the number of operations of a kind that wait in a row, beginning with this one.
    mutating func decide(on kind: Kind, of key: ByteBuffer, at position: Int, waiting: (Kind) -> Int) -> Decision {
        if let pause = pausedAt.take(), position >= pause { run = (run.number + 1, .plainWrite, 0, false) }
        let isAlike = kind.isPlain ? run.kind.isPlain : kind == run.kind
        var continuesRun = isAlike || kind.mayAccompany && key == lastKey
        let overlaps = isAlike && kind.isPlain || continuesRun && isBulkLoad(waiting: waiting)
        // Outside of a bulk load, later plain writes wait for an expiry too.
        if !overlaps, run.kind.isPlain { continuesRun = false }
        guard overlaps || inProgress == 0 else { return .wait }
        // Plain writes stay available, and the writes of one bulk load have no order to keep.
        if !kind.isPlain, !overlaps || failures.lastRun != run.number, let error = cancellation(at: position) {
            return .cancel(error)
        }
        if !continuesRun { run = (run.number + 1, kind.isPlain ? .plainWrite : kind, 0, false) }
        if kind == run.kind { run.length += 1 }
        (lastKey, inProgress) = (kind == .read && run.kind.isPlain ? nil : key, inProgress + 1)
        return .begin
    }

    private mutating func isBulkLoad(waiting: (Kind) -> Int) -> Bool {
        if allowsBulkLoads, !run.isBulk { run.isBulk = run.length + waiting(run.kind) >= Self.bulkLength }
        return run.isBulk
    }

    mutating func finishOperation() {
        inProgress -= 1
    }

    /// Notes that all commands have been answered. The run ends unless its next one has arrived already.
    mutating func pause(at position: Int) {
        (pausedAt, lastKey) = (position, nil)
    }

    /// Notes a failed write that may still take effect.
    ///
    /// - Parameters:
    ///   - isUncertain: Whether its outcome is unknown.
    ///   - isFirst: Whether it is the first such write of its command.
    ///   - position: Where that command begins in the input.
    mutating func noteFailure(isUncertain: Bool, isFirst: Bool, at position: Int) {
        failures.areUncertain = isUncertain || failures.areUncertain && cancellation(at: position) != nil
        failures.lastRun = run.number
        if isFirst { failures.unanswered += 1 }
    }

    /// Notes that the reply to a command with such a write was written when the input had reached a position.
    mutating func noteAnsweredFailure(at position: Int) {
        failures.unanswered -= 1
        extendFailures(to: position)
    }

    mutating func extendFailures(to position: Int) {
        failures.horizon = position
    }

    /// Returns the error for a command that must not overtake a failed write; `nil` if there is no such write.
    func cancellation(at position: Int) -> Reply? {
        guard failures.unanswered > 0 || position < failures.horizon else { return nil }
        // A client that repeats the earlier write repeats this one after it. Otherwise it must not.
        return failures.areUncertain
            ? Reply(.refused, "not applied: the outcome of an earlier write of this connection is unknown")
            : Reply(.tryAgain, "not applied: an earlier write of this connection has failed")
    }
}
