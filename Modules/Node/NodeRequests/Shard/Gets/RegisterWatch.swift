import Causality
import Consensus
import Coordinator
import PlantedBugs

/// What a read needs in order to be in one order with atomic operations.
///
/// It returns an atomic write only if a quorum has voted for it. Otherwise it becomes an atomic operation.
struct RegisterWatch {
    /// The replicas whose copies are not evidence of a vote.
    private var unvouched: PositionSet = []
    /// Their copies, while other holders may answer in their place. One that has forgotten a register would otherwise
    /// make a quorum with one that has missed it.
    private var deferred: [(position: Int, copy: Object?)] = []
    private var mayDefer: Bool
    /// Whether those copies count only together with the copies of all other holders.
    private let needsEveryHolder: Bool
    /// Whether they count as failures, because the read needs every holder for them and one is missing.
    private var isDiscarding: Bool

    /// Returns `nil` unless the read has to be in that order: it is strict and of a majority, or strict for registers.
    ///
    /// A local read can miss an atomic write anyway, so it never needs every holder. In a cut, no replica could catch
    /// up.
    init?(
        of request: GetRequest, needing requirement: QuorumRequirement, in map: ReplicaMap, isLocal: Bool = false,
        _ standing: Standing
    ) {
        guard request.followsRegisters, !PlantedBug.unsettledReadIsAnswered.isPlanted else { return nil }
        let isOfMajority = requirement.holders >= QuorumRequirement.read(.quorum, primaries: nil, map: map).holders
        guard isOfMajority || request.isStrictForRegisters else { return nil }
        mayDefer = isOfMajority && (map.holders - map.reachable).isEmpty
        needsEveryHolder =
            standing.waitsForEveryHolder && isOfMajority && !request.options.sloppy && !isLocal
            && requirement.holders < map.holders.count
        isDiscarding = needsEveryHolder && !mayDefer
    }

    /// Passes a copy to the read, unless it is unvouched and other holders can be asked in its place.
    mutating func receive(
        _ copy: Object?, from position: Int, isVouched: Bool, for coordination: inout GetCoordination,
        in map: ReplicaMap
    ) -> CopyStep {
        guard !isVouched, note(unvouched: copy, from: position) else {
            let step =
                isVouched ? coordination.receive(copy, from: position) : pass(copy, from: position, to: &coordination)
            return CopyStep(step: step, releasesDeferred: isWaitingInVain(for: coordination, in: map))
        }
        if coordination.hasReplied || coordination.isWritingBack || isWaitingInVain(for: coordination, in: map) {
            return CopyStep(step: nil, releasesDeferred: true)
        }
        return CopyStep(step: coordination.hedge())
    }

    /// Passes an unvouched copy to the read, which is not deferred or no longer.
    func pass(_ copy: Object?, from position: Int, to coordination: inout GetCoordination) -> GetStep {
        isDiscarding ? coordination.fail(position) : coordination.receive(copy, from: position)
    }

    /// Notes a copy that is not evidence. Returns whether it is deferred.
    mutating func note(unvouched copy: Object?, from position: Int) -> Bool {
        unvouched.insert(position)
        if mayDefer { deferred.append((position, copy)) }
        return mayDefer
    }

    /// Returns whether copies are deferred, although all other holders have answered.
    private func isWaitingInVain(for coordination: GetCoordination, in map: ReplicaMap) -> Bool {
        !deferred.isEmpty && (map.holders - coordination.answered - unvouched).isEmpty
    }

    /// Returns the deferred copies, and defers no further ones. Those with an atomic write come first, or the others
    /// could complete a quorum without it.
    mutating func release(to coordination: GetCoordination, in map: ReplicaMap) -> [(position: Int, copy: Object?)] {
        let hasResult = coordination.hasReplied || coordination.isWritingBack
        if needsEveryHolder, !hasResult, !isWaitingInVain(for: coordination, in: map) { isDiscarding = true }
        defer { (deferred, mayDefer) = ([], false) }
        return deferred.filter { $0.copy?.hasAtomicWrite == true } + deferred.filter { $0.copy?.hasAtomicWrite != true }
    }

    /// Returns whether a result with an atomic write cannot be returned at a time in milliseconds since 1970.
    func needsProposer(for result: Object, of coordination: GetCoordination, _ map: ReplicaMap, at wall: UInt64) -> Bool
    {
        if result.hasOnlyExpiredValues(at: wall), !PlantedBug.expiryIsNotVoted.isPlanted { return true }
        let voters = coordination.replicas(having: result) - unvouched
        return !result.hasVoted || !Round(map: map, own: nil).isQuorum(voters)
    }
}
