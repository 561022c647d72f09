import NodeRuntime
import StateMachines

extension ServerConfiguration {
    /// Creates the configuration of a node that keeps its data in a directory, which is created if it does not exist. A
    /// node that is started again with its directory is the same node.
    ///
    /// - Parameters:
    ///   - data: The data directory; only one node can use it at a time.
    ///   - seeds: The nodes through which to join a cluster, as `host`, `host:port` or `[address]:port`; the default
    ///     port is 7400. Without seeds, the node begins a new cluster.
    ///   - host: The address to listen on, at which other nodes and clients reach the node. With the default, all seeds
    ///     must be on this machine. Any but a loopback address needs `secretFile` or `isInsecure`.
    ///   - port: The port for peers, clients and gossip. With 0 the system chooses it, which suits only nodes that
    ///     are not seeds of others.
    /// - Throws: `configuration` if a seed is not a valid address.
    public init(
        data: String, seeds: [String] = [], host: String = Endpoint.standardHost, port: Int = Endpoint.standardPort
    ) throws(StartFailure) {
        self.init()
        dataDirectory = data
        self.seeds = try seeds.map { text throws(StartFailure) in
            guard let seed = Endpoint(text) else {
                throw .configuration(
                    "the seed \"\(text)\" is not a valid address; use host, host:port or [address]:port")
            }
            return seed
        }
        self.host = host
        self.port = port
        httpPort = 0
    }

    /// Returns the configuration of a node that keeps its data in memory and listens on a port that the system chooses:
    /// for tests, and for data that may be lost.
    ///
    /// When the node stops, its data is lost. It stays a member of its cluster, and its copies count as unreachable.
    ///
    /// - Parameters:
    ///   - seeds: The nodes through which to join a cluster, as above. Without seeds, the node begins a new cluster.
    ///   - host: The address to listen on, at which other nodes and clients reach the node.
    /// - Throws: `configuration` if a seed is not a valid address.
    public static func inMemory(
        seeds: [String] = [], host: String = Endpoint.standardHost
    ) throws(StartFailure) -> ServerConfiguration {
        var configuration = try ServerConfiguration(data: "memory", seeds: seeds, host: host, port: 0)
        configuration.engine = .memory
        return configuration
    }
}
