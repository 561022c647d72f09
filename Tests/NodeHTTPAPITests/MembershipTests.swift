import ClusterMessages
import FoundationEssentials
import Testing

@testable import NodeHTTPAPI

@Suite struct MembershipTests {
    private static let json = ["Content-Type": "application/json"]
    private static let plan = #"""
        {"bytesTotal":5,"changes":[{"remove":"01"}],"failuresTolerated":1,\#
        "moves":[{"bytes":5,"from":"02","partitions":1,"to":"03"}],"plan":"token","warnings":[]}
        """#

    @Test func `an operator plans changes, and applies the plan`() async throws {
        try await TestServer.run { server in
            let plan = try JSONDecoder().decode(ChangePlan.self, from: Data(Self.plan.utf8))
            server.node.withState { $0.membershipAnswer = MembershipAnswer(.planned, "", plan: plan) }
            let planned = try await server.ask(
                "POST", "/v1/cluster/plan", Self.json,
                body: #"{"changes":[{"remove":"n4"},{"weight":200,"of":"n1"}]}"#)
            #expect(planned.status == 200 && planned.text == Self.plan)
            #expect(
                server.node.withState { $0.plans } == [PlanRequest(changes: [.remove("n4"), .weight(200, of: "n1")])])

            server.node.withState { $0.membershipAnswer = MembershipAnswer(.applied, "", plan: plan) }
            let applied = try await server.ask(
                "POST", "/v1/cluster/commit", Self.json, body: #"{"plan":"token","force":["last-copy"]}"#)
            #expect(applied.status == 202 && applied.text == Self.plan)
            #expect(server.node.withState { $0.commits } == [CommitRequest(plan: "token", force: ["last-copy"])])
        }
    }

    @Test func `a departure is cancelled with one request`() async throws {
        try await TestServer.run { server in
            let plan = try JSONDecoder().decode(ChangePlan.self, from: Data(Self.plan.utf8))
            server.node.withState { $0.membershipAnswer = MembershipAnswer(.planned, "", plan: plan) }
            _ = try await server.ask("POST", "/v1/cluster/cancel", Self.json, body: #"{"leave":"n3"}"#)
            #expect(server.node.withState { $0.plans } == [PlanRequest(changes: [.stay("n3")])])
            #expect(server.node.withState { $0.commits } == [CommitRequest(plan: "token")])

            server.node.withState { $0.membershipAnswer = MembershipAnswer(.tooLate, "it has left") }
            let late = try await server.ask("POST", "/v1/cluster/cancel", Self.json, body: #"{"leave":"n3"}"#)
            #expect(late.status == 409 && late.text.contains("urn:toystore:too-late"))
        }
    }

    @Test(arguments: [
        (MembershipAnswer.Outcome.outdated, 409, "outdated-plan", "not-applied"),
        (.refused, 422, "refused-plan", "not-applied"), (.invalid, 400, "invalid", "not-applied"),
        (.failed, 503, "not-written", "unknown"), (.notReady, 503, "not-ready", "not-applied"),
    ])
    func `a plan that is not applied is a problem, with the current plan`(
        outcome: MembershipAnswer.Outcome, status: Int, kind: String, effect: String
    ) async throws {
        struct Document: Decodable {
            var type: String
            var detail: String
            var outcome: String
            var plan: ChangePlan?
        }
        let plan = try JSONDecoder().decode(ChangePlan.self, from: Data(Self.plan.utf8))
        try await TestServer.run { server in
            server.node.withState { $0.membershipAnswer = MembershipAnswer(outcome, "the reason", plan: plan) }
            let response = try await server.ask("POST", "/v1/cluster/commit", Self.json, body: #"{"plan":"old"}"#)
            #expect(response.status == status)
            let document = try response.json(Document.self)
            #expect(document.type == "urn:toystore:\(kind)" && document.detail == "the reason")
            #expect(document.outcome == effect && document.plan == plan)
        }
    }

    @Test func `a web page and a wrong body change nothing`() async throws {
        try await TestServer.run { server in
            for path in ["/v1/cluster/plan", "/v1/cluster/commit", "/v1/cluster/cancel"] {
                let page = try await server.ask("POST", path, ["Content-Type": "text/plain"], body: #"{"plan":"a"}"#)
                #expect(page.status == 415)
                for body in ["", "[]", #"{"changes":"all"}"#, #"{"plan":7}"#] {
                    #expect(try await server.ask("POST", path, Self.json, body: body).status == 400)
                }
                #expect(try await server.ask("GET", path).status == 405)
            }
            #expect(server.node.withState { $0.plans.isEmpty && $0.commits.isEmpty })
        }
    }
}
