import Causality
import Coordinator
import NIOCore

/// What a command does with one key, as a state machine: a read, a write, or a read and a write that depends on it.
///
/// A write that follows a read has the read's context, so it never replaces a value that the read has not seen. That
/// alone would still hide such a value from Redis clients, which get the last write. So the write also requires that
/// the key is unchanged, and the operation begins again if it is not.
struct KeyOperation {
    /// What the operation writes.
    enum Change {
        case none
        /// A new value. Without an expiry, it inherits that of the old value.
        case set(ByteBuffer, Expiry?)
        /// The same value with another expiry.
        case expire(Expiry)
        case delete
    }

    /// What the operation returns. All of it describes the key before the change.
    enum Output {
        case ok, value, exists, length, type, siblings
        /// Whether the operation has written anything.
        case changed
        case timeToLive(TimeUnit)
        case expiryTime(TimeUnit)
        /// This error, or null if the key has no value.
        case errorIfPresent(String)
    }

    /// The number of writes that require an unchanged key. The next one does not, because the condition also fails at a
    /// coordinator that has missed a write, and a busy key should not starve an operation.
    static let conditionalAttempts = 4
    /// The number of writes after which a change of the expiry fails. All of them require an unchanged key, because
    /// they repeat the old value, which would undo a later write or delete.
    static let expiryAttempts = 16

    /// The request that the node has to serve next.
    private(set) var request: Request
    private let change: Change
    private let output: Output
    /// The result, if the write succeeds.
    private var result = Reply.ok
    private var attempts = 0

    init(_ key: ByteBuffer, _ change: Change = .none, returning output: Output) {
        self.change = change
        self.output = output
        if case .set(let value, let expiry?) = change, case .ok = output {
            request = .put(PutRequest(key: key, content: .value(value, contentType: ""), expiry: expiry))
        } else {
            request = .get(GetRequest(key: key))
        }
    }

    private var isExpiry: Bool {
        if case .expire = change { true } else { false }
    }

    /// Handles the response to ``request`` at a time in milliseconds since 1970. Returns the result, or `nil` if there
    /// is another request.
    mutating func receive(_ response: Response, at now: UInt64) -> Reply? {
        switch response {
        case .found(let object):
            return proceed(from: object, at: now)
        case .absent:
            return proceed(from: Object(), at: now)
        case .written:
            return result
        case .failed(.preconditionFailed) where attempts == Self.expiryAttempts:
            return .error("TRYAGAIN the key changes too often to set its expiry")
        case .failed(.preconditionFailed) where isExpiry || attempts <= Self.conditionalAttempts:
            request = .get(GetRequest(key: request.key))
            return nil
        case .failed(let failure):
            return Reply(failure)
        }
    }

    private mutating func proceed(from object: Object, at now: UInt64) -> Reply? {
        let latest = object.latest(at: now)
        guard let (content, expiry) = write(over: object, latest: latest, at: now) else {
            return describe(object, latest: latest, isChanged: false, at: now)
        }
        result = describe(object, latest: latest, isChanged: true, at: now)
        attempts += 1
        let isConditional = isExpiry || attempts <= Self.conditionalAttempts
        request = .put(
            PutRequest(
                key: request.key, content: content, seeing: .seen(object.context),
                precondition: isConditional ? .unchanged(since: object.context) : .none,
                expiry: expiry))
        return nil
    }

    /// Returns what has to be written, or `nil` if the key stays as it is.
    private func write(over object: Object, latest: Sibling?, at now: UInt64) -> (Sibling.Content, Expiry)? {
        switch change {
        case .none:
            return nil
        case .set(let value, let expiry):
            let old = latest?.expiry ?? 0
            return (.value(value, contentType: ""), expiry ?? (old == 0 ? .never : .at(milliseconds: old)))
        case .delete:
            // This includes values that a later write hides from Redis clients, but not from others.
            return object.isDeleted(at: now) ? nil : (.tombstone, .never)
        case .expire(let expiry):
            guard let latest, expiry != .never || latest.expiry != 0 else { return nil }
            return expiry != .never && expiry.time(from: now) <= now ? (.tombstone, .never) : (latest.content, expiry)
        }
    }

    private func describe(_ object: Object, latest: Sibling?, isChanged: Bool, at now: UInt64) -> Reply {
        func expiry(since origin: UInt64, in unit: TimeUnit) -> Reply {
            guard let latest else { return .integer(-2) }
            return .integer(latest.expiry == 0 ? -1 : unit.count(rounding: latest.expiry - origin))
        }
        return switch output {
        case .ok: .ok
        case .value: latest?.value.map(Reply.bulk) ?? .null
        case .exists: .integer(latest == nil ? 0 : 1)
        case .length: .integer(latest?.value?.readableBytes ?? 0)
        case .type: .status(latest == nil ? "none" : "string")
        case .changed: .integer(isChanged ? 1 : 0)
        case .timeToLive(let unit): expiry(since: now, in: unit)
        case .expiryTime(let unit): expiry(since: 0, in: unit)
        case .errorIfPresent(let text): latest == nil ? .null : .error(text)
        case .siblings: .array(object.isDeleted(at: now) ? [] : Self.siblings(of: object.ended(at: now)))
        }
    }

    /// Describes each sibling, beginning with the one that `GET` returns.
    private static func siblings(of object: Object) -> [Reply] {
        object.siblings.sorted { ($0.timestamp, $0.dot) > ($1.timestamp, $1.dot) }.map { sibling in
            .fields([
                "value": sibling.value.map(Reply.bulk) ?? .null,
                "written": .integer(Int(clamping: sibling.timestamp.milliseconds)),
                "expires": .integer(sibling.expiry == 0 ? -1 : Int(clamping: sibling.expiry)),
            ])
        }
    }
}

extension Sibling {
    /// The value, or `nil` for a tombstone.
    var value: ByteBuffer? {
        if case .value(let bytes, _) = content { bytes } else { nil }
    }
}
