import Causality
import StateMachines

// How the limits of a store apply to the heads and pages of groups (`ClosedKeys`).

extension Sibling.Content {
    /// The part of the reserve that it may use, if its key is closed.
    var reservePart: ReservePart? {
        if case .value(_, let contentType) = self { ReservePart(rawValue: contentType) } else { nil }
    }
}

extension Object {
    /// Returns the part of the reserve that this state of a head or a page may use.
    ///
    /// A group can only shrink while its head can be read, and a read may have to get an earlier vote chosen. Nor does
    /// a promise show what it is for. So only the proposer of a head refuses a new value.
    ///
    /// - Parameter isOwnWrite: Whether this store has just written the value.
    func reservePart(isOwnWrite: Bool) -> ReservePart? {
        hasRegister && !isOwnWrite ? .removal : siblings.compactMap(\.content.reservePart).first
    }
}
