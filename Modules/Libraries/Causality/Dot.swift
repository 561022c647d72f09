/// The identifier of one write of a key: the `counter`th write by `actor`. A dot is never issued twice.
@frozen
public struct Dot: Hashable, Sendable {
    /// The actor that coordinated the write.
    public let actor: ActorID
    /// The number of the write among the actor's writes of this key, from 1 to ``counterLimit``.
    public let counter: UInt64

    /// The largest counter that is ever issued or decoded, 2⁶³−1. It is less than the maximum of the type, so that
    /// arithmetic on counters from peers cannot overflow.
    public static let counterLimit = UInt64(Int64.max)

    /// Creates the dot of the `counter`th write by `actor`, counting from 1.
    @inlinable
    public init(actor: ActorID, counter: UInt64) {
        self.actor = actor
        self.counter = counter
    }
}

extension Dot: Comparable {
    /// Orders by actor, then by counter. The order of two actors' dots says nothing about time.
    @inlinable
    public static func < (left: Dot, right: Dot) -> Bool {
        left.actor != right.actor ? left.actor < right.actor : left.counter < right.counter
    }
}

extension Dot: CustomStringConvertible {
    /// The actor and the counter, as `a1b2c3d4/7:12`.
    public var description: String {
        "\(actor):\(counter)"
    }
}
