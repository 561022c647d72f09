import Causality
import Consensus
import Coordinator

/// The distinct states of a strict read. It decides as `RegisterWatch` in `NodeRequests` does while no holder fails.
///
/// A read that would become an atomic operation ends without a result. A scenario can have such an operation instead.
final class ReadTable {
    typealias Index = UInt16

    static let waiting: Index = 0
    static let ended: Index = 1

    struct Read: Hashable {
        /// The view of its coordinator, which can be any member.
        let view: ViewTable.Index
        /// The increments that were returned before it began.
        let floor: UInt8
        /// The replicas whose copies are evidence of a vote, and the merge of those.
        fileprivate var counted: PositionSet = []
        fileprivate var merged: CopyTable.Index = 0
        /// Those of them that have exactly the merged copy.
        fileprivate var voters: PositionSet = []
        /// The other replicas that have answered, and those of them without an atomic write.
        fileprivate var deferred: PositionSet = []
        fileprivate var deferredAbsent: PositionSet = []

        init(view: ViewTable.Index, floor: UInt8) {
            self.view = view
            self.floor = floor
        }

        var answered: PositionSet { counted | deferred }
    }

    private let brokenRules: Set<RegisterScenario.Rule>
    private let copies: CopyTable
    private var reads = IndexTable<Index, Read>()

    init(_ scenario: RegisterScenario, _ copies: CopyTable) {
        brokenRules = scenario.brokenRules
        self.copies = copies
    }

    /// The read in progress, if there is one.
    subscript(index: Index) -> Read? { index > Self.ended ? reads[index - 2] : nil }

    /// Returns the replicas that a read asks.
    func asked(in map: ReplicaMap) -> PositionSet {
        var coordination = GetCoordination(map: map, requirement: requirement(in: map), isSloppy: false)
        return coordination.begin().ask
    }

    private func requirement(in map: ReplicaMap) -> QuorumRequirement {
        var requirement = QuorumRequirement.read(.quorum, primaries: nil, map: map)
        if brokenRules.contains(.readAsksNewOwners) { requirement.replicas = 0 }
        return requirement
    }

    /// Handles the answer of a replica, and returns the next state. Adds the result to `returned`, if there is one.
    func receive(
        _ copy: CopyTable.Index, from node: Int, isVouched: Bool, by read: Read, in map: ReplicaMap,
        returned: inout ReturnedValues
    ) -> Index {
        var read = read
        if isVouched {
            let merged = copies.merge(read.merged, copy)
            read.voters = (merged == read.merged ? read.voters : []) | (merged == copy ? PositionSet(node) : [])
            read.merged = merged
            read.counted.insert(node)
        } else {
            read.deferred.insert(node)
            if copies[copy].vote.sibling == nil { read.deferredAbsent.insert(node) }
        }
        let requirement = requirement(in: map)
        func suffice(_ nodes: PositionSet) -> Bool {
            (nodes & map.holders).count >= requirement.holders && (nodes & map.owners).count >= requirement.owners
                && nodes.count >= requirement.replicas
        }
        if !suffice(read.counted) {
            let isComplete = (map.holders - read.answered).isEmpty && suffice(read.answered)
            guard isComplete || (asked(in: map) - read.answered).isEmpty else { return reads.index(of: read) + 2 }
            // The deferred copies count now, one after the other. An atomic write among them needs a proposer.
            guard read.deferred == read.deferredAbsent || brokenRules.contains(.deferredRegisterIsFirst),
                suffice(read.counted | read.deferredAbsent)
            else { return Self.ended }
        }
        let result = copies[read.merged]
        let isChosen = result.hasVoted && Round(map: map, own: nil).isQuorum(read.voters)
        if result.vote.sibling == nil || isChosen || brokenRules.contains(.readNeedsVoters) {
            returned.insert(result.increments, floor: read.floor)
        }
        return Self.ended
    }
}
