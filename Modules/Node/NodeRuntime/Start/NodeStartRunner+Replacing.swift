import NodeControl
import Ring
import StateMachines

extension NodeStartRunner {
    /// How long to wait for the members to agree whether a member is running.
    private static let patience: Duration = .seconds(15)

    /// Lets this new node take the place of a member (`--replace`). The others get the records of both together.
    /// Otherwise this node would briefly own other partitions. Returns `false` if the node has to wait instead.
    func carryOut(
        _ replacement: Replacement, in membership: inout Membership, _ ring: RingConfiguration,
        progress: inout StartProgress
    ) async throws(StartFailure) -> Bool {
        let running: Set<NodeID> = try await findRunning(in: membership)
        switch replacement.outcome(for: node, in: membership, ring, running: running, awaited: progress.awaited) {
        case .refuse(let reason): throw .configuration(reason)
        case .wait(let reason, let members):
            progress.waitsForOperator(reason, about: members)
            return false
        case .takePlace(let member, let result):
            observers.observe(.start(.replaces(member, isAlive: running.contains(member.id))))
            membership = result
            return true
        }
    }

    /// Returns the members that are running, and this node. A member that this node cannot reach may only be behind a
    /// firewall, or restart. So a member counts as failed only if no other one can reach it either. That takes them
    /// some seconds to find out.
    private func findRunning(in membership: Membership) async throws(StartFailure) -> Set<NodeID> {
        let members = membership.records.filter { $0.id != node && $0.effectiveState.isInRing }
        let deadline = Clock.now().advanced(by: Self.patience)
        while true {
            let answers = await inquiries.ask(members.map(\.endpoint))
            let answering = zip(members, answers).filter { $0.id == $1.node }.map(\.0)
            let reached = await inquiries.membersReached(by: answering.map(\.endpoint))
            let known = Set(answering.map(\.id)).union([node])
            let doubtful = members.filter { !known.contains($0.id) && reached.contains("\($0.id)") }
            if doubtful.isEmpty || deadline <= Clock.now() {
                return known.union(doubtful.map(\.id))
            }
            do {
                // The members do not announce that they have lost the connection to another, so they are asked again.
                try await Task.sleep(for: .seconds(1))
            } catch {
                throw .cancelled
            }
        }
    }

    /// Refuses a start that would remove a member that has returned: this node was to take its place, but was stopped
    /// before another node knew that.
    func reconsiderReplacement(in membership: Membership) async throws(StartFailure) {
        guard membership[node]?.version == 1, try !directory.wasPublished(),
            let replaced = membership.records.first(where: {
                $0.directive.replacement == node && $0.directive.kind == .remove
            }),
            await inquiries.ask([replaced.endpoint]).first?.node == replaced.id
        else { return }
        throw StartFailure(.replacedMemberIsBack(member: replaced.name, directory: directory.path))
    }
}
