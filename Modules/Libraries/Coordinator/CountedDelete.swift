import Causality
import PlantedBugs
import StateMachines

/// A delete that returns whether the key had a value, as Redis's `DEL` does. It is a pure state machine.
///
/// ```
///   read ──┬── the key has an atomic write: the node deletes it atomically
///     ▲    ├── no value
///     │    └── a value ──► tombstone
///     └── another write came between ──┘
/// ```
/// So it needs a majority only for a key that needs one anyway. The first tombstone replaces just what was read. Later
/// ones replace any value, so that a busy key does not starve them.
package struct CountedDelete: Sendable {
    package enum Step: Equatable, Sendable {
        case send(KeyRequest)
        /// The delete is over, with the response that an atomic one would have got.
        case done(KeyResponse)
    }

    /// What the node gets first.
    package static let operation: AtomicOperation = AtomicOperation(.delete, needsVote: true)
    /// The number of tombstones. The last has no condition, which a coordinator that has missed the value fails.
    package static let attemptLimit: Int = 16

    /// Whether the current request, or the last one, is the ``operation``.
    package private(set) var isAtomic: Bool = true
    private let key: ByteBuffer
    private var attempts: Int = 0
    /// Whether the last write was a value, when the key was last read.
    private var hadValue: Bool = false

    package init(of key: ByteBuffer) {
        self.key = key
    }

    /// The request to begin with.
    package var first: KeyRequest { .atomic(AtomicCommand(Self.operation, on: key)) }

    /// Handles the response to the current request. `now` returns the time, in milliseconds since 1970.
    package mutating func receive(_ response: KeyResponse, now: () -> UInt64) -> Step {
        switch response {
        case .found(let object):
            return delete(object, at: now())
        case .absent:
            return .done(.failed(.preconditionFailed))
        case .failed(.preconditionFailed) where !isAtomic:
            // A read has to confirm it, and the write that came between may have been an atomic one.
            isAtomic = true
            return .send(first)
        case .written(let dot, _) where !isAtomic:
            return .done(.returned(ByteBuffer(string: hadValue ? "1" : "0"), dot: dot))
        default:
            return .done(response)
        }
    }

    private mutating func delete(_ object: Object, at now: UInt64) -> Step {
        // Values that a later write hides from Redis clients, but not from others, are deleted too.
        guard !object.isDeleted(at: now) else { return .done(.failed(.preconditionFailed)) }
        (isAtomic, hadValue) = (false, object.latest(at: now) != nil)
        attempts += 1
        var put: PutRequest = PutRequest(key: key, content: .tombstone, seeing: .seen(object.context))
        if attempts == 1 {
            put.precondition = .unchanged(since: object.context)
        } else if attempts < Self.attemptLimit, !PlantedBug.busyDeleteKeepsContext.isPlanted {
            (put.seeing, put.precondition) = (.everythingHere, .present)
        }
        return .send(.put(put))
    }
}
