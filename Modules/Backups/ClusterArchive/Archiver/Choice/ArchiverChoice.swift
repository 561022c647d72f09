import Ring
import StateMachines

/// Chooses the active archiver, as one node sees the cluster: the first candidate that it can reach. Nodes that
/// disagree only waste work, because the logbook decides what is published.
package struct ArchiverChoice: Sendable {
    package struct Node: Sendable {
        let id: NodeID
        let bootID: UInt64
        let isReachable: Bool

        package init(_ id: NodeID, bootID: UInt64, isReachable: Bool) {
            self.id = id
            self.bootID = bootID
            self.isReachable = isReachable
        }
    }

    /// This node, or `nil` if its archiver has to be off.
    let own: Node?
    private let members: [Node]

    /// Creates the choice among the members that may archive, if they have the setting.
    package init(at own: NodeID, among members: [Node]) {
        self.own = members.first { $0.id == own }
        self.members = members
    }

    package init(at own: NodeID, in ring: HashRing, isReachable: (NodeID) -> Bool) {
        let isWhole: Bool = ClusterCondition(of: ring).isWhole
        let admitted = ring.members.filter { isWhole && $0.effectiveState != .waiting }
        self.init(at: own, among: admitted.map { Node($0.id, bootID: $0.bootID, isReachable: isReachable($0.id)) })
    }

    package func role(given candidates: [ArchiverCandidate]) -> Archiver.Role {
        guard let own else { return .off }
        let reachable = candidates.filter { member(for: $0)?.isReachable == true }
        let first = reachable.min { ($0.turn, $0.node) < ($1.turn, $1.node) }
        return first?.node == own.id ? .active : .passive
    }

    func hasMember(_ id: NodeID) -> Bool { members.contains { $0.id == id } }

    /// Returns `nil` if the candidate has left, or has started again, perhaps without the setting.
    func member(for candidate: ArchiverCandidate) -> Node? {
        members.first { $0.id == candidate.node && $0.bootID == candidate.bootID }
    }
}
