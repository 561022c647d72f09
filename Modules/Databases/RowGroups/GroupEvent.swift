import StateMachines

/// Where the answer to a question goes. Only the driver gives the numbers a meaning.
package struct GroupCaller: Equatable, Sendable {
    package let node: NodeID
    package let connection: UInt32
    package let requestID: UInt64

    package init(node: NodeID, connection: UInt32 = 0, requestID: UInt64 = 0) {
        self.node = node
        self.connection = connection
        self.requestID = requestID
    }
}

/// What happens to a ``GroupPlane``.
package enum GroupEvent: Sendable {
    /// A request has arrived. No other one that is in progress has the number `client`.
    case requested(GroupRequest, group: ByteBuffer, client: UInt64)
    /// The client of a request is gone. The request still gets its outcome.
    case withdrawn(group: ByteBuffer, client: UInt64)
    case asked(GroupQuestion, by: GroupCaller)
    case answered(GroupAnswer, by: NodeID)
    /// Questions to a node, or their answers, may have been lost.
    case lost(NodeID)
    /// A large message to or from a node is advancing. Others wait behind it, so the node does not count as silent.
    case transferring(NodeID)
    case stored(StoreResult, call: UInt64)
    case ran(BatchResult)
    /// From now on, this function gives the nodes that can run a group, the best first.
    case placementChanged(@Sendable (_ group: ByteBuffer) -> [NodeID])
    /// Whether any member of the cluster cannot be reached from now on, and whether this node is sick.
    case reachChanged(isMemberMissing: Bool, isSick: Bool = false)
    /// A group may have pages or sessions that no runner knows of.
    case sweepIsDue(group: ByteBuffer)
}

/// What a ``GroupPlane`` wants done.
package enum GroupEffect: Sendable {
    case reply(GroupOutcome, client: UInt64)
    /// Send a question, at most once and after the earlier ones to that node.
    case ask(GroupQuestion, of: NodeID)
    case answer(GroupAnswer, to: GroupCaller)
    /// Make a call, and report its result. Its number is below 2⁶². A write may be allowed a part of the reserve.
    case store(StoreCall, group: ByteBuffer, call: UInt64, reserve: ReservePart?)
    /// Perform a batch, and report its result. It is boxed, or each effect would have its size.
    indirect case run(GroupBatch)
}

/// What the parts of a plane share while they handle an event for one group.
struct GroupContext {
    let limits: GroupLimits
    let cache: PageCache
    var generator: SeededGenerator
    var now: Instant = .zero
    var group: ByteBuffer = ByteBuffer()
    var isMemberMissing: Bool = false
    var effects: [GroupEffect] = []
    private var lastCall: UInt64

    init(limits: GroupLimits, cache: PageCache? = nil, seed: UInt64) {
        self.limits = limits
        self.cache = cache ?? PageCache(byteLimit: limits.cacheBytes)
        generator = SeededGenerator(seed: seed)
        // An answer for an earlier process must not fit a call of this one.
        lastCall = generator.next() >> 3
    }

    mutating func emit(_ effect: GroupEffect) { effects.append(effect) }

    mutating func nextCall() -> UInt64 {
        lastCall += 1
        return lastCall
    }

    mutating func call(_ call: StoreCall, reserve: ReservePart? = nil) -> UInt64 {
        emit(.store(call, group: group, call: nextCall(), reserve: reserve))
        return lastCall
    }

    mutating func answer(_ kind: GroupAnswer.Kind, to call: UInt64, of caller: GroupCaller) {
        emit(.answer(GroupAnswer(group: group, call: call, kind: kind), to: caller))
    }
}
