import Coordinator

/// The transitions of a ``RegisterExploration``: those of the requests, and those of the ``ModelCluster``.
final class RegisterRelation {
    let cluster: ModelCluster
    private let scenario: RegisterScenario
    private let views: ViewTable
    private let proposers: ProposerTable
    private let reads: ReadTable
    private let comparesViews: Bool
    private let roundsEndBeforePull: Bool

    init(_ scenario: RegisterScenario) {
        self.scenario = scenario
        cluster = ModelCluster(scenario)
        views = cluster.views
        proposers = ProposerTable(scenario, cluster.copies)
        reads = ReadTable(scenario, cluster.copies)
        comparesViews = !scenario.brokenRules.contains(.roundHasOneView)
        roundsEndBeforePull = !scenario.brokenRules.contains(.roundEndsBeforePull)
    }

    var initial: RegisterState {
        RegisterState(
            published: views.initial, read: scenario.hasStrictRead ? ReadTable.waiting : ReadTable.ended,
            repairsLeft: scenario.repairs)
    }

    /// Returns the results that are known if nothing can go wrong any more: they agree even if all of them are chosen,
    /// and no other can follow; or only one request can have a result at all.
    func settledValues(of state: RegisterState) -> ReturnedValues? {
        var (values, open) = (state.returned, state.read == ReadTable.ended ? 0 : 1)
        var hasResult = values != ReturnedValues()
        for operation in scenario.operations.indices {
            let proposer = proposers[state[operation: operation]]
            if proposer.phase == .accepting {
                values.formUnion(proposer.result)
                hasResult = true
            } else if proposer.phase != .ended {
                open += 1
            }
        }
        return open <= (hasResult ? 0 : 1) && values.violation == nil ? values : nil
    }

    func forEachStep(from state: RegisterState, _ emit: ModelCluster.Emit) {
        for operation in scenario.operations.indices {
            let proposer = proposers[state[operation: operation]]
            if proposer.phase == .waiting {
                for node in scenario.operations[operation].proposers {
                    beginRound(of: operation, at: node, state, emit)
                }
            } else if proposer.phase == .prepared, let node = proposer.node {
                beginRound(of: operation, at: node, state, emit)
            } else if let fingerprint = proposer.fingerprint {
                for node in proposer.outstanding where node != proposer.node {
                    exchange(proposer, under: fingerprint, with: node, state, emit)
                }
            }
        }
        if let read = reads[state.read] {
            answer(read, state, emit)
        } else if state.read == ReadTable.waiting, state.returned.floor != 0 || scenario.operations.count > 1 {
            // It begins with its first answer, when most is demanded of it.
            for view in views.all(in: state.published) {
                answer(ReadTable.Read(view: view, floor: state.returned.floor), state, emit)
            }
        }
        cluster.forEachStep(from: state) { transition, next in
            var next = next
            for operation in scenario.operations.indices
            where ends(proposers[next[operation: operation]], by: transition, in: next) {
                next[operation: operation] = ProposerTable.ended
            }
            emit(transition, next)
        }
    }

    /// Returns whether an attempt is over after a step of the cluster that has led to a state.
    private func ends(_ proposer: ProposerTable.Proposer, by step: RegisterTransition, in state: RegisterState) -> Bool
    {
        switch step {
        case .restore(let node):
            return proposer.node == node
        case .pull(let node, _) where roundsEndBeforePull && views[state[node].view].restarted.contains(node):
            return proposer.fingerprint.map { ($0.replicas - $0.restarted - proposer.outstanding).contains(node) }
                == true
        default:
            return false
        }
    }

    /// An operation begins at an owner or holder, and goes on there as long as that is a member.
    private func beginRound(of operation: Int, at node: Int, _ state: RegisterState, _ emit: ModelCluster.Emit) {
        let isFirst = state[operation: operation] == ProposerTable.waiting
        var begun: [ViewTable.Index] = []
        for view in views.all(in: state.published) where views.includes(view, state[node].view) {
            let fingerprint = views[view].fingerprint
            guard (isFirst ? fingerprint.replicas : views[view].members).contains(node),
                !begun.contains(where: { views.includes(view, $0) && views[$0].fingerprint == fingerprint })
            else { continue }
            begun.append(view)
            var next = cluster.adopting(view, at: node, in: state)
            let beginning = ProposerTable.Beginning(
                operation: operation, node: node, fingerprint: fingerprint, copy: next[node].copy,
                counts: !next[node].isCatchingUp,
                floor: isFirst && !scenario.operations[operation].writes ? state.returned.floor : 0)
            guard let outcome = proposers.handle(.began(beginning), at: state[operation: operation]) else { continue }
            (next[operation: operation], next[node].copy) = (outcome.next, outcome.copy)
            next.returned.formUnion(outcome.returned)
            emit(isFirst ? .promise(operation: operation, at: node) : .propose(operation: operation, at: node), next)
        }
    }

    /// As `Acceptor` in `NodeRequests`: a replica that is catching up merges, and abstains.
    private func exchange(
        _ proposer: ProposerTable.Proposer, under fingerprint: Fingerprint, with node: Int, _ state: RegisterState,
        _ emit: ModelCluster.Emit
    ) {
        let operation = proposer.operation
        views.forEachLeast(from: state[node].view, in: state.published) {
            !comparesViews || $0.fingerprint == fingerprint
        } _: { view in
            var next = cluster.adopting(view, at: node, in: state)
            next[node].copy = cluster.copies.merge(next[node].copy, proposer.sent)
            if !next[node].isCatchingUp,
                let outcome = proposers.handle(.answered(by: node, next[node].copy), at: state[operation: operation])
            {
                next[operation: operation] = outcome.next
                next.returned.formUnion(outcome.returned)
            }
            emit(.exchange(operation: operation, with: node), next)
        }
    }

    /// As `servePeer` in `NodeRequests`: a replica answers if it has the reader's owners and holders, and vouches for a
    /// register only if it has the same membership.
    private func answer(_ read: ReadTable.Read, _ state: RegisterState, _ emit: ModelCluster.Emit) {
        let wanted = views[read.view].fingerprint
        for node in reads.asked(in: wanted.map) - read.answered {
            func answer(under view: ViewTable.Index) {
                var next = cluster.adopting(view, at: node, in: state)
                let copy = next[node].copy
                let isVouched = !next[node].isCatchingUp && (copy == 0 || view == read.view)
                next.read = reads.receive(
                    copy, from: node, isVouched: isVouched, by: read, in: wanted.map, returned: &next.returned)
                emit(.read(from: node), next)
            }
            if views.includes(read.view, state[node].view) { answer(under: read.view) }
            views.forEachLeast(
                from: state[node].view, in: state.published,
                where: { $0.owners == wanted.owners && $0.holders == wanted.holders }, answer)
        }
    }
}
