import Causality
import Coordinator
import PlantedBugs
import StateMachines
import Storage

/// The read with which a write begins if its coordinator's copy may not be enough.
struct FirstRead {
    /// What the read has found.
    struct Result {
        /// The merged answers, unless the coordinator's own copy has all of them.
        var news: Object?
        /// The number of holders that have answered, if only that their copies are damaged.
        var holders: Int
        /// Why the read has failed, if too few have answered.
        var failure: RequestFailure?
    }

    /// R: as many holders as the write waits for, but no more than can be reached, unless that is a minority.
    private let size: QuorumSize
    /// The number of holders that this is.
    private let count: Int
    /// Whether it takes what it can get, because the write may do without a quorum and has none within reach.
    private let isSloppy: Bool
    /// Whether the write cannot do without it.
    let isRequired: Bool

    /// - Parameter needsMajority: Whether the key has turned out to have an atomic write.
    init(before put: ReceivedPut, under plan: ReplicaPlan, needsMajority: Bool, _ configuration: ShardConfiguration) {
        let majority: Int = QuorumSize.quorum.resolved(owners: plan.map.owners.count)
        let wanted: Int = max(Self.width(of: put, under: plan, configuration), needsMajority ? majority : 1)
        count = min(wanted, max((plan.map.owners & plan.map.reachable).count, majority))
        size = count == majority ? .quorum : .count(UInt8(count))
        isRequired = needsMajority || !put.options.sloppy
        isSloppy = !isRequired && (plan.isLocal || !plan.hasMajority)
    }

    /// Returns the number of replicas for which a write waits.
    private static func width(of put: ReceivedPut, under plan: ReplicaPlan, _ configuration: ShardConfiguration) -> Int
    {
        let requirement: QuorumRequirement = put.requirement(in: plan, configuration)
        return max(requirement.owners, requirement.primaries, requirement.durable)
    }

    /// Returns whether a write has to read first. `isInDoubt` is the coordinator's ``Doubt``.
    static func isNeeded(
        for assignment: Assignment, isInDoubt: @autoclosure () -> Bool, _ configuration: ShardConfiguration
    ) -> Bool {
        let (put, plan): (ReceivedPut, ReplicaPlan) = (assignment.put, assignment.plan)
        // The writes of another site reach the replicas in any order, so reports would be common in a healthy cluster.
        if plan.isLocal { return put.replacesUnseen && !PlantedBug.localWriteReadsNothing.isPlanted }
        guard put.replacesUnseen else {
            // Another holder on this side of a cut may know of an atomic write.
            return !plan.hasMajority && (plan.map.holders & plan.map.reachable).count > 1 && !put.isOfGroup
        }
        guard isInDoubt(), !put.isOfGroup else { return false }
        guard plan.isHolder(assignment.own) else { return true }
        return width(of: put, under: plan, configuration) > 1
    }

    /// Returns the read. A write that can do without it gives it only a part of its time.
    func read(before put: ReceivedPut, under plan: ReplicaPlan, as slot: SlotID, _ context: borrowing ShardContext)
        -> Read
    {
        var request: GetRequest = GetRequest(key: put.key, options: RequestOptions(read: size, sloppy: isSloppy))
        request.options.readsLocally = plan.isLocal
        let delay: Int64 = context.configuration.fallbackDelay
        var patience: Int64 = context.now.nanoseconds(to: put.deadline) / 2
        // Without fallbacks, the write would wait for the same replicas.
        if count == 1 || plan.isLocal || plan.view.ring.members.count > plan.replicas.count {
            let trip: Int64 = plan.isLocal ? delay : plan.roundTrip(to: plan.map.holders & plan.map.reachable)
            patience = min(patience, delay + trip)
        }
        let deadline: Instant = isRequired ? put.deadline : context.now.advanced(byNanoseconds: patience)
        return Read(request, for: .firstRead(slot, put.caller), began: context.now, deadline: deadline)
    }

    /// Returns whether the write knows all that its quorum had, and so needs no reports.
    func informs(_ result: Result) -> Bool { result.failure == nil && !isSloppy }

    /// Returns whether too few holders have answered at all.
    func lacksQuorum(_ result: Result) -> Bool { result.failure != nil && result.holders < count }
}
