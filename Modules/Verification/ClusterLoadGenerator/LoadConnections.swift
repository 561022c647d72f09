import ClusterMessages
import RPC
import StateMachines

/// The connections of one event loop, and the choice among them.
struct LoadConnections {
    private(set) var all: [LoadConnection] = []
    private let routes: RoutingTable?
    /// The members to which the connections lead, in turn.
    private let members: [Int]
    /// The index at which the search for a connection with room begins.
    private var turn: Int = 0

    /// Creates a loop's share of the plan's connections: every `threads`-th, or with routes, as many to each member.
    init(_ plan: LoadPlan, index: Int, connect: (Endpoint, _ inFlightLimit: Int) -> LoadConnection) {
        (routes, members) = (plan.routes, plan.routedMembers)
        guard let routes else {
            all = stride(from: index, to: plan.connections, by: plan.threads).map {
                connect(plan.targets[$0 % plan.targets.count], plan.pace.inFlightLimit)
            }
            return
        }
        let count: Int = plan.connectionCount / plan.threads
        var limit: Int = plan.pace.inFlightLimit
        // All requests of a closed loop can be for one member.
        if case .closed = plan.pace { limit = min(limit * count, LoadPlan.inFlightLimit) }
        all = (0..<count).map { [members] in connect(routes.nodes[members[$0 % members.count]].endpoint, limit) }
    }

    var inFlightCount: Int { all.reduce(0) { $0 + $1.inFlightCount } }

    /// Returns the next connection in turn that has room. With routes, it leads to the key's first replica in the
    /// plan's zones that can be reached, if there is one.
    mutating func choose(for key: @autoclosure () -> ByteBuffer) -> LoadConnection? {
        if let routes {
            let count: Int = members.count
            turn += 1
            for member in routes.replicas(of: key()) {
                guard let place = members.firstIndex(of: Int(member)) else { continue }
                let connection: LoadConnection = all[place + count * (turn % (all.count / count))]
                if connection.isOpen { return connection }
            }
        }
        for _ in all.indices {
            turn = (turn + 1) % all.count
            if all[turn].hasRoom { return all[turn] }
        }
        return nil
    }

    func flush() {
        for connection in all { connection.flush() }
    }
}
