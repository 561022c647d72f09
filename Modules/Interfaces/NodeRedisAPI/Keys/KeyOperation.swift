import Causality
import Coordinator
import NIOCore
import RedisCommands

/// What a command does with one key, as a state machine: a read, a plain write, an update, or a program.
///
/// An update may give way to a read. A plain write then takes its place, which has the read's
/// context, so it never replaces a value that the read has not seen. That alone would still hide such a value from
/// Redis clients, which get the last write. So the write also requires that the key is unchanged, and the operation
/// begins again if it is not.
struct KeyOperation {
    /// The number of plain writes that require an unchanged key. The next one does not, because the condition also
    /// fails at a coordinator that has missed a write, and a busy key should not starve an operation.
    static let conditionalAttempts = 4
    /// The number of plain writes after which a change of the expiry fails. All of them require an unchanged key,
    /// because they repeat the old value, which would undo a later write or delete.
    static let expiryAttempts = 16

    /// What a program is made from.
    enum Origin {
        /// The result is the command's reply.
        case command
        /// The result is the script's reply.
        case script
        /// The result is an array of the script's reply and its messages.
        case scriptWithMessages
        /// The result is an array of the replies, or a null array if the condition has failed.
        case transaction
    }

    /// What the request is for.
    private enum Stage {
        case read(Reading)
        case write
        case atomic(Update)
        /// The plain write in place of an update, and the result if it succeeds.
        case gaveWay(Update, Reply)
        case program(Origin)
    }

    /// The request that the node has to serve next.
    private(set) var request: Request
    /// What decides whether the operation overlaps with others.
    var kind: OperationOrder.Kind
    /// The outcome of a write that has failed and may still take effect, by itself or because clients repeat it.
    private(set) var unsettledOutcome: RequestFailure.Outcome?
    /// Whether a request has had an effect, or may have.
    private(set) var mayHaveWritten = false
    /// Whether a read has found a value; `nil` for other operations.
    private(set) var isHit: Bool?
    /// Whether the connection has to end instead of sending the result.
    private(set) var endsConnection = false
    /// The result of the ``transaction`` for the next response, if that is known already.
    var knownResult: Reply?
    private var stage: Stage
    private var attempts = 0

    init(reading: Reading, of key: ByteBuffer, options: RequestOptions) {
        var get = GetRequest(key: key, options: options)
        get.isStrictForRegisters = true
        (request, stage, kind) = (.get(get), .read(reading), .read)
    }

    init(writing value: ByteBuffer, to key: ByteBuffer, expiry: Expiry) {
        // Without a context, the put replaces every value that its quorum has.
        request = .put(
            PutRequest(key: key, content: .value(value, contentType: ""), seeing: .everythingHere, expiry: expiry))
        (stage, kind) = (.write, .plainWrite)
    }

    init(applying update: Update, to key: ByteBuffer) {
        (request, stage) = (.put(PutRequest(key: key, atomic: update.operation)), .atomic(update))
        kind = update.kind
    }

    init(
        running program: ByteBuffer, on key: ByteBuffer, if condition: AtomicOperation.Condition = .always,
        as origin: Origin, kind: OperationOrder.Kind
    ) {
        request = .put(PutRequest(key: key, atomic: AtomicOperation(.program(program), if: condition)))
        (stage, self.kind) = (.program(origin), kind)
    }

    /// Whether the request is a get, which can be repeated.
    var isRead: Bool {
        if case .read = stage { true } else { false }
    }

    /// The commands that run on the result of the request, if these are of a transaction.
    var transaction: ReadOnlyTransaction? {
        if case .read(.commands(let transaction)) = stage { transaction } else { nil }
    }

    /// Whether this is a write whose result can contain the value. That of `DEL` does not.
    var mayReturnOldValue: Bool {
        if case .atomic(let update) = stage { update.operation.returned == .oldValue } else { !isRead }
    }

