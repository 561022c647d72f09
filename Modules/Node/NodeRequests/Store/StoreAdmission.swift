import Causality
import StateMachines
import Storage

/// The limits of the operations that wait for the store, so that a disk that hangs does not fill the node's memory.
///
/// The tables of the shards do not limit these operations: a request leaves its table at its deadline, while its
/// operation still waits. Operations beyond the limits are rejected at once, and have no effect.
package struct StoreAdmission: Sendable {
    /// The maximum number of waiting operations. A fast disk needs about a second for these, so requests behind more of
    /// them would miss their deadlines.
    package var operationLimit = 16_384
    /// The maximum size of all waiting operations, in bytes. An operation may be larger if no other waits, because
    /// every existing object must be storable.
    package var byteLimit = 64 << 20
    /// The number of hints that are admitted beyond ``operationLimit``. Hints are small, and belong to writes that were
    /// already accepted.
    package var hintReserve = 16_384

    /// The number of waiting operations.
    package private(set) var operations = 0
    /// The size of all waiting operations, in bytes.
    package private(set) var bytes = 0

    /// Creates the limits, without waiting operations.
    package init() {}

    /// Whether at most half of each limit is used. Then an overload counts as over.
    package var isHalfEmpty: Bool { operations <= operationLimit / 2 && bytes <= byteLimit / 2 }

    /// Adds an operation, or returns `false` if it would exceed the limits.
    package mutating func admit(_ operation: StoreOperation, byteCount: Int) -> Bool {
        let isHint = if case .hint = operation { true } else { false }
        return admit(byteCount: byteCount, isHint: isHint)
    }

    mutating func admit(byteCount: Int, isHint: Bool = false) -> Bool {
        guard operations < operationLimit + (isHint ? hintReserve : 0),
            isHint || operations == 0 || bytes + byteCount <= byteLimit
        else { return false }
        operations += 1
        bytes += byteCount
        return true
    }

    /// Removes operations that were committed, successfully or not.
    package mutating func release(operations count: Int, bytes byteCount: Int) {
        operations -= count
        bytes -= byteCount
    }
}

extension StoreOperation {
    private static let overhead: Int = 128
    /// The most that one copy counts, so that a large one leaves room for the writes of other keys.
    private static let copyByteLimit: Int = ObjectSize.large * 3 / 2

    /// The approximate size of the operation in memory, in bytes. O(siblings).
    var byteCount: Int {
        let overhead = Self.overhead
        switch self {
        case .write(let write):
            return overhead + write.variableByteCount
        case .replicate(_, let key, let object, _):
            let value: Int = object.siblings.indices.last.map { object.siblings[$0].content.byteCount } ?? 0
            return overhead + key.readableBytes + value + object.context.entryCount * 32
        case .merge(_, let key, let object, _):
            let sum: Int = object.siblings.reduce(overhead + key.readableBytes + object.context.entryCount * 32) {
                $0 + overhead + $1.content.byteCount
            }
            return min(sum, Self.copyByteLimit)
        case .hint(_, _, let key), .dropHint(_, _, let key, _):
            return overhead + key.readableBytes
        case .dropIfUnchanged, .clearDirty, .reaping:
            return overhead
        }
    }
}
