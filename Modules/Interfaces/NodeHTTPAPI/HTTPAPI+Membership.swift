import ClusterMessages
import Coordinator
import FoundationEssentials
import HTTPServing
import NIOHTTP1
import NodeGate
import StateMachines

extension HTTPAPI {
    /// Plans changes to the membership, applies a plan, or cancels a departure.
    func changeMembership(_ request: ParsedRequest, _ body: ByteBuffer, in client: RequestContext) async throws -> Reply
    {
        let json = Data(body.readableBytesView)
        if case .plan = request, let plan = try? JSONDecoder().decode(PlanRequest.self, from: json) {
            return Reply(try await gate.answer(to: .plan(plan), in: client))
        }
        if case .commit = request, let commit = try? JSONDecoder().decode(CommitRequest.self, from: json) {
            return Reply(try await gate.answer(to: .commit(commit), in: client))
        }
        if case .cancel = request, let cancel = try? JSONDecoder().decode(CancelRequest.self, from: json) {
            let planned = try await gate.answer(to: .plan(PlanRequest(changes: [.stay(cancel.leave)])), in: client)
            guard planned.outcome == .planned, let plan = planned.plan else { return Reply(planned) }
            return Reply(try await gate.answer(to: .commit(CommitRequest(plan: plan.plan)), in: client))
        }
        return Reply(Problem(.badRequest, "malformed", "the body is not the expected JSON object").notApplied())
    }
}

extension Reply {
    /// Creates the response to an operator.
    init(_ answer: MembershipAnswer) {
        var problem: Problem
        switch answer.outcome {
        case .planned:
            self.init(.ok, json: answer.plan)
            return
        case .applied:
            self.init(.accepted, json: answer.plan)
            return
        case .outdated: problem = Problem(.conflict, "outdated-plan", answer.detail)
        case .refused: problem = Problem(.unprocessableEntity, "refused-plan", answer.detail)
        case .tooLate: problem = Problem(.conflict, "too-late", answer.detail)
        case .invalid: problem = Problem(.badRequest, "invalid", answer.detail)
        case .notReady: problem = Problem(.serviceUnavailable, "not-ready", answer.detail)
        case .failed: problem = Problem(.serviceUnavailable, "not-written", answer.detail)
        }
        problem.outcome = answer.outcome == .failed ? .unknown : .notApplied
        problem.plan = answer.plan
        self.init(problem)
    }
}
