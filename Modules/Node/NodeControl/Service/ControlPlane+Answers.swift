import ClusterMessages
import NodeRequests
import Ring
import StateMachines

extension ControlPlane {
    /// Answers a request for a plan. `statistics` has those of the members that answered.
    package func answer(_ request: PlanRequest, statistics: [NodeID: NodeStatistics]) -> MembershipAnswer {
        let view = view
        do throws(MembershipRequestFailure) {
            var changes: [MembershipChange] = []
            for change in request.changes.prefix(PlanToken.changeLimit + 1) {
                changes.append(try change.resolved(in: membership, isReachable: { view.isReachable($0.id) }))
            }
            let balances: Bool = request.balanceTables == true
            if balances, let refusal = Capabilities.balancedTables.refusal(by: membership.records) {
                throw MembershipRequestFailure(refusal)
            }
            let plan = describe(try makePlan(of: changes, balancingTables: balances), statistics: statistics)
            return MembershipAnswer(.planned, "nothing has changed yet", plan: plan)
        } catch {
            return MembershipAnswer(error.isTooLate ? .tooLate : .invalid, error.reason)
        }
    }

    /// Answers a commit whose outcome is known.
    package func answer(_ outcome: CommitOutcome, statistics: [NodeID: NodeStatistics]) -> MembershipAnswer {
        func answer(_ result: MembershipAnswer.Outcome, _ detail: String, _ plan: MembershipPlan) -> MembershipAnswer {
            MembershipAnswer(result, detail, plan: describe(plan, statistics: statistics))
        }
        return switch outcome {
        case .applied(let plan): answer(.applied, "the changes are applied", plan)
        case .outdated(let plan):
            answer(.outdated, "the members have changed since the plan was made, so nothing was done", plan)
        case .refused(let plan): answer(.refused, "the plan has risks that must be accepted by name", plan)
        case .impossible(.notAMember(.stay(let id))):
            MembershipAnswer(.tooLate, membership.explain(.notAMember(.stay(id))))
        case .impossible(let failure): MembershipAnswer(.invalid, membership.explain(failure))
        case .notReady:
            MembershipAnswer(
                .notReady, "the node has just started, or its disk is too slow; nothing was done, so try again")
        case .notWritten:
            MembershipAnswer(.failed, "the node cannot write its membership yet; the changes may still take effect")
        }
    }

    private func makePlan(of changes: [MembershipChange], balancingTables: Bool) throws(MembershipRequestFailure)
        -> MembershipPlan
    {
        do throws(MembershipPlan.Failure) {
            return try plan(changes, balancingTables: balancingTables)
        } catch {
            throw MembershipRequestFailure(membership.explain(error))
        }
    }

    private func describe(_ plan: MembershipPlan, statistics: [NodeID: NodeStatistics]) -> ChangePlan {
        ChangePlan(plan, for: membership, statistics: statistics)
    }
}

extension PlanCommit {
    /// Creates the order for an operator's request.
    package init(_ request: CommitRequest) throws(MembershipRequestFailure) {
        guard let token = try? PlanToken(text: request.plan) else {
            throw MembershipRequestFailure("the plan must be the text that identifies a plan in its JSON")
        }
        var risks: Set<MembershipPlan.Risk> = []
        for name in request.force ?? [] {
            guard let risk = MembershipPlan.Risk(rawValue: name) else {
                let names = MembershipPlan.Risk.allCases.map(\.rawValue).joined(separator: ", ")
                throw MembershipRequestFailure("\(name) is not a risk; the risks are \(names)")
            }
            risks.insert(risk)
        }
        self.init(token, accepting: risks)
    }
}
