import Causality
import Coordinator
import NIOCore
import RedisCommands

/// An atomic operation that a plain write can stand in for, and the way in which a command reports its outcome.
struct Update {
    enum Output {
        case ok
        /// 1 if anything was written, otherwise 0.
        case changed
        /// The value before the change, or null.
        case oldValue
        /// The result of the change, or 0 if nothing was written.
        case integer
    }

    let operation: AtomicOperation
    private let output: Output

    init(_ change: AtomicOperation.Change, returning output: Output, givesWay: AtomicOperation.GivingWay) {
        operation = AtomicOperation(change, returning: output == .oldValue ? .oldValue : .result, givesWay: givesWay)
        self.output = output
    }

    /// Whether only the expiry changes.
    var isOfExpiry: Bool {
        if case .expire = operation.change { true } else { false }
    }

    var kind: OperationOrder.Kind {
        if case .delete = operation.change { .atomic("del") } else { isOfExpiry ? .expiry : .atomic("set") }
    }

    /// Returns the reply, given the value in the node's response.
    func reply(isWritten: Bool, with value: ByteBuffer?) -> Reply {
        switch output {
        case .ok: .ok
        case .changed: .integer(isWritten ? 1 : 0)
        case .oldValue: .optional(value)
        case .integer: .integer(value?.decimal ?? 0)
        }
    }

    /// Returns the plain write that makes the change to what a read has found, or `nil` if the key stays as it is, and
    /// the reply.
    func plainWrite(over object: Object, at now: UInt64) -> ((content: Sibling.Content, expiry: Expiry)?, Reply) {
        let latest = object.latest(at: now)
        if output == .oldValue, latest?.isCollection == true { return (nil, .wrongType) }
        var write: (content: Sibling.Content, expiry: Expiry)?
        switch operation.change {
        case .set(let value, let contentType, let expiry):
            let old = latest?.expiry ?? 0
            write = (.value(value, contentType: contentType), expiry ?? (old == 0 ? .never : .at(milliseconds: old)))
        case .delete:
            // This includes values that a later write hides from Redis clients, but not from others.
            if !object.isDeleted(at: now) { write = (.tombstone, .never) }
            if output == .integer { return (write, .integer(latest == nil ? 0 : 1)) }
        case .expire(let expiry):
            guard let latest, expiry != .never || latest.expiry != 0 else { break }
            write = expiry != .never && expiry.time(from: now) <= now ? (.tombstone, .never) : (latest.content, expiry)
        case .none, .increment, .append, .program:
            preconditionFailure("\(operation.change) gives way, but has no plain write")
        }
        return (write, reply(isWritten: write != nil, with: latest?.value))
    }
}
