import ConnectionAdmission
import Coordinator
import Glibc
import Logging
import NIOCore
import NIOPosix
import NodeControl
import NodeMetrics
import NodeSecurity
import PosixDisk
import RPC
import Ring
import StateMachines
import Storage
import VirtualDisk

/// Starts a node: opens its data directory, its secret and its ``RPCPort``, finds its cluster (``NodeStartRunner``),
/// and starts its parts (``NodeAssembly``).
///
/// The port comes before the cluster, because the node's address depends on it. So a TCP port that is in use is also
/// detected before the node's identity is written.
struct NodeLaunch {
    private let environment: NodeEnvironment
    private let logger: Logger

    private var configuration: ServerConfiguration { environment.configuration }

    init(_ environment: NodeEnvironment, logger: Logger) {
        self.environment = environment
        self.logger = logger
    }

    func run() async throws(StartFailure) -> NodeServer {
        let bindHost: String = try await OwnAddress.bound(to: configuration.host)
        try checkPortNumbers()
        let (directory, contents): (DataDirectory, DirectoryContents) = try openDirectory()
        let exposure: Exposure = try Exposure(of: configuration, at: bindHost, in: directory, with: contents)
        let security: NodeGuard? = try SecurityStart(configuration: configuration, bindHost: bindHost, logger: logger)
            .run(in: directory, with: contents)
        security?.watch(on: environment.group.next())

        let node: NodeID = contents.node ?? NodeID(high: .random(in: 0 ... .max), low: .random(in: 0 ... .max))
        let port: RPCPort = try await RPCPort(
            of: node, at: bindHost, ring: contents.ring, security: security, isInsecure: exposure != .closed,
            environment)
        var nameWatch: Task<Void, Never>?
        do throws(StartFailure) {
            try checkIsFree(configuration.httpPort, for: .http, at: bindHost)
            try checkIsFree(configuration.respPort, for: .redis, at: bindHost)
            try checkIsFree(
                configuration.atomicRedisPort, for: .redis, at: bindHost,
                as: ("serve the atomic Redis port", "--redis-atomic-port"))
            try checkIsFree(
                configuration.sentinelPort, for: .redis, at: bindHost,
                as: ("serve the Sentinel port", "--redis-sentinel-port"))
            let address: OwnAddress = try await OwnAddress(
                bound: bindHost, advertising: configuration.reachableHost, observers: environment.observers)
            nameWatch = Task { [observers = environment.observers] in await address.watch(reportingTo: observers) }
            let endpoint: Endpoint = Endpoint(host: address.advertised, port: port.listener.endpoint.port)

            let runner: NodeStartRunner = NodeStartRunner(
                node: node, directory: directory, contents: contents, configuration: configuration, endpoint: endpoint,
                loopback: LoopbackCheck(bound: bindHost, advertised: address.advertised), exposure: exposure,
                inquiries: port.inquiries,
                responder: port.responder, observers: environment.observers)
            let home: NodeHome = try await runner.run()
            let isFounder: Bool = !contents.isOfMember && home.record?.state == .up
            introduce(as: contents.isOfMember ? "continues in" : isFounder ? "has created" : "has joined")
            if exposure != .closed, !LoopbackCheck.isLoopback(bindHost) {
                logger.warning(
                    "the cluster is insecure: anybody who reaches \(configuration.host) can read and delete all data")
            }
            warnOfQuorums(above: home.ring.replicas)

            let assembly: NodeAssembly = NodeAssembly(
                environment: environment, home: home, directory: directory, port: port, endpoint: endpoint,
                security: security, isFounder: isFounder, isRestart: contents.isOfMember)
            return try await assembly.start(nameWatch: nameWatch)
        } catch {
            nameWatch?.cancel()
            await port.listener.close()
            throw error
        }
    }

    /// Creates and locks the data directory, and checks that this node may use what it contains.
    private func openDirectory() throws(StartFailure) -> (DataDirectory, DirectoryContents) {
        let fileSystem: any FileSystem =
            configuration.fileSystem ?? (configuration.engine == .memory ? VirtualFileSystem() : PosixFileSystem())
        let directory: DataDirectory = try DataDirectory(path: configuration.directory, fileSystem: fileSystem)
        let contents: DirectoryContents = try directory.contents()
        let start: NodeStart = NodeStart(configuration, directory: configuration.directory, contents: contents)
        if let refusal = start.refusalOfDirectory { throw StartFailure(refusal) }
        return (directory, contents)
    }

    private func introduce(as action: String) {
        var place: String = configuration.engine == .memory ? "memory" : configuration.directory
        if configuration.engine != .memory, let absolute = realpath(place, nil) {
            place = String(cString: absolute)
            free(absolute)
        }
        logger.notice(
            "Toystore \(Release.version) \(action) the cluster \"\(configuration.cluster)\"; its data is in \(place)")
    }

    /// Warns of a default R or W that no request can meet. The node still starts, because requests can set their own.
    private func warnOfQuorums(above replicas: Int) {
        for (flag, size) in [("--read", configuration.read), ("--write", configuration.write)]
        where size.resolved(owners: replicas) > replicas {
            logger.warning(
                """
                \(flag) \(size) is more than the cluster's number of replicas, \(replicas), so each plain request that \
                does not set its own fails: lower \(flag), and restart the node
                """)
        }
    }

    private func checkPortNumbers() throws(StartFailure) {
        let ports: ClosedRange<Int> = 0...Endpoint.portLimit
        guard ports.contains(configuration.port), ports.contains(configuration.respPort ?? 0),
            ports.contains(configuration.httpPort(withPort: configuration.port))
        else {
            throw .configuration(
                "a port must be a number from 0 to \(Endpoint.portLimit); without --http-port, HTTP uses --port + 1")
        }
        for seed in configuration.seeds where !(1...Endpoint.portLimit).contains(seed.port) {
            throw .configuration(
                "the seed \(seed) is not a valid address: its port must be from 1 to \(Endpoint.portLimit)")
        }
    }

    /// Checks that the port of a listener is free, if it has one. These listeners start last.
    private func checkIsFree(
        _ port: Int?, for kind: ListenFailure.Listener, at host: String, as use: (purpose: String, flag: String)? = nil
    ) throws(StartFailure) {
        guard let port, port != 0 else { return }
        let endpoint: Endpoint = Endpoint(host: host, port: port)
        do {
            try bindOnce(to: SocketAddress.makeAddressResolvingHost(host, port: port))
        } catch {
            let error = ListenFailure(error, of: kind, at: endpoint)
            throw .port(use.map { error.description(of: $0.purpose, flag: $0.flag) } ?? "\(error)")
        }
    }

    /// Binds a socket, and closes it. It does not listen, or a client that waits for the port would get a reset.
    private func bindOnce(to address: SocketAddress) throws {
        let descriptor = socket(address.protocol.rawValue, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
        guard descriptor >= 0 else { throw IOError(errnoCode: errno, reason: "socket") }
        defer { close(descriptor) }
        var isOn: Int32 = 1
        guard setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &isOn, socklen_t(MemoryLayout<Int32>.size)) == 0,
            address.withSockAddr({ bind(descriptor, $0, socklen_t($1)) }) == 0
        else { throw IOError(errnoCode: errno, reason: "bind") }
    }
}
