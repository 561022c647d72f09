import Coordinator
import ReplicaSync

/// What the nodes do about the partition: they learn views, move their copies, and catch up after a restoration.
///
/// A node learns a view only as part of a step that needs it, so gossip has no steps of its own.
final class ModelCluster {
    typealias Emit = (RegisterTransition, RegisterState) -> Void

    let views: ViewTable
    let copies = CopyTable()
    /// The nodes that are members in some view.
    let nodes: [Int]
    private let restorable: Int?
    private let copiesPromise: Bool
    private let catchesUp: Bool
    private let reachesHolders: Bool
    private let keepsVotes: Bool
    private let pullsCompareViews: Bool

    init(_ scenario: RegisterScenario) {
        let views = ViewTable(scenario)
        self.views = views
        nodes = Array(views.all(in: views.initial).reduce(PositionSet()) { $0 | views[$1].members })
        restorable = scenario.loss == .restored ? scenario.victim.rawValue : nil
        copiesPromise = !scenario.brokenRules.contains(.promiseIsCopied)
        catchesUp = !scenario.brokenRules.contains(.startCatchesUp)
        reachesHolders = !scenario.brokenRules.contains(.restoredNodeReachesHolders)
        keepsVotes = !scenario.brokenRules.contains(.rollbackKeepsVotes)
        pullsCompareViews = !scenario.brokenRules.contains(.pullHasOneView)
    }

    /// Returns the state after a node has adopted a view.
    func adopting(_ view: ViewTable.Index, at index: Int, in state: RegisterState) -> RegisterState {
        var (state, node) = (state, state[index])
        let (before, after) = (views[node.view], views[view])
        node.view = view
        if after.owners != before.owners || !after.fingerprint.isHeldByEveryOwner { node.hasHandedOver = false }
        if after.holders.contains(index) {
            if node.isCatchingUp, after.holders - node.sources == PositionSet(index) {
                (node.isCatchingUp, node.sources) = (false, [])
            }
        } else {
            node.isCatchingUp = false
            if !after.owners.contains(index) { node.sources = [] }
        }
        state[index] = node
        return state
    }

    func forEachStep(from state: RegisterState, _ emit: Emit) {
        for node in nodes {
            if views[state[node].view].holders.contains(node) {
                handOver(at: node, state, emit)
                if state[node].isCatchingUp { catchUp(at: node, state, emit) }
            } else {
                pull(at: node, state, emit)
            }
            if state[node].copy != 0 { drop(at: node, state, emit) }
            guard state.repairsLeft > 0 else { continue }
            for source in nodes {
                var next = merging(from: source, at: node, in: state)
                next.repairsLeft -= 1
                if next[node] != state[node] { emit(.repair(node, from: source), next) }
            }
        }
        if let restorable { restore(restorable, state, emit) }
    }

    // MARK: - Transfers

    /// As `InboundTransfer`, to which any holder may seem unreachable.
    private func pull(at node: Int, _ state: RegisterState, _ emit: Emit) {
        let (known, sources) = (state[node].view, state[node].sources)
        let isRestored = views[known].restarted.contains(node)
        for source in nodes where !sources.contains(source) && views[state[source].view].holders.contains(source) {
            var tried: [ViewTable.Index] = []
            for view in views.all(in: state.published) where views.includes(view, known) {
                let placement = views[view]
                guard placement.owners.contains(node), placement.holders.contains(source),
                    !tried.contains(where: { views.includes(view, $0) && agree(views[$0], placement) })
                else { continue }
                tried.append(view)
                views.forEachLeast(from: state[source].view, in: state.published) {
                    $0.pullers.contains(node) && $0.holders.contains(source) && agree($0, placement)
                } _: { sourceView in
                    var next = adopting(sourceView, at: source, in: adopting(view, at: node, in: state))
                    guard !next[source].isCatchingUp else { return }
                    next[node].sources.insert(source)
                    emit(.pull(by: node, from: source), merging(from: source, at: node, in: next))
                }
            }
        }
        let readsAll = reachesHolders && isRestored
        views.forEachLeast(from: known, in: state.published) { view in
            guard view.owners.contains(node) else { return false }
            let (owners, holders) = (view.owners.count, view.holders.count)
            let required = readsAll ? holders : InboundTransfer.requiredCopies(owners: owners, holders: holders)
            return (view.holders & sources).count >= required
        } _: { view in
            emit(.claim(node), amending(node, holds: true, under: view, in: state))
        }
    }

