import ConnectionAdmission
import Coordinator
import NIOCore
import NIOPosix
import NodeControl
import NodeSecurity
import RPC
import RPCFraming
import Ring
import StateMachines

/// The open port for RPC of a node that starts, and its means to reach other nodes.
///
/// Until the ``router`` is started, only the ``responder`` answers there.
struct RPCPort {
    /// The address on which it listens.
    let bindHost: String
    let listener: RPCListener
    let router: ConnectionRouter
    let responder: StartupResponder
    /// The limit on connected clients, which the node's other listeners share.
    let clients: ConnectionBudget
    let dialer: PeerDialer
    let inquiries: InquiryClient

    /// Opens the port.
    init(
        of node: NodeID, at bindHost: String, ring: RingConfiguration, security: NodeGuard?, isInsecure: Bool,
        _ environment: NodeEnvironment
    ) async throws(StartFailure) {
        let configuration: ServerConfiguration = environment.configuration
        let hello: Hello = try Self.makeHello(for: node, configuration, features: isInsecure ? .insecure : [])
        var connections: RPCConfiguration = configuration.connections
        connections.handshakingConnectionLimit = min(
            connections.handshakingConnectionLimit, DescriptorLimit.current / 8)

        var dialer: PeerDialer = PeerDialer(as: hello, configuration: connections, observer: environment.observers.rpc)
        dialer.encryption = security?.encryption
        dialer.admit = { $0.refusalOfPeer }
        self.dialer = dialer
        inquiries = InquiryClient(
            as: try Self.makeHello(for: node, configuration, features: [.inquiry, .insecure]), with: dialer,
            on: environment.group.next())

        self.bindHost = bindHost
        responder = StartupResponder(configuration: ring)
        let router: ConnectionRouter = ConnectionRouter(responder: responder)
        self.router = router
        var acceptor: RPCAcceptor = RPCAcceptor(
            hello: hello, admit: { router.refusal(of: $0) }, makeDelegate: { router.delegate(of: $0) })
        if let security { acceptor.logIn = { security.refusal(of: $0, on: $1) } }
        clients = ConnectionBudget(
            limit: DescriptorLimit.clientLimit, unreadByteLimit: configuration.bufferBytes(atMost: 128 << 20))
        do throws(ListenFailure) {
            listener = try await RPCListener.bind(
                to: Endpoint(host: bindHost, port: configuration.port), acceptor: acceptor, group: environment.group,
                clients: clients, configuration: connections, observer: environment.observers.rpc,
                prepareChannel: { [prepare = configuration.prepareChannel] channel in
                    try prepare(channel, .rpc)
                    _ = try security?.receive(channel, via: .rpc)
                })
        } catch {
            throw .port("\(error)")
        }
    }

    private static func makeHello(
        for node: NodeID, _ configuration: ServerConfiguration, features: ProtocolFeatures = []
    ) throws(StartFailure) -> Hello {
        var features: ProtocolFeatures = features.union([.localQuorums, .largeFrames])
        if configuration.read == .local { features.insert(.readsLocally) }
        if configuration.write == .local { features.insert(.writesLocally) }
        do throws(DecodingFailure) {
            return try Hello(
                role: .peer, nodeID: node, clusterName: configuration.cluster,
                features: features.union([.extensions, .farewell, .retired]))
        } catch {
            throw .configuration("the cluster's name must have 1 to 64 bytes: \(error)")
        }
    }
}
