import Causality
import Coordinator
import StateMachines

/// Runs the operations of a batch, one after the other, on what clients see of a key.
///
/// Each write gets a dot of its own, although only the last one is stored: a context names one value.
struct Evaluation {
    /// The key after the operations so far, without a register.
    private(set) var object: Object
    /// Whether anything was written.
    private(set) var hasWritten = false
    private let actor: ActorID
    private let timestamp: HybridTimestamp
    private let wall: UInt64
    private let limits: SiblingLimits

    /// Begins with a copy, at a time in milliseconds since 1970. All writes get `timestamp`.
    init(of copy: Object, as actor: ActorID, timestamp: HybridTimestamp, wall: UInt64, limits: SiblingLimits) {
        object = copy.visible
        self.actor = actor
        self.timestamp = timestamp
        self.wall = wall
        self.limits = limits
    }

    /// Replaces expired values by a tombstone, so that a proposer with a slower clock does not find them again.
    mutating func buryExpiredValues() {
        if object.hasOnlyExpiredValues(at: wall) { _ = write(.tombstone, expiry: 0) }
    }

    /// Applies an operation, and returns its response.
    mutating func apply(_ operation: AtomicOperation) -> Response {
        let values = operation.siblings == .all ? object.liveSiblings(at: wall) : lastValue
        do throws(RequestFailure) {
            if operation.needsBytes, values.count > 1 { throw Self.hasSiblings }
            let old = values.first
            let isMet = holds(operation.condition, for: old)
            if isMet, operation.change == .none { return object.isEmpty ? .absent : .found(object.ended(at: wall)) }
            guard isMet, let result = try result(of: operation.change, on: old) else {
                guard operation.returnsOldValue else { throw .preconditionFailed }
                return old.map { .found(returning($0.content, of: $0.dot)) } ?? .absent
            }
            try checkLimits(of: result.content)
            let dot = write(result.content, expiry: result.expiry)
            if operation.returnsOldValue {
                return .written(dot: dot, object: old.map { returning($0.content, of: $0.dot) })
            }
            return .written(dot: dot, object: result.number.map { returning(Self.decimal($0), of: dot) })
        } catch {
            return .failed(error)
        }
    }

    private static let hasSiblings = RequestFailure.invalid(
        "the key has concurrent values: read them, and write one with the context of the read")

    private var lastValue: [Sibling] { object.latest(at: wall).map { [$0] } ?? [] }

    private func holds(_ condition: AtomicOperation.Condition, for old: Sibling?) -> Bool {
        switch condition {
        case .always: true
        case .absent: old == nil
        case .present: old != nil
        case .equals(let bytes): old?.value?.bytes == bytes
        case .unchanged(let context): Precondition.unchanged(since: context).holds(for: object, at: wall)
        }
    }

    /// Returns what a change writes, with the number that it returns, or `nil` if the key stays as it is.
    private func result(
        of change: AtomicOperation.Change, on old: Sibling?
    ) throws(RequestFailure) -> (content: Sibling.Content, expiry: UInt64, number: Int64?)? {
        let (contentType, expiry) = (old?.value?.contentType ?? "", old?.expiry ?? 0)
        switch change {
        case .none:
            return nil
        case .set(let bytes, let contentType, let next):
            return (.value(bytes, contentType: contentType), next?.time(from: wall) ?? expiry, nil)
        case .delete:
            // This includes values that a later write hides from Redis clients, but not from others.
            return object.isDeleted(at: wall) ? nil : (.tombstone, 0, nil)
        case .expire(let next):
            guard let old, next != .never || expiry != 0 else { return nil }
            return (old.content, next.time(from: wall), nil)
        case .increment(let amount):
            let (sum, overflows) = try Self.integer(in: old?.value?.bytes).addingReportingOverflow(amount)
            guard !overflows else { throw .invalid("increment or decrement would overflow") }
            return (Self.decimal(sum, contentType: contentType), expiry, sum)
        case .append(let more):
            var bytes = old?.value?.bytes ?? ByteBuffer()
            bytes.writeImmutableBuffer(more)
            return (.value(bytes, contentType: contentType), expiry, Int64(bytes.readableBytes))
        }
    }

    private func checkLimits(of content: Sibling.Content) throws(RequestFailure) {
        switch limits.refusal(of: content, on: object, seeing: .everythingHere) {
        case .valueTooLarge(let limit), .contentTypeTooLong(let limit), .objectTooLarge(let limit),
            .tooManySiblings(let limit), .contextTooLarge(let limit):
            throw .tooLarge(limit: limit)
        case nil:
            break
        }
    }

    private mutating func write(_ content: Sibling.Content, expiry: UInt64) -> Dot {
        hasWritten = true
        let isOver = expiry != 0 && expiry <= wall
        return object.write(
            isOver ? .tombstone : content, expiry: expiry, timestamp: timestamp, seeing: .everythingHere, as: actor)
    }

    /// The value has no expiry, so that no later clock takes it away from the client.
    private func returning(_ content: Sibling.Content, of dot: Dot) -> Object {
        Object(Sibling(dot: dot, timestamp: timestamp, content: content))
    }

    private static func decimal(_ number: Int64, contentType: String = "") -> Sibling.Content {
        .value(ByteBuffer(string: String(number)), contentType: contentType)
    }

    /// Reads only the form that ``decimal(_:contentType:)`` writes, as Redis does: no plus, space or leading zero.
    private static func integer(in bytes: ByteBuffer?) throws(RequestFailure) -> Int64 {
        guard let bytes else { return 0 }
        let text = bytes.readableBytes <= 20 ? String(buffer: bytes) : ""
        guard let number = Int64(text), String(number) == text else {
            throw .invalid("value is not an integer or out of range")
        }
        return number
    }
}

extension AtomicOperation {
    /// Whether the operation depends on which of several values it is given.
    fileprivate var needsBytes: Bool {
        if case .equals = condition { return true }
        return switch change {
        case .none, .delete, .set(_, _, .some): returnsOldValue
        case .set(_, _, nil), .expire, .increment, .append: true
        }
    }
}

extension Sibling {
    fileprivate var value: (bytes: ByteBuffer, contentType: String)? {
        if case .value(let bytes, let contentType) = content { (bytes, contentType) } else { nil }
    }
}
