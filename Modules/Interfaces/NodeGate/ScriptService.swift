import KeyQueries
import NIOCore

/// The way in which the members of a cluster share the scripts of their Redis clients.
package protocol ScriptService: Sendable {
    /// Answers the question of another member. It must return at once.
    typealias Keeper = @Sendable (ScriptQuestion) -> ByteBuffer?

    /// Asks the other members. Calls `completion` once, on any thread: with the first source that one of them has, or
    /// else with `nil` once all have answered or are given up.
    func ask(_ question: ScriptQuestion, completion: @escaping @Sendable (ByteBuffer?) -> Void)

    func setKeeper(_ keeper: @escaping Keeper)
}

extension Gate {
    /// The node's service, if it has one. It needs no grant: all clients that have logged in share the scripts.
    package var scripts: (any ScriptService)? { node as? any ScriptService }
}
