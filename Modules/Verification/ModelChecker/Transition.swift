/// A step from one ``ModelState`` to the next.
enum Transition: Hashable, Sendable, CustomStringConvertible {
    /// The first frame of a link arrives. The link is sender × 3 + receiver.
    case deliver(Int)
    /// A client sends its next request.
    case begin(Int)
    /// A node's store commits.
    case commit(Int)
    /// A node loses power, and starts again with what it had synced.
    case crash(Int)
    /// A node loses power and all of its objects, and starts again with the same identity.
    case amnesia(Int)
    /// A node is cut off from both others.
    case isolate(Int)
    /// All nodes can reach each other again.
    case heal
    /// Time passes: long enough for coordinators to ask fallbacks, too short for a request's deadline.
    case fallbackTimeout

    var description: String {
        switch self {
        case .deliver(let link): "what \(link / 3) sent to \(link % 3) arrives"
        case .begin(let client): "client \(client) asks"
        case .commit(let node): "\(node) commits"
        case .crash(let node): "\(node) loses power"
        case .amnesia(let node): "\(node) loses power and all objects"
        case .isolate(let node): "\(node) is cut off"
        case .heal: "everyone reaches everyone"
        case .fallbackTimeout: "time passes"
        }
    }
}

/// How many deliveries and faults may still happen.
struct Budget: Hashable, Sendable {
    /// Frames that may arrive in any order. The frames after these arrive in one fixed order.
    var deliveries: UInt8 = 8
    var crashes: UInt8 = 1
    var amnesias: UInt8 = 0
    var partitions: UInt8 = 0
    var fallbackTimeouts: UInt8 = 0

    /// The limits of deliveries and of each kind of fault: what fits into ``VisitedStates``.
    static let deliveryLimit = 200
    static let faultLimit = 3

    /// Nothing more may happen.
    static let none = Budget(deliveries: 0, crashes: 0)
}
