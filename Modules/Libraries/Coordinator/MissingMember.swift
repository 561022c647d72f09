import StateMachines

/// A member that a request needed but that did not answer, with its identity and its name.
public struct MissingMember: Hashable, Sendable {
    /// Its identity.
    public var id: NodeID
    /// Its name, or empty if it is not known.
    public var name: String

    /// Creates a member with this name.
    public init(id: NodeID, name: String) {
        self.id = id
        self.name = name
    }
}

extension MissingMember: CustomStringConvertible {
    /// The name with the identity in parentheses, or the identity alone.
    public var description: String { name.isEmpty ? "\(id)" : "\(name) (\(id))" }
}
