import Causality

/// The next actions of a get, in the order in which they have to be performed.
public struct GetStep: Equatable, Sendable {
    /// Replicas to ask for their copy.
    public var ask: PositionSet = []
    /// Replicas to send the result to. The outcome of each is reported as ``GetCoordination/writtenBack(_:)`` or
    /// ``GetCoordination/fail(_:)``.
    public var writeBack: PositionSet = []
    /// The reply to the client, given once.
    public var reply: GetOutcome?
    /// Replicas whose copy is stale, to send the merged object to.
    public var repair: PositionSet = []
    /// Whether the coordination is over and can be discarded.
    public var isFinished = false

    /// Creates a step, by default without an action.
    public init(
        ask: PositionSet = [], writeBack: PositionSet = [], reply: GetOutcome? = nil, repair: PositionSet = [],
        isFinished: Bool = false
    ) {
        self.ask = ask
        self.writeBack = writeBack
        self.reply = reply
        self.repair = repair
        self.isFinished = isFinished
    }

    /// Whether the step has no action.
    public var isEmpty: Bool { ask.isEmpty && writeBack.isEmpty && !hasReply && repair.isEmpty && !isFinished }

    package var hasReply: Bool { if case .some = reply { true } else { false } }
}

/// The outcome of a get for the client.
public enum GetOutcome: Equatable, Sendable {
    /// The merged copies.
    case found(Object)
    /// Enough holders have no copy.
    case absent
    /// Too few replicas can be reached.
    case unavailable(required: Int, available: Int)
    /// The deadline passed.
    case timeout(required: Int, available: Int)
}

/// The replicas that a get asks first.
public enum GetReach: Hashable, Sendable {
    /// All holders: the fastest R determine the reply, and every stale holder is found and repaired.
    case everyHolder
    /// As many holders as the reply needs: the one at `first` if it is a holder (usually the local copy, which needs no
    /// message), then owners, then others. The rest are a reserve for ``GetCoordination/hedge()`` and to replace
    /// replicas that fail.
    case enough(first: Int?)
}
