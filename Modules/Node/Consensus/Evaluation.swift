import Causality
import Coordinator
import PlantedBugs
import StateMachines

/// Runs the operations of a batch, one after the other, on what clients see of a key.
///
/// Each write gets a dot of its own, although only the last one is stored: a context names one value.
struct Evaluation {
    /// The key after the operations so far, without a register.
    private(set) var object: Object
    /// Whether anything was written.
    private(set) var hasWritten = false
    /// The size of the programs' outputs so far.
    private(set) var outputByteCount: Int = 0
    private let actor: ActorID
    private let timestamp: HybridTimestamp
    private let wall: UInt64
    private let agreement: CommonTime.Agreement
    private let limits: SiblingLimits
    private let refusalOfGrowth: RequestFailure?
    private let interpreter: ProgramInterpreter?

    /// Begins with a copy, at a time in milliseconds since 1970. All writes get `timestamp`.
    init(
        of copy: Object, as actor: ActorID, timestamp: HybridTimestamp, wall: UInt64,
        agreement: CommonTime.Agreement = .vouched, limits: SiblingLimits, refusalOfGrowth: RequestFailure? = nil,
        interpreter: ProgramInterpreter? = nil
    ) {
        object = copy.visible
        self.actor = actor
        self.timestamp = timestamp
        self.wall = wall
        self.agreement = agreement
        self.limits = limits
        self.refusalOfGrowth = refusalOfGrowth
        self.interpreter = interpreter
    }

    /// Replaces expired values by a tombstone, so that a proposer with a slower clock does not find them again.
    /// A reader may have found them expired at a later time than the proposer's.
    private mutating func buryExpiredValues(readerTime: UInt64) {
        if object.hasOnlyExpiredValues(at: max(wall, readerTime)) { _ = write(.tombstone, expiry: 0) }
    }

    /// Returns whether the time is known well enough to tell if the value has expired. A reader's time counts only if
    /// it may be right: what is buried does not come back.
    private func canJudgeExpiry(readerTime: UInt64) -> Bool {
        guard object.siblings.contains(where: { $0.expiry != 0 && $0.content != .tombstone }) else { return true }
        guard let latest = CommonTime(wall, agreement).latest else { return false }
        let bound: UInt64 = latest + 2 * UInt64(ClusterClock.tolerance)
        return object.isDeleted(at: min(readerTime, bound)) == object.isDeleted(at: readerTime)
    }

    /// Applies an operation, and returns its response.
    mutating func apply(_ operation: AtomicOperation) -> KeyResponse {
        guard canJudgeExpiry(readerTime: operation.readerTime) else { return .failed(Self.clocksAreUnread) }
        if !PlantedBug.expiryIsNotVoted.isPlanted { buryExpiredValues(readerTime: operation.readerTime) }
        let values = operation.siblings == .all ? allValues : lastValue
        do throws(RequestFailure) {
            if operation.needsOneValue, values.count > 1 { throw Self.hasSiblings }
            let old = values.first
            if operation.readsBytes, old?.isStructured == true { throw .valueIsStructured }
            let isMet = holds(operation.condition, for: old)
            if isMet, case .program(let program) = operation.change { return try run(program, on: old) }
            if isMet, operation.change == .none { return object.isEmpty ? .absent : .found(object.ended(at: wall)) }
            guard isMet, let result = try result(of: operation.change, on: old) else {
                guard operation.returned == .oldValue else { throw .preconditionFailed }
                return old?.value.map { .returned($0.bytes, contentType: $0.contentType, dot: nil) } ?? .absent
            }
            try check(result.content, expiry: result.expiry, replacing: old)
            let dot = write(result.content, expiry: result.expiry)
            let returned: KeyResponse? =
                switch operation.returned {
                case .result: result.number.map { .returned(ByteBuffer(string: $0), dot: dot) }
                case .oldValue: old?.value.map { .returned($0.bytes, contentType: $0.contentType, dot: dot) }
                case .object: .written(dot: dot, object: object)
                }
            return returned ?? .written(dot: dot, object: nil)
        } catch {
            return .failed(error)
        }
    }