    /// The memory that the operation takes besides the arguments of its command, in bytes.
    var byteCount: Int {
        guard case .program = stage, case .put(let put) = request, case .program(let bytes) = put.atomic?.change else {
            return MemoryLayout<Self>.stride
        }
        return MemoryLayout<Self>.stride + bytes.capacity
    }

    /// Handles the response to ``request``. Returns the result, or `nil` if there is another request.
    ///
    /// - Parameters:
    ///   - response: The node's response.
    ///   - sent: A time before the node got the request, in milliseconds since 1970.
    ///   - now: Returns the current time.
    mutating func receive(_ response: Response, sentAt sent: UInt64, now: () -> UInt64) -> Reply? {
        switch response {
        case .found(let object):
            return proceed(from: object, sentAt: sent, now: now)
        case .absent:
            return proceed(from: Object(), sentAt: sent, now: now)
        case .written(_, let returned):
            mayHaveWritten = true
            return switch stage {
            case .read, .write: .ok
            case .atomic(let update): update.reply(isWritten: true, with: returned?.latest(at: sent)?.value)
            case .gaveWay(_, let result): result
            case .program(let origin): Self.result(in: returned, for: origin)
            }
        case .failed(let failure):
            if failure.outcome == .unknown { mayHaveWritten = true }
            if kind != .read, [.uncertain, .tryAgain, .clusterDown].contains(ErrorCode(failure)) {
                unsettledOutcome = failure.outcome
            }
            return proceed(after: failure)
        }
    }

    private mutating func proceed(from object: Object, sentAt sent: UInt64, now: () -> UInt64) -> Reply? {
        switch stage {
        case .read(let reading):
            isHit = object.latest(at: sent) != nil
            return knownResult.take() ?? reading.reply(for: object, at: sent, now: now)
        case .program(let origin):
            return Self.result(in: object, for: origin)
        case .write, .gaveWay:
            return Reply(.uncertain, "the node has answered a write like a read")
        case .atomic(let update) where update.operation.givesWay == .never:
            return update.reply(isWritten: false, with: object.latest(at: sent)?.value)
        case .atomic(let update):
            let (write, result) = update.plainWrite(over: object, at: now())
            guard let write else { return result }
            attempts += 1
            let isConditional = update.isOfExpiry || attempts <= Self.conditionalAttempts
            request = .put(
                PutRequest(
                    key: request.key, content: write.content, seeing: .seen(object.context),
                    precondition: isConditional ? .unchanged(since: object.context) : .none, expiry: write.expiry))
            stage = .gaveWay(update, result)
            return nil
        }
    }

    private mutating func proceed(after failure: RequestFailure) -> Reply? {
        switch (stage, failure) {
        case (.atomic(let update), .preconditionFailed):
            return update.reply(isWritten: false, with: nil)
        case (.program(.transaction), .preconditionFailed):
            return .nullArray
        case (.program(.script), _), (.program(.scriptWithMessages), _):
            // After an ordinary error of a script, django-redis silently does its work with GET and SET, and loses
            // increments. So a script fails as it does in Redis: with LOADING, or with the end of the connection.
            endsConnection = failure.outcome == .unknown
            let error = Reply(ofAtomicOperation: failure)
            return error.invitesRetry ? .error("LOADING not applied: \(failure)") : error
        case (.atomic, _), (.program, _):
            return Reply(ofAtomicOperation: failure)
        case (.gaveWay, .preconditionFailed) where attempts == Self.expiryAttempts:
            unsettledOutcome = .notApplied
            return Reply(.tryAgain, "the key changes too often to set its expiry")
        case (.gaveWay(let update, _), .preconditionFailed):
            // The write that came between may have been an atomic one.
            (request, stage) = (.put(PutRequest(key: request.key, atomic: update.operation)), .atomic(update))
            return nil
        default:
            return Reply(failure)
        }
    }

    private static func result(in object: Object?, for origin: Origin) -> Reply {
        let replies = Reply(output: object?.siblings.first?.value)
        return origin == .command || origin == .script ? replies.onlyElement : replies
    }
}
