import StateMachines
import WireFormat

/// An operator who has members of a Toystore cluster leave.
struct ToystoreOperator {
    /// The answer to an operator's request, as far as it matters here.
    private struct Answer: Decodable {
        struct Plan: Decodable {
            var plan: String
        }

        var outcome: String
        var detail: String
        var plan: Plan?
    }

    /// The nodes that can be asked.
    let hosts: [TestHost]

    /// Stops the process of a member that has left. Tells a member to leave that does not know it yet. Returns what
    /// keeps the member from being stopped, or `nil` if it stops.
    func dismiss(_ host: TestHost) async -> String? {
        let answer: Answer? = await ask(host, .stop)
        guard answer?.outcome != "applied" else { return nil }
        let obstacle = answer?.detail ?? "\(host.name) does not answer"
        // The member that has applied the change may have lost it with its disk, so the others are asked each time.
        for other in hosts.shuffled() where other.index != host.index {
            guard let status: ToystoreStatus = await ask(other, .cluster) else { continue }
            guard let member = status.members.first(where: { $0.name == host.name && $0.isPresent }),
                member.state != "leaving"
            else { return obstacle }
            return await requestDeparture(of: member, at: other) ?? obstacle
        }
        return obstacle
    }

    /// Plans the departure of a member, and commits the plan. Returns why that has failed.
    private func requestDeparture(of member: ToystoreStatus.Member, at host: TestHost) async -> String? {
        let request = ByteBuffer(string: #"{"changes":[{"leave":"\#(member.id)"}]}"#)
        let answer: Answer? = await ask(host, .plan(request))
        guard let plan = answer?.plan else { return answer?.detail }
        let result: Answer? = await ask(host, .commit(ByteBuffer(string: #"{"plan":"\#(plan.plan)"}"#)))
        return result?.outcome == "applied" ? nil : result?.detail
    }

    private func ask<Reply: Decodable>(_ host: TestHost, _ request: ClusterRequest) async -> Reply? {
        let client = ToystoreNodeClient(of: host)
        let answer: Reply? = await client.answer(to: request)
        await client.close()
        return answer
    }
}
