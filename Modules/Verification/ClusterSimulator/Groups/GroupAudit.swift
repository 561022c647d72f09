import Histories
import RowGroups
import StateMachines

/// The checks of groups after the faults have ended.
struct GroupAudit<Cluster: GroupCluster> {
    let clients: GroupClients
    let cluster: Cluster
    /// Runs for some nanoseconds, or until a condition holds.
    let run: (Int64, () -> Bool) throws(Violation) -> Void

    private var second: Int64 { FaultInjector.second }

    /// Stops the clients, and checks that each request ends.
    func stopClients() throws(Violation) {
        clients.isStopped = true
        try run(15 * second) { false }
        if let number = clients.requests.indices.first(where: { clients.isPending($0, in: cluster) }) {
            throw Violation(.answeredInTime, "request \(number) for a group has no outcome")
        }
    }

    /// Lets clients wait at some nodes, one after the other, and checks that they are served in that order.
    func checkWaiters(at nodes: [Int], givingAt giver: Int) throws(Violation) {
        try complete(.take, for: 0, at: giver)
        var waiters: [Int] = []
        for node in nodes {
            waiters.append(clients.send(.take, for: 0, to: node, in: cluster, patience: .seconds(60)))
            try run(second) { false }
        }
        for waiter in waiters {
            try complete(.give, for: 0, at: giver)
            try run(5 * second) { clients.requests[waiter].outcome != nil }
            guard case .done = clients.requests[waiter].outcome else {
                throw Violation(.waitersAreServed, "request \(waiter) has waited longest, and does not get its row")
            }
        }
    }

    /// Reads all rows, sweeps, and compares the stored pages with those that the heads name.
    ///
    /// - Parameter stored: Returns the head of a group, and its pages.
    func checkPages(stored: (ByteBuffer) -> (head: ByteBuffer?, pages: [PageName: ByteBuffer])) throws(Violation) {
        for (group, name) in GroupClients.names.enumerated() {
            try complete(.read(seed: nil), for: group, at: cluster.groupNodes[0])
            for node in cluster.groupNodes { cluster.send(.sweepIsDue(group: name), to: node) }
        }
        try clients.checkEnds()
        try awaitSweeps()
        for name in GroupClients.names {
            let (head, pages): (ByteBuffer?, [PageName: ByteBuffer]) = stored(name)
            guard let census = try? GroupCensus(head: head, load: { pages[$0] }), census.missing.isEmpty else {
                throw Violation(.headsHaveTheirPages, "the group \(String(buffer: name)) lacks a page in the end")
            }
            guard census.present.count == pages.count, census.leaseCount == 0 else {
                throw Violation(
                    .groupsLeaveNothing,
                    "the group \(String(buffer: name)) has \(pages.count - census.present.count) pages too many, and "
                        + "\(census.leaseCount) sessions, pins and drafts")
            }
        }
    }

    /// Runs until the nodes have forgotten the groups.
    func awaitSweeps() throws(Violation) {
        let limits: GroupLimits = clients.limits
        try run(2 * Int64(limits.leaseTicks + limits.sweepTicks) * limits.tick.nanoseconds + 10 * second) { false }
    }

    /// Sends a request, which has to succeed.
    func complete(_ program: GroupProgram, for group: Int, at node: Int) throws(Violation) {
        let number: Int = clients.send(program, for: group, to: node, in: cluster)
        try run(10 * second) { clients.requests[number].outcome != nil }
        guard case .done = clients.requests[number].outcome else {
            throw Violation(.goodput, "request \(number) for a group fails after the faults")
        }
    }
}
