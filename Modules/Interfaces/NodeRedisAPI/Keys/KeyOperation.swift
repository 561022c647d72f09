import Causality
import Coordinator
import NIOCore
import RedisCommands

/// What a command does with one key, as a state machine: a read, a plain write, an update, or a program.
struct KeyOperation {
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
        /// The second value is there for a `DEL` that may be a plain write.
        indirect case update(Update, CountedDelete?)
        case program(Origin)
    }

    /// The request that the node has to serve next.
    private(set) var request: KeyRequest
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
    private var stage: Stage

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
        request = .atomic(AtomicCommand(update.operation, on: key))
        (stage, kind) = (.update(update, update.operation.needsVote ? CountedDelete(of: key) : nil), update.kind)
    }

    init(
        running program: ByteBuffer, on key: ByteBuffer, if condition: AtomicOperation.Condition = .always,
        as origin: Origin, kind: OperationOrder.Kind
    ) {
        request = .atomic(AtomicCommand(AtomicOperation(.program(program), if: condition), on: key))
        (stage, self.kind) = (.program(origin), kind)
    }

    /// Whether the request is a get, which can be repeated.
    var isRead: Bool {
        if case .read = stage { true } else { false }
    }

    /// Whether the operation is a single get or put.
    var isPlainRequest: Bool {
        if case .write = stage { true } else { isRead }
    }

    /// The commands that run on the result of the request, if these are of a transaction.
    var transaction: ReadOnlyTransaction? {
        if case .read(.commands(let transaction)) = stage { transaction } else { nil }
    }

    /// Whether this is a write whose result can contain the value. That of `DEL` does not.
    var mayReturnOldValue: Bool {
        if case .update(let update, _) = stage { update.operation.returned == .oldValue } else { !isRead }
    }

    /// The memory that the operation takes besides the arguments of its command, in bytes.
    var byteCount: Int {
        guard case .atomic(let command) = request, case .program(let bytes) = command.operation.change else {
            return MemoryLayout<Self>.stride
        }
        return MemoryLayout<Self>.stride + bytes.capacity
    }

    /// Handles the response to ``request``. Returns the result, or `nil` if there is another request.
    ///
    /// - Parameters:
    ///   - response: The node's response.
    ///   - known: What the ``transaction`` has made of it, if there is one.
    ///   - sent: A time before the node got the request, in milliseconds since 1970.
    ///   - now: Returns the current time.
    mutating func receive(_ response: KeyResponse, known: Reply?, sentAt sent: UInt64, now: () -> UInt64) -> Reply? {
        guard case .update(let update, var delete?) = stage else {
            return result(of: response, known: known, sentAt: sent, now: now)
        }
        let step: CountedDelete.Step = delete.receive(response, now: now)
        stage = .update(update, delete)
        switch step {
        case .send(let next):
            request = next
            return nil
        case .done(let outcome):
            return result(of: outcome, known: nil, sentAt: sent, now: now)
        }
    }

    private mutating func result(of response: KeyResponse, known: Reply?, sentAt sent: UInt64, now: () -> UInt64)
        -> Reply
    {
        if case .failed(let failure) = response { return result(after: failure) }
        if response.dot != nil { mayHaveWritten = true }
        switch stage {
        case .read(let reading):
            let object: Object = if case .found(let object) = response { object } else { Object() }
            let latest: Int? = object.indexOfLatest(at: sent)
            isHit = latest != nil
            return known ?? reading.reply(for: object, latest: latest, at: sent, now: now)
        case .write:
            return mayHaveWritten ? .ok : Reply(.uncertain, "the node has answered a write like a read")
        case .update(let update, _):
            return update.reply(isWritten: response.dot != nil, with: response.returnedBytes)
        case .program(let origin):
            let replies: Reply = Reply(output: response.returnedBytes)
            return origin == .command || origin == .script ? replies.onlyElement : replies
        }
    }

    private mutating func result(after failure: RequestFailure) -> Reply {
        if failure.outcome == .unknown { mayHaveWritten = true }
        if kind != .read, [.uncertain, .tryAgain, .clusterDown].contains(ErrorCode(failure)) {
            unsettledOutcome = failure.outcome
        }
        switch (stage, failure) {
        case (.update(let update, _), .preconditionFailed):
            return update.reply(isWritten: false, with: nil)
        case (.program(.transaction), .preconditionFailed):
            return .nullArray
        case (.program(.script), _), (.program(.scriptWithMessages), _):
            // After an ordinary error of a script, django-redis silently does its work with GET and SET, and loses
            // increments. So a script fails as it does in Redis: with LOADING, or with the end of the connection.
            endsConnection = failure.outcome == .unknown
            let error = Reply(ofAtomicOperation: failure)
            return error.invitesRetry ? .error("LOADING not applied: \(failure)") : error
        case (.update(_, let delete), _) where delete?.isAtomic ?? true:
            return Reply(ofAtomicOperation: failure)
        case (.program, _):
            return Reply(ofAtomicOperation: failure)
        case (.read, _), (.write, _), (.update, _):
            return Reply(failure)
        }
    }
}
