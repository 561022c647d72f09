import Causality
import Consensus
import Coordinator
import PlantedBugs

/// What a read needs in order to be in one order with atomic operations.
///
/// It returns an atomic write only if a quorum has voted for it. Otherwise it becomes an atomic operation.
struct RegisterWatch {
    /// Whether the read is one that has to be in that order: strict and of a majority, or strict for registers.
    private let isActive: Bool
    /// The replicas whose copies are not evidence of a vote (`ReplicaResponse.unvouched`).
    private var unvouched: PositionSet = []
    /// Their copies, while other holders may answer in their place. One that has forgotten a register would otherwise
    /// make a quorum with one that has missed it.
    private var deferred: [(position: Int, copy: Object?)] = []
    private var mayDefer: Bool

    init(of request: GetRequest, needing requirement: QuorumRequirement, in map: ReplicaMap) {
        let follows = request.followsRegisters && !PlantedBug.unsettledReadIsAnswered.isPlanted
        let isOfMajority =
            follows && requirement.holders >= QuorumRequirement.read(.quorum, primaries: nil, map: map).holders
        isActive = isOfMajority || follows && request.isStrictForRegisters
        mayDefer = isOfMajority && (map.holders - map.reachable).isEmpty
    }

    /// Notes a copy that is not evidence. Returns whether it is deferred.
    mutating func note(unvouched copy: Object?, from position: Int) -> Bool {
        unvouched.insert(position)
        if mayDefer { deferred.append((position, copy)) }
        return mayDefer
    }

    /// Returns whether copies are deferred, although all other holders have answered.
    func isWaitingInVain(for coordination: GetCoordination, in map: ReplicaMap) -> Bool {
        !deferred.isEmpty && (map.holders - coordination.answered - unvouched).isEmpty
    }

    /// Returns the deferred copies, and defers no further ones. Those with an atomic write come first, or the others
    /// could complete a quorum without it.
    mutating func release() -> [(position: Int, copy: Object?)] {
        defer { (deferred, mayDefer) = ([], false) }
        return deferred.filter { $0.copy?.hasAtomicWrite == true } + deferred.filter { $0.copy?.hasAtomicWrite != true }
    }

    /// Returns whether a result with an atomic write cannot be returned at a time in milliseconds since 1970.
    func needsProposer(for result: Object, of coordination: GetCoordination, _ map: ReplicaMap, at wall: UInt64) -> Bool
    {
        guard isActive else { return false }
        if result.hasOnlyExpiredValues(at: wall), !PlantedBug.expiryIsNotVoted.isPlanted { return true }
        let voters = coordination.replicas(having: result) - unvouched
        return !result.hasVoted || !Round(map: map, own: nil).isQuorum(voters)
    }
}

extension Object {
    /// Whether the copy has a vote with a write. A chosen write is in every later vote, so if the merged copies of a
    /// quorum have none, none is chosen. Promises and failed conditions therefore cost a key no availability.
    var hasAtomicWrite: Bool { hasRegister && vote.sibling != nil }
}