    private mutating func run(_ program: ByteBuffer, on old: Sibling?) throws(RequestFailure) -> KeyResponse {
        guard let interpreter else { throw .invalid("the node that coordinates this key runs no programs") }
        let value = old?.value.map {
            ProgramState.Value($0.bytes, contentType: $0.contentType, expiry: old?.expiry ?? 0)
        }
        var state = ProgramState(value, wall: wall, valueByteLimit: limits.valueBytes)
        let output: ByteBuffer = try interpreter(program, &state)
        outputByteCount += output.readableBytes
        guard state.isWritten, state.value != nil || !object.isDeleted(at: wall) else {
            return .returned(output, dot: nil)
        }
        let content = state.value.map { Sibling.Content.value($0.bytes, contentType: $0.contentType) } ?? .tombstone
        try check(content, expiry: state.value?.expiry ?? 0, replacing: old)
        return .returned(output, dot: write(content, expiry: state.value?.expiry ?? 0))
    }

    private static let hasSiblings = RequestFailure.invalid(
        "the key has concurrent values: read them, and write one with the context of the read")

    /// A node reads the others' clocks within moments of reaching them.
    private static let clocksAreUnread: RequestFailure = .busy(retryAfterMilliseconds: 100)

    private var allValues: [Sibling] {
        let values = object.liveSiblings(at: wall)
        guard limits.isOfGroups, values.count > 1 else { return values }
        let unmarked = values.filter { $0.value?.bytes != AtomicOperation.lossMark }
        return unmarked.isEmpty ? [values[0]] : unmarked
    }

    private var lastValue: [Sibling] { object.latest(at: wall).map { [$0] } ?? [] }

    private func holds(_ condition: AtomicOperation.Condition, for old: Sibling?) -> Bool {
        switch condition {
        case .always: true
        case .absent: old == nil
        case .present: old != nil
        case .equals(let bytes): old?.value?.bytes == bytes
        case .unchanged(let context): Precondition.unchanged(since: context).holds(for: object, at: wall)
        case .expires(let times): old.map { times.contains($0.expiry == 0 ? .max : $0.expiry) } ?? false
        }
    }

    /// Returns what a change writes, with the number that it returns, or `nil` if the key stays as it is.
    private func result(
        of change: AtomicOperation.Change, on old: Sibling?
    ) throws(RequestFailure) -> (content: Sibling.Content, expiry: UInt64, number: String?)? {
        let (contentType, expiry) = (old?.value?.contentType ?? "", old?.expiry ?? 0)
        switch change {
        case .none, .program:
            return nil
        case .set(let bytes, let contentType, let next):
            return (.value(bytes, contentType: contentType), next?.time(from: wall) ?? expiry, nil)
        case .delete:
            // This includes values that a later write hides from Redis clients, but not from others.
            return object.isDeleted(at: wall) ? nil : (.tombstone, 0, old == nil ? "0" : "1")
        case .expire(let next):
            guard let old, next != .never || expiry != 0 else { return nil }
            return (old.content, next.time(from: wall), nil)
        case .increment(let amount, let first):
            let sum = String(try NumberText.sum(of: old?.value?.bytes, amount))
            return (Self.decimal(sum, contentType: contentType), old?.expiry ?? first.time(from: wall), sum)
        case .append(let more):
            var bytes = old?.value?.bytes ?? ByteBuffer()
            bytes.writeImmutableBuffer(more)
            return (.value(bytes, contentType: contentType), expiry, String(bytes.readableBytes))
        }
    }

    /// Throws unless a value may be written.
    private func check(_ content: Sibling.Content, expiry: UInt64, replacing old: Sibling?) throws(RequestFailure) {
        if expiry != 0, expiry != old?.expiry {
            switch agreement {
            case .vouched: break
            case .disputed: if expiry > wall { throw .timeIsDisputed }
            case .unchecked: throw Self.clocksAreUnread
            }
        }
        if let refusalOfGrowth, Growth(from: object, to: content) == .grows { throw refusalOfGrowth }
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

    private static func decimal(_ number: String, contentType: String = "") -> Sibling.Content {
        .value(ByteBuffer(string: number), contentType: contentType)
    }
}

extension AtomicOperation {
    /// Whether the operation depends on which of several values it is given.
    fileprivate var needsOneValue: Bool {
        if case .expires = condition { return true }
        return switch change {
        case .set(_, _, nil), .expire, .program: true
        default: readsBytes
        }
    }

    /// Whether the operation takes the value for a string of bytes.
    fileprivate var readsBytes: Bool {
        if case .equals = condition { return true }
        return switch change {
        case .none, .delete, .set, .expire, .program: returned == .oldValue
        case .increment, .append: true
        }
    }
}

extension Sibling {
    fileprivate var isStructured: Bool {
        value.map { ProgramState.Value.isStructured($0.contentType) } ?? false
    }

    fileprivate var value: (bytes: ByteBuffer, contentType: String)? {
        if case .value(let bytes, let contentType) = content { (bytes, contentType) } else { nil }
    }
}
