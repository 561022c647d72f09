/// When a client sends a write to another node, if the write has a context and no precondition. Any other write is only
/// sent again if it was certainly not applied.
///
/// A write with a context replaces only what the context contains, whenever it is applied. If it is applied twice, the
/// key gets two siblings with the same value.
public enum WriteRetries: String, CaseIterable, Sendable {
    /// Only if it was certainly not applied, so that each write is applied at most once. This is the default.
    case ifNotApplied = "if-not-applied"
    /// Also if its connection was lost, or its node reports an unknown outcome.
    ///
    /// The writer's new context has only one of the two copies, so the other survives a delete with that context.
    /// Choose this only if writers take their contexts from reads.
    case afterFailure = "after-failure"
    /// Also if its node is silent (``ClientConfiguration/silenceLimit``), so that a node that hangs does not delay it.
    ///
    /// When that node continues, it may apply its copy, long after the write has succeeded. The copy replaces nothing
    /// newer, but it is a sibling with a later time. So it becomes ``ReadResult/latest``, and a deleted key has a value
    /// again. Choose this only if all readers merge siblings.
    case afterSilence = "after-silence"
}
