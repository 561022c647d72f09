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
        try run(5 * second) { false }
        // A waiter would never end in a cluster that has lost a majority for good.
        for number in clients.requests.indices where clients.isPending(number, in: cluster) {
            if case .take = clients.oracle.programs[number] { clients.withdraw(number, in: cluster) }
        }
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

    /// Lets two clients wait at a node through an outage, during which the patience of one ends.
    func checkWaiters(at node: Int, givingAt giver: Int, through outage: () throws(Violation) -> Void) throws(Violation)
    {
        try complete(.take, for: 0, at: giver)
        let hasty = clients.send(.take, for: 0, to: node, in: cluster, patience: .seconds(2), endures: true)
        let patient = clients.send(.take, for: 0, to: node, in: cluster, patience: .seconds(3600), endures: true)
        try run(second) { false }
        try outage()
        try awaitOutput(of: hasty, within: 5 * second, after: "an outage")
        try complete(.give, for: 0, at: giver)
        try awaitOutput(of: patient, within: 5 * second, after: "an outage")
    }

    /// Sends a write and a read to each node, while the runner is busy for some nanoseconds.
    func checkRequests(behindProgramOf duration: Int64) throws(Violation) {
        var numbers: [Int] = []
        for node in cluster.groupNodes {
            for program in [GroupProgram.give, .read(seed: nil)] {
                numbers.append(clients.send(program, for: 0, to: node, in: cluster, endures: true))
            }
        }
        for number in numbers { try awaitOutput(of: number, within: duration + 5 * second, after: "a long program") }
    }

    /// Sends a write, and for a second begins holds that overlap and that nobody ends.
    func checkHolds(at node: Int) throws(Violation) {
        try complete(.snapshot(.hold(0)), for: 0, at: node)
        let write = clients.send(.give, for: 0, to: node, in: cluster)
        for attempt: UInt64 in 1...20 {
            try complete(.snapshot(.hold(attempt)), for: 0, at: node)
            try run(second / 20) { false }
        }
        guard case .done = clients.requests[write].outcome else {
            throw Violation(.pinsYieldToClients, "request \(write) is held for more than a second")
        }
    }

    private func awaitOutput(of number: Int, within duration: Int64, after delay: String) throws(Violation) {
        try run(duration) { clients.requests[number].outcome != nil }
        if case .done = clients.requests[number].outcome { return }
        let outcome: String = clients.requests[number].outcome.map { "\($0)" } ?? "no outcome"
        throw Violation(.delaysAreOutlasted, "after \(delay), request \(number) has \(outcome)")
    }

    /// Reads all rows, sweeps, and compares the stored pages with those that the heads name.
    ///
    /// - Parameters:
    ///   - repairTime: The nanoseconds that repair needs to remove a copy which was under way during the sweep.
    ///   - stored: Returns the head of a group, and its pages.
    func checkPages(repairTime: Int64 = 0, stored: (ByteBuffer) -> (head: ByteBuffer?, pages: [PageName: ByteBuffer]))
        throws(Violation)
    {
        for (group, name) in GroupClients.names.enumerated() {
            try complete(.read(seed: nil), for: group, at: cluster.groupNodes[0])
            for node in cluster.groupNodes { cluster.send(.sweepIsDue(group: name), to: node) }
        }
        try clients.checkEnds()
        try awaitSweeps()
        try run(repairTime) { false }
        for name in GroupClients.names { try GroupCensus.check(stored(name), of: name) }
    }

    /// Runs until the nodes have forgotten the groups.
    func awaitSweeps() throws(Violation) {
        let limits: GroupLimits = clients.limits
        let ticks = limits.archiveLeaseTicks + 2 * (limits.leaseTicks + limits.sweepTicks)
        try run(Int64(ticks) * limits.tick.nanoseconds + 10 * second) { false }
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

extension GroupCensus {
    /// Checks that a group at rest has exactly the pages of its own rows.
    static func check(_ stored: (head: ByteBuffer?, pages: [PageName: ByteBuffer]), of name: ByteBuffer)
        throws(Violation)
    {
        guard let census = try? GroupCensus(head: stored.head, load: { stored.pages[$0] }), census.missing.isEmpty
        else {
            throw Violation(.headsHaveTheirPages, "the group \(String(buffer: name)) lacks a page in the end")
        }
        guard census.present.count == stored.pages.count, census.leaseCount == 0 else {
            throw Violation(
                .groupsLeaveNothing,
                "the group \(String(buffer: name)) has \(stored.pages.count - census.present.count) pages too many, "
                    + "and \(census.leaseCount) sessions, pins and drafts")
        }
    }
}
