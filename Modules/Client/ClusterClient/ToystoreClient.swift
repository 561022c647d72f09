import Coordinator
import Logging
import NIOCore
import NIOPosix
import RPC
import RPCFraming
import StateMachines
import Synchronization

/// A client of a Toystore cluster: reads, writes and status queries, over one connection to each node.
///
/// ```swift
/// let client = try ToystoreClient(addresses: ["10.0.0.1", "10.0.0.2"])
/// async let _ = client.run()
/// try await client.put("milk", for: "cart/42")
/// let cart = try await client.get("cart/42")
/// ```
///
/// While ``run()`` runs, the client follows the membership, and sends each request to an owner of its key. Without it,
/// the client only talks to the nodes that it was given, and must be closed with ``close()``.
///
/// All methods are safe to call concurrently.
public final class ToystoreClient: Sendable {
    struct State {
        var router: Router
        var budget: RetryBudget
        var hedgeDelay: HedgeDelay
        var links: [Destination: NodeLink] = [:]
        /// The links for long polls, which would otherwise take the room of other requests for many seconds.
        var pollLinks: [Destination: NodeLink] = [:]
        /// The links to former members and to former addresses of names, until their requests have ended.
        var retiredLinks: [NodeLink] = []
        /// When each given name was last looked up.
        var lookupTimes: [Endpoint: Instant] = [:]
        var isRunning = false
        var isClosed = false

        mutating func retireLinks(to nodes: [Destination]) {
            for node in nodes {
                if let link = links.removeValue(forKey: node) { retiredLinks.append(link) }
                if let link = pollLinks.removeValue(forKey: node) { retiredLinks.append(link) }
            }
        }

        /// Removes the retired links without requests, and returns them to be closed.
        mutating func takeIdleLinks() -> [NodeLink] {
            let idle: [NodeLink] = retiredLinks.filter(\.turnstile.isIdle)
            retiredLinks.removeAll { link in idle.contains { $0 === link } }
            return idle
        }
    }

    /// The shortest time after which a read is hedged, in nanoseconds.
    private static let leastHedgeDelay: Int64 = 2_000_000

    package let configuration: ClientConfiguration
    let state: Mutex<State>
    let metrics: ClientMetrics?
    let logger: Logger
    private let dialer: PeerDialer
    private let group: any EventLoopGroup

    /// Creates a client of the cluster that these nodes belong to. It does not connect yet. A name stands for all of
    /// its addresses.
    ///
    /// Throws `invalid` if there is no node, or if a value of the configuration is out of its range.
    public init(
        nodes: [Endpoint], configuration: ClientConfiguration = ClientConfiguration(),
        group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton,
        logger: Logger = Logger(label: "toystore.client", factory: { _ in SwiftLogNoOpLogHandler() })
    ) throws(ClientFailure) {
        guard !nodes.isEmpty else { throw .invalid("a client needs at least one node to connect to") }
        try configuration.check()
        do throws(DecodingFailure) {
            var dialer = PeerDialer(
                as: try Hello(
                    role: .client, clusterName: configuration.clusterName, features: configuration.features,
                    credential: configuration.credential),
                configuration: configuration.connection, observer: { $0.log(to: logger) })
            dialer.encryption = configuration.tls?.encryption
            self.dialer = dialer
        } catch {
            throw .invalid(error.description)
        }
        self.configuration = configuration
        self.group = group
        self.logger = logger
        metrics = ClientMetrics(factory: configuration.metricsFactory)
        let longestHedgeDelay = max(configuration.silenceLimit.nanoseconds, Self.leastHedgeDelay)
        state = Mutex(
            State(
                router: Router(
                    given: nodes, zone: configuration.zone, silenceLimit: configuration.silenceLimit,
                    refreshInterval: configuration.refreshInterval),
                budget: configuration.retryBudget,
                hedgeDelay: HedgeDelay(within: Self.leastHedgeDelay...longestHedgeDelay)))
    }

    /// Creates a client of the nodes at these addresses: `host`, `host:port` or `[address]:port`. The default port is
    /// 7400.
    ///
    /// Throws `invalid` if an address or the configuration is not valid.
    public convenience init(
        addresses: [String], configuration: ClientConfiguration = ClientConfiguration(),
        group: any EventLoopGroup = MultiThreadedEventLoopGroup.singleton,
        logger: Logger = Logger(label: "toystore.client", factory: { _ in SwiftLogNoOpLogHandler() })
    ) throws(ClientFailure) {
        let nodes = try addresses.map { text throws(ClientFailure) in
            guard let node = Endpoint(text) else {
                throw .invalid("\"\(text)\" is not the address of a node; use host, host:port or [address]:port")
            }
            return node
        }
        try self.init(nodes: nodes, configuration: configuration, group: group, logger: logger)
    }

    /// Closes every connection, and returns when they have ended. Requests in flight fail, and so do later ones. A
    /// connection attempt in progress ends by itself, within the configured timeouts.
    public func close() async {
        let links = state.withLock { state in
            state.isClosed = true
            return Array(state.links.values) + state.pollLinks.values + state.retiredLinks
        }
        for link in links {
            await link.close()
        }
    }

    /// Returns the time by which a request that begins now must end.
    func deadline(after timeout: Duration?) -> Instant {
        Instant.now.advanced(by: timeout ?? configuration.timeout)
    }

    /// Returns the link to a node, or `nil` if the client is closed, or the node is neither a member nor given any
    /// more.
    func link(to node: Destination, forPolls: Bool = false, in state: inout State) -> NodeLink? {
        guard !state.isClosed else { return nil }
        if let link = forPolls ? state.pollLinks[node] : state.links[node] { return link }
        guard state.router.knows(node) else { return nil }
        var dialer: PeerDialer = dialer
        dialer.hostName = node.name ?? configuration.hostName
        var prepare: NodeLink.Preparation?
        if node.member == nil, !node.host.isAddress {
            prepare = { [weak self] () async throws(ConnectionCloseReason) in try await self?.lookUp(nameOf: node) }
        }
        let link = NodeLink(
            to: node.endpoint, expecting: node.member, with: dialer, on: group.next(), configuration: configuration,
            prepare: prepare)
        if forPolls { state.pollLinks[node] = link } else { state.links[node] = link }
        return link
    }
}
