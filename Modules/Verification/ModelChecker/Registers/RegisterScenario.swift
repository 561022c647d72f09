import Coordinator

/// What happens to the key and its partition in a ``RegisterExploration``.
///
/// At first A, B and C own and hold the partition. A change of members moves it from C to D.
package struct RegisterScenario: Sendable {
    package enum Node: Int, CaseIterable, Sendable {
        case a, b, c, d, e
    }

    /// What an operator does. Each node may learn of it at any time, or never.
    package enum Change: String, CaseIterable, Sendable {
        case none
        /// D joins, and C stays a member.
        case join
        /// C leaves a cluster in which D is a member.
        case leave
        /// C leaves a cluster of three.
        case shrink
        /// D takes the seat of C.
        case replace
    }

    /// What happens to the disk of the ``victim``.
    package enum Loss: String, CaseIterable, Sendable {
        case none
        /// The node is removed by force. It goes on, or stops, at any time.
        case removed
        /// The same, and the new member E takes its seat.
        case wiped
        /// The node starts again with an earlier copy and earlier holdings, and may find that out.
        case restored
    }

    /// An atomic operation, which gets one attempt.
    package struct Operation: Sendable {
        /// Whether it is an increment, or else a read.
        let writes: Bool
        /// The nodes that may propose it.
        let proposers: PositionSet

        package static func increment(at nodes: [Node] = Node.allCases) -> Operation {
            Operation(writes: true, proposers: PositionSet(nodes))
        }

        package static func read(at nodes: [Node] = Node.allCases) -> Operation {
            Operation(writes: false, proposers: PositionSet(nodes))
        }
    }

    /// A rule that the model can do without, to show that the search then fails.
    package enum Rule: String, CaseIterable, Sendable {
        /// Rule 2: transfers carry the promise.
        case promiseIsCopied
        /// Rule 3: a round needs holders as well as owners.
        case quorumIsJoint
        /// Rule 3: a replica refuses a round under another view.
        case roundHasOneView
        /// Rule 5: a batch that writes nothing needs the second round too.
        case readIsVoted
        /// Rule 10: a strict read returns a register only if a quorum has voted for it.
        case readNeedsVoters
        /// Rule 10: of the copies that a strict read has deferred, those with a register count first.
        case deferredRegisterIsFirst
        /// Rule 13: a replica catches up after a start.
        case startCatchesUp
        /// Rule 14: a round's view includes the boot IDs.
        case viewHasBootIDs
        /// A holder refuses the pull of a node that it takes for a holder.
        case holderKnowsPuller
        /// A holder refuses the pull of a node that knows of other owners or holders.
        case pullHasOneView
        /// A strict read needs as many owners and holders together as a strict write.
        case readAsksNewOwners
        /// A node that finds a rollback keeps the partitions with which it has caught up.
        case rollbackKeepsVotes
        /// Not a rule but a limit of the guarantee: a restored node that pulls can reach every holder.
        case restoredNodeReachesHolders
        /// Another limit: a round that counts on a node's answer is over when that node is restored and pulls.
        case roundEndsBeforePull
    }

    /// At most three, in the order of their ballots. They begin in any order.
    let operations: [Operation]
    let hasStrictRead: Bool
    let change: Change
    let loss: Loss
    let victim: Node
    /// How often any node may merge the copy of any other, as it does for a repair, a hint or a late message.
    let repairs: UInt8
    let brokenRules: Set<Rule>

    package init(
        _ operations: [Operation], hasStrictRead: Bool = false, change: Change = .none, loss: Loss = .none,
        victim: Node = .a, repairs: UInt8 = 0, without brokenRules: Set<Rule> = []
    ) {
        precondition(operations.count <= 3, "a state has room for three operations")
        self.operations = operations
        self.hasStrictRead = hasStrictRead
        self.change = change
        self.loss = loss
        self.victim = victim
        self.repairs = repairs
        self.brokenRules = brokenRules
    }

    /// Returns the members in the ring and the owners, for a node that knows of the change, the removal, or both.
    func placement(isChanged: Bool, isRemoved: Bool) -> (members: PositionSet, owners: PositionSet) {
        var members: [Node] = [.a, .b, .c]
        if change == .leave { members.append(.d) }
        if isChanged, change == .join || change == .replace { members.insert(.d, at: 2) }
        var placed = members.filter { !isChanged || change == .join || $0 != .c }
        if isRemoved {
            let heirs: [Node] = loss == .wiped ? [.e] : []
            members = members.flatMap { $0 == victim ? heirs : [$0] }
            placed = placed.flatMap { $0 == victim ? heirs : [$0] }
        }
        return (PositionSet(members), PositionSet(Array(placed.prefix(3))))
    }
}

extension PositionSet {
    /// The position of a node is its number.
    fileprivate init(_ nodes: [RegisterScenario.Node]) {
        self.init(bits: nodes.reduce(0) { $0 | 1 << UInt64($1.rawValue) })
    }
}
