import Causality
import Coordinator
import NIOCore
import RedisCommands

/// What a command does with one key, as a state machine: a read, a plain write, or an atomic operation.
///
/// An atomic operation with a fallback may give way to a read. A plain write then takes its place, which has the read's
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

    /// What the request is for.
    private enum Stage {
        case read(KeyProperty)
        case write
        case atomic(Update)
        /// The plain write in place of an update, and the result if it succeeds.
        case gaveWay(Update, Reply)
    }

    /// The request that the node has to serve next.
    private(set) var request: Request
    /// Whether a request has had an effect, or may have.
    private(set) var mayHaveWritten = false
    private var stage: Stage
    private var attempts = 0

    init(reading property: KeyProperty, of key: ByteBuffer, options: RequestOptions) {
        var get = GetRequest(key: key, options: options)
        get.isStrictForRegisters = true
        (request, stage) = (.get(get), .read(property))
    }

    init(writing value: ByteBuffer, to key: ByteBuffer, expiry: Expiry) {
        request = .put(PutRequest(key: key, content: .value(value, contentType: ""), expiry: expiry))
        stage = .write
    }

    init(applying update: Update, to key: ByteBuffer) {
        (request, stage) = (.put(PutRequest(key: key, atomic: update.operation)), .atomic(update))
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
            }
        case .failed(let failure):
            if failure.outcome == .unknown { mayHaveWritten = true }
            return proceed(after: failure)
        }
    }

    private mutating func proceed(from object: Object, sentAt sent: UInt64, now: () -> UInt64) -> Reply? {
        switch stage {
        case .read(let property):
            return property.reply(for: object, at: sent, now: now)
        case .write, .gaveWay:
            return .error("ERR the node has answered a write like a read")
        case .atomic(let update) where update.operation.fallback == .never:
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
        case (.atomic, _):
            return Reply(ofAtomicOperation: failure)
        case (.gaveWay, .preconditionFailed) where attempts == Self.expiryAttempts:
            return .error("TRYAGAIN the key changes too often to set its expiry")
        case (.gaveWay(let update, _), .preconditionFailed):
            // The write that came between may have been an atomic one.
            (request, stage) = (.put(PutRequest(key: request.key, atomic: update.operation)), .atomic(update))
            return nil
        default:
            return Reply(failure)
        }
    }
}
