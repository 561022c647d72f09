import Coordinator
import ReplicaSync
import Ring
import StateMachines

/// What a node knows of the members: the operators' steps, and a version of each member's record.
struct ModelView: Hashable {
    var isChanged = false
    var isRemoved = false
    var versions = [UInt8](repeating: 0, count: RegisterState.nodeCount)
    /// The nodes whose record says that they hold the partition.
    var holding: PositionSet = [0, 1, 2]
    /// The nodes whose record has a new boot ID.
    var restarted: PositionSet = []

    /// It grows with each merge that changes anything.
    var measure: Int { versions.reduce((isChanged ? 1 : 0) + (isRemoved ? 1 : 0)) { $0 + Int($1) } }

    func merged(with other: ModelView) -> ModelView {
        var (result, newer) = (self, PositionSet())
        for node in versions.indices where versions[node] < other.versions[node] {
            result.versions[node] = other.versions[node]
            newer.insert(node)
        }
        result.holding = (holding - newer) | (other.holding & newer)
        result.restarted = (restarted - newer) | (other.restarted & newer)
        (result.isChanged, result.isRemoved) = (isChanged || other.isChanged, isRemoved || other.isRemoved)
        return result
    }
}

/// The part of a view about which the replicas of a round have to agree.
struct Fingerprint: Hashable {
    let owners: PositionSet
    let holders: PositionSet
    let restarted: PositionSet

    var replicas: PositionSet { owners | holders }
    var map: ReplicaMap { ReplicaMap(owners: owners, holders: holders, fallbacks: [], reachable: replicas) }
    /// Whether holders that are not owners may hand their copies over.
    var isHeldByEveryOwner: Bool { (owners - holders).isEmpty }

    /// The nodes with another view that production lets pull from a holder.
    fileprivate var pullers: PositionSet {
        func id(_ node: Int) -> NodeID { NodeID(high: 1, low: UInt64(node)) }
        guard let holder = holders.first else { return [] }
        let count = RingConfiguration.partitionLimits.lowerBound
        let view = TransferView(
            own: id(holder), epoch: RingEpoch(measure: 1, digest: 1), partitionCount: count, members: replicas.map(id),
            isReachable: { _ in true }, replicas: { _ in (owners.map(id), holders.map(id)) })
        let request = PullRequest(partitions: .all(of: count), from: 0, byteLimit: 1, epoch: .zero)
        return replicas.reduce(into: []) { if view.refusals(of: request, by: id($1)).isEmpty { $0.insert($1) } }
    }
}

/// The distinct views, and the sets of those that nodes can come to have.
///
/// Nodes exchange whole memberships, and other members may pass on old ones. So a node can have any merge of the views
/// under which records were written.
final class ViewTable {
    /// 0 is the view at the beginning.
    typealias Index = UInt16
    /// The index of the views that are possible so far.
    typealias Published = UInt32

    /// What follows from a view.
    struct Placement {
        let members: PositionSet
        let fingerprint: Fingerprint
        let restarted: PositionSet
        /// The nodes with another view whose pulls a holder serves.
        let pullers: PositionSet
        /// A bit for each step of an operator and each version of a record that the view includes.
        fileprivate let knowledge: UInt64

        var owners: PositionSet { fingerprint.owners }
        var holders: PositionSet { fingerprint.holders }
    }

    private struct Choice: Hashable {
        let view: Index
        let published: Published
    }

    private let scenario: RegisterScenario
    private var views = IndexTable<Index, ModelView>()
    private var placements: [Placement] = []
    /// Each is closed under merging, and sorted so that a view follows those that it includes.
    private var sets = IndexTable<Published, [Index]>()
    private var additions: [Choice: Published] = [:]
    /// The views that are possible at the beginning.
    private(set) var initial: Published = 0

    /// Creates the table. The operators have taken their steps, each at a member that has no part in the partition.
    init(_ scenario: RegisterScenario) {
        self.scenario = scenario
        let first = index(of: ModelView())
        var published = sets.index(of: [first])
        if scenario.change != .none { published = publish(index(of: ModelView(isChanged: true)), in: published) }
        if scenario.loss == .removed || scenario.loss == .wiped {
            published = publish(index(of: ModelView(isRemoved: true)), in: published)
        }
        initial = published
    }

    subscript(index: Index) -> Placement { placements[Int(index)] }

    func all(in published: Published) -> [Index] { sets[published] }

    func includes(_ view: Index, _ other: Index) -> Bool {
        placements[Int(other)].knowledge & ~placements[Int(view)].knowledge == 0
    }

    /// Calls `body` with each least view that includes `known` and is suitable. A node that has learned more can do
    /// nothing that it could not do by learning it later.
    func forEachLeast(
        from known: Index, in published: Published, where isSuitable: (Placement) -> Bool, _ body: (Index) -> Void
    ) {
        if isSuitable(self[known]) { return body(known) }
        let candidates = all(in: published)
        var found: [Index] = []
        var next = 0
        while next < candidates.count {
            let view = candidates[next]
            next += 1
            guard includes(view, known), isSuitable(self[view]), !found.contains(where: { includes(view, $0) }) else {
                continue
            }
            found.append(view)
            body(view)
        }
    }

    /// Returns the least view that includes two others.
    func merge(_ left: Index, _ right: Index, in published: Published) -> Index {
        all(in: published).first { includes($0, left) && includes($0, right) } ?? left
    }

    /// Returns the views under which a node has written its records.
    func records(of node: Int, in published: Published) -> [Index] {
        var seen: Set<UInt8> = []
        return all(in: published).filter { seen.insert(views[$0].versions[node]).inserted }
    }

    /// Has a node write a record that replaces all of its earlier ones, and returns its view.
    func amend(_ node: Int, holds: Bool, restarts: Bool, under view: Index, in published: inout Published) -> Index {
        var next = views[view]
        next.versions[node] = views[all(in: published).last ?? view].versions[node] + 1
        if holds { next.holding.insert(node) } else { next.holding.remove(node) }
        if restarts { next.restarted.insert(node) }
        let index = index(of: next)
        published = publish(index, in: published)
        return index
    }

    private func publish(_ view: Index, in published: Published) -> Published {
        let choice = Choice(view: view, published: published)
        if let known = additions[choice] { return known }
        let earlier = all(in: published)
        let merged = Set(earlier + earlier.map { index(of: views[$0].merged(with: views[view])) })
        let next = sets.index(of: merged.sorted { (views[$0].measure, $0) < (views[$1].measure, $1) })
        additions[choice] = next
        return next
    }

    private func index(of view: ModelView) -> Index {
        let index = views.index(of: view)
        guard index == placements.count else { return index }
        let (members, owners) = scenario.placement(isChanged: view.isChanged, isRemoved: view.isRemoved)
        let holders = view.holding & members
        let restarted = scenario.brokenRules.contains(.viewHasBootIDs) ? [] : view.restarted & (owners | holders)
        let knowledge = view.versions.reduce((view.isChanged ? 1 : 0) | (view.isRemoved ? 2 : 0)) { bits, version in
            precondition(version <= 12, "a record of version \(version)")
            return bits << 12 | PositionSet(first: Int(version)).bits
        }
        let fingerprint = Fingerprint(owners: owners, holders: holders, restarted: restarted)
        let pullers = scenario.brokenRules.contains(.holderKnowsPuller) ? owners : fingerprint.pullers
        placements.append(
            Placement(
                members: members, fingerprint: fingerprint, restarted: view.restarted, pullers: pullers,
                knowledge: knowledge))
        return index
    }
}
