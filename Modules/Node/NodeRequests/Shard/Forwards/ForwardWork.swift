import Coordinator
import PlantedBugs
import StateMachines

/// A write of this node's client that another node coordinates.
///
/// ```
/// asking ── its time ──► sent ── outcome ──► done
///                         ├── too late ──► sent again, with a longer lease
///                         ├── connection lost ──► lost ── end of the lease ──► unknown
///                         └── different view ──► disagreed ── new view ──► begun again
/// ```
/// A coordinator that was heard from just now is not asked first: the write begins as `sent`.
///
/// | event | asking | sent, lost | disagreed |
/// |---|---|---|---|
/// | its time | → sent | it is running | |
/// | the outcome of the write | | done: the client gets it | |
/// | `tooLate`: the lease had ended | | → sent, with a longer lease; after four times, next | |
/// | `differentView` | | → disagreed | |
/// | it is too busy or stopping, or its store has rejected the write | | next | |
/// | its farewell: it stops, and has not read the write | | sent: next | |
/// | another failure: the write may be applied | next | as for a lost connection | |
/// | the connection is lost, or a new view cannot reach it | next | → lost while it has a lease, or else unknown | next |
/// | a message could not be sent | next | next, unless it was only a check | |
/// | a new view | | | begun again |
/// | the alarm | next: it is silent | sent: check; lost: unknown | next, or begun again if the view is new |
/// | the deadline | timeout, not applied | timeout, outcome unknown | timeout, not applied |
/// | another node, asked before, reports its time late | → sent, to that node | | |
///
/// - *next*: another node coordinates the write, perhaps this one. If none is left, the write fails, and was certainly
///   not applied.
/// - *unknown*: the write fails, and may have been applied.
/// - *check*: see ``Delivery``.
struct ForwardWork {
    let put: ReceivedPut
    var plan: ReplicaPlan
    /// The position of the node that was asked to coordinate the write.
    var current: Int
    var state = State.asking
    /// When that node was sent the write, or the first question for its time.
    var contacted = Instant.zero

    // The search for a coordinator

    /// The nodes that were tried before, and certainly did not apply the write.
    var tried: PositionSet = []
    /// The nodes among ``tried`` that did not report their time. They are asked again if no other node is left.
    var silent: PositionSet = []
    /// How often the silent nodes were asked again. Each time, they have twice as long to reply.
    var rounds = 0
    /// The reason for the last rejection: the node was overloaded, could not assign dots yet, or could not write to its
    /// disk.
    var refusal: RequestFailure?
    /// The nodes among ``tried`` that could not write to their disks.
    var disks: PositionSet = []

    /// What the coordinator has received.
    enum State {
        /// Only the question for its time, so another node can take the write over at any moment.
        case asking
        /// The write.
        case sent(Delivery)
        /// The write, but the connection was lost before the response.
        case lost(Delivery)
        /// The write, which it has rejected because its view of the partition differs.
        case disagreed
    }

    /// A write that the coordinator has, and the checks of whether it is still running.
    ///
    /// There is a check after each fallback delay and, if the coordinator is silent, at the end of the lease. If it has
    /// not replied to anything since the last check, it has *missed* this one. Each check also asks it for its time, so
    /// that the next one has a reply to look for.
    struct Delivery {
        /// The instant from which on the coordinator cannot apply the write. `nil` if the configuration has no
        /// leases. The coordinator is then not checked, but waited for until the deadline.
        let leaseEnd: Instant?
        /// How often this coordinator has rejected the write because its lease had ended.
        let lateCount: Int
        /// The time at which it was last found to be running.
        var checked: Instant
        /// The number of checks that it has missed since then.
        var missedChecks = 0
        /// Whether there was a check. Then a message that could not be sent was only a question for the time, and the
        /// coordinator may have the write.
        var wasChecked = false
    }

    /// The write at the coordinator, or `nil` if it has certainly not been applied.
    var delivery: Delivery? {
        switch state {
        case .asking, .disagreed: nil
        case .sent(let delivery), .lost(let delivery): delivery
        }
    }

    /// Whether the coordinator had a different view of the partition. The write begins again with the next view.
    var isStale: Bool {
        if case .disagreed = state { true } else { false }
    }

    var coordinator: NodeID { plan.node(at: current) }
    /// The coordinator, for a failure.
    var missing: [MissingMember] { plan.members(at: PositionSet(current)) }

