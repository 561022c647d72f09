import ClusterMessages
import Ring
import StateMachines

/// Decides which nodes get a request, and which are probed. It has the routing table, and the health of each node.
///
/// A member gets requests only after it has answered a probe. So an address that the client cannot reach never delays
/// a request.
package struct Router: Sendable {
    /// The nodes that can serve a request.
    package enum Target: Sendable {
        /// Any node, and best a replica of this key.
        case replicas(of: ByteBuffer)
        case anyNode
        /// Only the nodes that the program has given, because the request is about the node itself.
        case givenNodes
        /// Any node, and last those at which a feed has failed.
        case feed
    }

    /// The number of members that are tried after the given nodes, if there is no responsive replica.
    private static let substituteLimit = 3

    /// The nodes that the program has given. Once a name has been looked up, its addresses have its place.
    package private(set) var given: [Destination]
    /// The members, in the order of the table.
    package private(set) var members: [Destination] = []
    private let zone: String?
    /// The members in the client's zone, first those at the given addresses.
    private var near: [Destination] = []
    private var table: RoutingTable?
    private var health: [Destination: NodeHealth] = [:]
    /// The nodes whose last page of a feed has failed, the latest failure last.
    private var feedFailures: [Endpoint] = []
    private let silenceLimit: Int64
    private let refreshInterval: Int64
    private var nextRefresh = Instant.zero
    /// The number of refreshes, by which the nodes take turns.
    private var turn = 0

    package init(given endpoints: [Endpoint], zone: String? = nil, silenceLimit: Duration, refreshInterval: Duration) {
        var given: [Destination] = []
        for node in endpoints.map({ Destination($0) })
        where health.updateValue(NodeHealth(isPresumedUp: true), forKey: node) == nil {
            given.append(node)
        }
        self.given = given
        self.zone = zone
        self.silenceLimit = silenceLimit.nanoseconds
        self.refreshInterval = refreshInterval.nanoseconds
    }

    // MARK: - Names

    /// Returns whether a node is one of the given nodes or of the members.
    package func knows(_ node: Destination) -> Bool { health[node] != nil }

    /// Returns the nodes for which a given endpoint stands.
    package func nodes(of host: Endpoint) -> [Destination] { given.filter { $0.host == host } }

    /// Lets a given name stand for these addresses, of which there is at least one. Returns the nodes that are no
    /// longer given. The others keep their order, so that a name server which rotates its answers moves no requests.
    @discardableResult
    package mutating func resolve(_ name: Endpoint, to addresses: [Endpoint]) -> [Destination] {
        guard let place = given.firstIndex(where: { $0.host == name }) else { return [] }
        let earlier: [Destination] = nodes(of: name)
        let found: [Destination] = addresses.map { Destination($0, name: name.host) }
        let former: [Destination] = earlier.filter { !found.contains($0) }
        let added: [Destination] = found.filter { !earlier.contains($0) }
        for node in former { health[node] = nil }
        for node in added { health[node] = NodeHealth(isPresumedUp: true) }
        given.replaceSubrange(place..<place + earlier.count, with: earlier.filter(found.contains) + added)
        forgetFeedFailuresOfFormerNodes()
        return former
    }

    private mutating func forgetFeedFailuresOfFormerNodes() {
        let nodes: [Destination] = given + members
        feedFailures.removeAll { endpoint in !nodes.contains { $0.endpoint == endpoint } }
    }

    // MARK: - Requests

    /// Returns the nodes to try, in order. The responsive members of the client's zone come first, and of them the
    /// replicas. The result is never empty.
    package func route(to target: Target, at now: Instant) -> [Destination] {
        if case .feed = target { return feedRoute(at: now) }
        var route: [Destination] = routeAcrossZones(to: target, at: now)
        if case .givenNodes = target { return route }
        guard !near.isEmpty else { return route }
        var first: [Destination] = []
        first.reserveCapacity(route.count + Self.substituteLimit)
        if case .replicas(let key) = target, let table {
            for index in table.replicas(of: key) where isNear(members[Int(index)], at: now) {
                first.append(members[Int(index)])
            }
        }
        let limit: Int = first.count + Self.substituteLimit
        for member in near where first.count < limit && !first.contains(member) && isNear(member, at: now) {
            first.append(member)
        }
        route.removeAll { node in first.contains { $0.endpoint == node.endpoint } }
        first += route
        return first
    }

    /// Returns how many nodes at the beginning of a route are responsive members of the client's zone.
    package func nearCount(of route: [Destination], at now: Instant) -> Int {
        route.firstIndex { !isNear($0, at: now) } ?? route.count
    }

    private func isNear(_ node: Destination, at now: Instant) -> Bool {
        near.contains(node) && condition(of: node, at: now) == .responsive
    }

    /// Returns the responsive replicas, the responsive given nodes, other members in place of replicas, and then those
    /// that will probably fail.
    private func routeAcrossZones(to target: Target, at now: Instant) -> [Destination] {
        var route: [Destination] = []
        route.reserveCapacity(Self.substituteLimit + given.count)
        var doubtful: [Destination] = []
        if case .replicas(let key) = target, let table {
            for index in table.replicas(of: key) {
                let member = members[Int(index)]
                switch condition(of: member, at: now) {
                case .responsive: route.append(member)
                case .silent: doubtful.append(member)
                case .down: break
                }
            }
        }
        for node in given {
            func isSame(_ other: Destination) -> Bool { other.endpoint == node.endpoint }
            if route.contains(where: isSame) || doubtful.contains(where: isSame) { continue }
            if condition(of: node, at: now) == .responsive { route.append(node) } else { doubtful.append(node) }
        }
        if case .givenNodes = target { return route + doubtful }
        if route.first?.member == nil { route += responsive(among: members, at: now).prefix(Self.substituteLimit) }
        route += doubtful
        return route
    }

    /// A node that is cut off from the others answers probes, so only the failures of feeds can lead away from it.
    private func feedRoute(at now: Instant) -> [Destination] {
        var seen: Set<Endpoint> = []
        let nodes: [Destination] = (responsive(among: near + given + members, at: now) + given).filter {
            seen.insert($0.endpoint).inserted
        }
        return nodes.filter { !feedFailures.contains($0.endpoint) }
            + feedFailures.compactMap { endpoint in nodes.first { $0.endpoint == endpoint } }
    }

    /// Records whether a node has served a page of a feed.
    package mutating func endPoll(of node: Destination, isServed: Bool) {
        feedFailures.removeAll { $0 == node.endpoint }
        if !isServed, health[node] != nil { feedFailures.append(node.endpoint) }
    }

    package func condition(of node: Destination, at now: Instant) -> NodeHealth.Condition {
        health[node]?.condition(at: now, silenceLimit: silenceLimit) ?? .down
    }

    package func responsive(among nodes: [Destination], at now: Instant) -> [Destination] {
        nodes.filter { condition(of: $0, at: now) == .responsive }
    }

    package mutating func sent(to node: Destination, at now: Instant) {
        health[node]?.sent(at: now)
    }

    package mutating func answered(by node: Destination) {
        health[node]?.answered()
    }

    package mutating func failed(_ node: Destination, at now: Instant) {
        health[node]?.failed(at: now)
    }

    // MARK: - Probes

    /// Returns the nodes to probe now: those in doubt, and after each refresh interval a responsive one. A probe asks
    /// for a routing table after ``knownEpoch(at:)``, and ``endProbe(of:isAnswered:at:)`` must follow.
    package mutating func beginProbes(at now: Instant) -> [Destination] {
        var due = (given + members).filter { health[$0]?.needsProbe(at: now, silenceLimit: silenceLimit) == true }
        if nextRefresh <= now {
            let responsiveMembers = responsive(among: members, at: now)
            let sources = (responsiveMembers.isEmpty ? responsive(among: given, at: now) : responsiveMembers)
                .filter { health[$0]?.isProbed == false && !due.contains($0) }
            if !sources.isEmpty {
                due.append(sources[turn % sources.count])
                turn += 1
                nextRefresh = now.advanced(byNanoseconds: refreshInterval)
            }
        }
        for node in due {
            health[node]?.isProbed = true
            health[node]?.sent(at: now)
        }
        return due
    }

    package mutating func endProbe(of node: Destination, isAnswered: Bool, at now: Instant) {
        health[node]?.isProbed = false
        guard !isAnswered else { return answered(by: node) }
        failed(node, at: now)
        // Without a table, the next node is asked at once.
        if table == nil { nextRefresh = now }
    }

    /// Returns the epoch after which a table is news. If no member is up, every table is: the cluster may have been
    /// created again, with lower epochs.
    package func knownEpoch(at now: Instant) -> RingEpoch {
        guard let table, members.contains(where: { condition(of: $0, at: now) != .down }) else { return .zero }
        return table.epoch
    }

    /// Routes by a table from now on, unless it is outdated. Returns the members that it no longer has.
    @discardableResult
    package mutating func adopt(_ table: RoutingTable, at now: Instant) -> [Destination] {
        guard knownEpoch(at: now) < table.epoch else { return [] }
        let next = table.nodes.map { Destination($0.endpoint, member: $0.id) }
        let kept = Set(next)
        let former = members.filter { !kept.contains($0) }
        for member in former { health[member] = nil }
        for member in next where health[member] == nil { health[member] = NodeHealth(isPresumedUp: false) }
        (self.table, members) = (table, next)
        near = zip(next, table.zones).filter { $1 == zone }.map(\.0)
        _ = near.partition { member in !given.contains { $0.endpoint == member.endpoint } }
        forgetFeedFailuresOfFormerNodes()
        return former
    }
}
