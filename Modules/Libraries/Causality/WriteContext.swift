import PlantedBugs

/// The writes of a key that a writer has seen, which are those that its own write replaces.
@frozen
public enum WriteContext: Hashable, Sendable {
    /// The writer sent no context. Its write replaces everything that the copy knows, so that simple clients can
    /// ignore contexts. In a cluster, it replaces everything that the replicas know which acknowledge it first.
    case everythingHere
    /// The writer has seen exactly these dots. A write with an empty context is concurrent with all others.
    case seen(CausalContext)

    /// Returns the context for the writer's next write: the one that it sent and this write, and nothing else.
    ///
    /// With it the next write replaces this one, but no sibling that the writer has not read. So it contains less than
    /// the context of the stored object, even after ``everythingHere``.
    public func following(_ dot: Dot) -> CausalContext {
        switch self {
        case .everythingHere:
            return CausalContext(CollectionOfOne(dot))
        case .seen(var context):
            context.insert(dot)
            if PlantedBug.answerCoversTheUnseen.isPlanted {
                context.merge(CausalContext(VersionVector(CollectionOfOne(dot))))
            }
            return context
        }
    }
}
