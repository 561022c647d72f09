import Causality
import StateMachines

// How the limits of a store apply to the heads and pages of groups (`ClosedKeys`).

extension SiblingLimits {
    /// The limits of heads and pages, which are the same at every node.
    static let ofGroups: SiblingLimits = SiblingLimits(valueBytes: ClosedKeys.valueByteLimit)
}

extension Sibling.Content {
    /// Whether it may use the reserve for deletes, if its key is closed.
    var asksForReserve: Bool {
        if case .value(_, let contentType) = self { contentType == ClosedKeys.reserveType } else { false }
    }
}

extension Object {
    /// Returns whether this state of a head or a page may use the reserve for deletes.
    ///
    /// A group can only shrink while its head can be read, and a read may have to get an earlier vote chosen. So once
    /// a head exists, only its proposer refuses a new value.
    ///
    /// - Parameter isOwnWrite: Whether this store has just written the value.
    func usesReserve(replacing earlier: Object?, isOwnWrite: Bool) -> Bool {
        siblings.contains { $0.content.asksForReserve }
            || hasRegister && !isOwnWrite && earlier?.isDeleted(at: 0) == false
    }
}
