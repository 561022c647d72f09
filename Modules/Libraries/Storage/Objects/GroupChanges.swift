import Causality
import StateMachines

/// What a batch does to the heads and pages of groups, in its order.
package struct GroupChanges {
    package enum Change {
        /// The new state of a head, or `nil` if it is dropped.
        case head(Object?)
        case pageArrives(Object)
        case pageIsDeleted
        case pageIsHandedOver
    }

    package private(set) var all: [(key: ByteBuffer, change: Change)] = []
    private(set) var deletedBytes: Int = 0

    /// Notes that the batch stores an object under a closed key, or with `nil` drops it.
    mutating func note(
        _ object: Object?, token: UInt64, key: ByteBuffer, isHandedOver: Bool = false, in reader: ObjectReader
    ) {
        if !ClosedKeys.isPage(key) {
            // A promise alone says nothing about the rows.
            if object?.siblings.isEmpty != true { all.append((key, .head(object))) }
        } else if let object, !object.isDeleted(at: 0) {
            all.append((key, .pageArrives(object)))
        } else if let stored = reader.entries(of: token).first(where: { !$0.isDeleted }) {
            all.append((key, isHandedOver ? .pageIsHandedOver : .pageIsDeleted))
            if !isHandedOver { deletedBytes += stored.byteCount }
        }
    }

    mutating func removeAll() {
        if !all.isEmpty { all.removeAll(keepingCapacity: true) }
        deletedBytes = 0
    }
}