    /// Whether a fallback or another site may coordinate the write. These do not have the copies of the owners that
    /// have rejected the write, so they could not check a precondition. And most owners could answer a read without it.
    var allowsFallback: Bool {
        put.options.sloppy && (refusal == nil || !put.request.dependsOnValue)
            && (2 * (disks & plan.map.owners).count <= plan.map.owners.count
                || PlantedBug.fullOwnerIsReplaced.isPlanted)
    }

    /// Notes that the current coordinator has rejected the write.
    mutating func note(_ failure: RequestFailure) {
        refusal = failure
        if case .busy = failure { return }
        disks.insert(current)
    }

    /// Returns the next coordinator: the best of those that were not tried, or else a silent one again.
    ///
    /// A node without the data can neither check a precondition nor replace earlier values, so the silent nodes are
    /// asked again first: once for a sloppy write without a precondition, and until the deadline for any other.
    mutating func choose(preferring best: Int?) -> Int? {
        let needsNoHolder: Bool = allowsFallback && !put.request.dependsOnValue && rounds > 0
        if silent.isEmpty || best.map({ needsNoHolder || plan.isHolder($0) }) == true { return best }
        (tried, silent, rounds) = (tried - silent, [], rounds + 1)
        return plan.map.coordinator(besides: tried, isSloppy: allowsFallback)
    }

    /// Turns to a node that has reported its time late, unless another node already has the write or this one has
    /// rejected it, and returns whether it does. Otherwise, a write could wait until its deadline for a node that has
    /// stopped, while the others are only slow.
    mutating func turn(to position: Int) -> Bool {
        guard case .asking = state, silent.contains(position) || !tried.contains(position) else { return false }
        current = position
        tried.remove(position)
        silent.remove(position)
        return true
    }

    /// Asks the coordinator for its time, and returns the time of the alarm.
    mutating func askForTime(as slot: SlotID, patience: Int64, _ context: inout ShardContext) -> Instant {
        (state, contacted) = (.asking, context.now)
        context.emit(.send(.time, to: coordinator, call: CallID(.forwards, slot, position: current)))
        return min(context.now.advanced(byNanoseconds: patience << min(rounds, 8)), put.deadline)
    }

    /// Sends the write to the coordinator, and returns the time of the alarm.
    ///
    /// The timeout is a little less than the remaining time, so that the response arrives before the deadline. The
    /// write takes its W along, because the coordinator may have another default. If this node's zone has no owner,
    /// that is the usual majority, and not a local quorum of the coordinator's zone.
    ///
    /// - Parameter lateCount: How often this coordinator has rejected the write because its lease had ended. Each time,
    ///   the lease is four times as long.
    mutating func send(as slot: SlotID, lateCount: Int, _ clocks: CoordinatorClocks, _ context: inout ShardContext)
        -> Instant
    {
        let (node, now, usual): (NodeID, Instant, Int64) = (
            coordinator, context.now, context.configuration.leaseDuration
        )
        let age: Int64 = clocks.age(ofTimeOf: node, at: now)
        let duration: Int64 =
            usual << (2 * lateCount) + (usual > 0 && age > context.configuration.leaseFreshness ? age : 0)
        let (lease, end) = clocks.lease(for: node, duration: duration, before: put.deadline)
        (state, contacted) = (.sent(Delivery(leaseEnd: end, lateCount: lateCount, checked: now)), now)
        let left: Int64 = now.nanoseconds(to: put.deadline)
        let request: WriteRequest = put.request.forwarded(
            timeout: max(left - min(left / 10, 50_000_000), 1_000_000), origin: put.origin(in: context),
            write: plan.isLocal ? .local : put.size(context.configuration).clamped)
        let call: CallID = CallID(.forwards, slot, position: current)
        context.emit(.send(.coordinate(request, view: plan.placement, lease: lease), to: node, call: call))
        return lease == nil ? put.deadline : context.fallbackTime(before: put.deadline)
    }
}

extension WriteRequest {
    fileprivate func forwarded(timeout: Int64, origin: NodeID?, write: QuorumSize) -> WriteRequest {
        switch self {
        case .plain(var request):
            (request.options.timeout, request.options.write) = (timeout, write)
            return .plain(request)
        case .atomic(var command):
            (command.timeout, command.origin) = (timeout, origin)
            return .atomic(command)
        }
    }
}