    /// As `TransferView.agrees(with:)`.
    private func agree(_ left: ViewTable.Placement, _ right: ViewTable.Placement) -> Bool {
        !pullsCompareViews || left.owners == right.owners && left.holders == right.holders
    }

    /// As `OutboundTransfer`, for a holder.
    private func handOver(at node: Int, _ state: RegisterState, _ emit: Emit) {
        guard !state[node].hasHandedOver else {
            return emit(.relinquish(node), amending(node, holds: false, under: state[node].view, in: state))
        }
        views.forEachLeast(from: state[node].view, in: state.published) {
            $0.holders.contains(node) && !$0.owners.contains(node) && $0.fingerprint.isHeldByEveryOwner
        } _: { view in
            guard var next = pushing(from: node, under: view, in: state) else { return }
            next[node].hasHandedOver = true
            emit(.handOver(node), next)
        }
    }

    /// As `OutboundTransfer`, for a stray. A removed member has those too.
    private func drop(at node: Int, _ state: RegisterState, _ emit: Emit) {
        views.forEachLeast(from: state[node].view, in: state.published) {
            !$0.fingerprint.replicas.contains(node)
        } _: { view in
            guard var next = pushing(from: node, under: view, in: state) else { return }
            next[node].copy = 0
            emit(.drop(node), next)
        }
    }

    /// Returns the state after every owner has merged a node's copy, or `nil` if one knows that it is not an owner.
    private func pushing(from node: Int, under view: ViewTable.Index, in state: RegisterState) -> RegisterState? {
        var next = adopting(view, at: node, in: state)
        for owner in views[view].owners {
            if !views[next[owner].view].owners.contains(owner) {
                next = adopting(views.merge(next[owner].view, view, in: next.published), at: owner, in: next)
                guard views[next[owner].view].owners.contains(owner) else { return nil }
            }
            next = merging(from: node, at: owner, in: next)
        }
        return next
    }

    // MARK: - A restored disk

    private func restore(_ node: Int, _ state: RegisterState, _ emit: Emit) {
        var next = state
        switch state.disk {
        case .intact:
            next.backup = state[node].copy
            emit(.backUp(node), next)
            (next.disk, next.backup, next[node]) = (.restored, 0, RegisterState.Node())
            (next[node].copy, next[node].isCatchingUp) = (state.backup, catchesUp)
            for view in views.records(of: node, in: state.published) {
                let holds = views[view].holders.contains(node)
                emit(.restore(node), amending(node, holds: holds, restarts: true, under: view, in: next))
            }
        case .restored:
            // As `RollbackRecovery`. Whether and when the node finds out depends on what its peers know.
            let holders = views[state[node].view].holders
            guard holders.contains(node), holders.count > 1, state[node].isCatchingUp || !keepsVotes else { return }
            next.disk = .rollbackFound
            emit(.giveUp(node), amending(node, holds: false, under: state[node].view, in: next))
        case .rollbackFound:
            break
        }
    }

    /// As `CatchUp`, with unlimited patience.
    private func catchUp(at node: Int, _ state: RegisterState, _ emit: Emit) {
        let sources = state[node].sources
        for source in nodes where source != node && !sources.contains(source) {
            let view = views.merge(state[node].view, state[source].view, in: state.published)
            guard views[view].holders.contains(source) else { continue }
            var next = merging(from: source, at: node, in: adopting(view, at: source, in: state))
            next[node].sources.insert(source)
            emit(.catchUp(node, with: source), adopting(view, at: node, in: next))
        }
        views.forEachLeast(from: state[node].view, in: state.published) {
            $0.holders - sources == PositionSet(node)
        } _: { view in
            emit(.learn(node), adopting(view, at: node, in: state))
        }
    }

    // MARK: -

    private func merging(from source: Int, at node: Int, in state: RegisterState) -> RegisterState {
        var next = state
        let sent = copiesPromise ? state[source].copy : copies.withoutPromise(state[source].copy)
        next[node].copy = copies.merge(state[node].copy, sent)
        return next
    }

    /// Returns the state after a node has changed its own record.
    private func amending(
        _ node: Int, holds: Bool, restarts: Bool = false, under view: ViewTable.Index, in state: RegisterState
    ) -> RegisterState {
        var next = state
        (next[node].sources, next[node].hasHandedOver) = ([], false)
        let amended = views.amend(node, holds: holds, restarts: restarts, under: view, in: &next.published)
        return adopting(amended, at: node, in: next)
    }
}
