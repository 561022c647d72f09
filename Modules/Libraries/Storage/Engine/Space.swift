/// One of the engine's key spaces. Each has its own index, so equal keys in two spaces are two records.
public enum Space: UInt8, CaseIterable, Sendable {
    /// The objects that clients store.
    case objects = 0
    /// Hints: notes that an owner or holder has missed a write.
    case hints = 1
    /// The node's records about itself.
    case meta = 2
    /// Objects that may have been deleted elsewhere, and are kept only for an operator.
    case quarantine = 3
}
