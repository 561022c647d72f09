import ConnectionAdmission
import Gossip
import NIOCore
import RPC
import StateMachines

/// The two sockets of a ``GossipNode``: UDP for datagrams, and an `RPCServer` for exchanges of whole states.
struct GossipSockets: Sendable {
    private static let lookupTimeout: Duration = .seconds(5)

    /// Who gets what arrives. Until there is one, nothing is answered.
    let driver: NIOLoopBoundBox<GossipDriver?>
    let datagrams: GossipSocket
    private let server: RPCServer

    var port: Int { server.endpoint.port }

    init(at place: GossipPlace, on loop: any EventLoop) async throws(GossipNode.StartFailure) {
        // The port that the system has chosen for TCP may be in use for UDP.
        var attemptsLeft: Int = place.bound.port == 0 ? 16 : 1
        while true {
            attemptsLeft -= 1
            do {
                self = try await GossipSockets(binding: place.bound, on: loop)
                return
            } catch {
                guard attemptsLeft == 0 else { continue }
                var failure = error as? ListenFailure ?? ListenFailure(error, of: .gossip, at: place.bound)
                failure.isOfApplication = true
                throw .init(description: failure.description(of: "listen", flag: ""))
            }
        }
    }

    private init(binding endpoint: Endpoint, on loop: any EventLoop) async throws {
        let driver: NIOLoopBoundBox<GossipDriver?> = .makeEmptyBox(eventLoop: loop)
        let server: RPCServer = try await RPCServer(host: endpoint.host, port: endpoint.port) { request in
            var bytes: ByteBuffer = request
            let theirs: GossipState = try GossipState(decoding: &bytes)
            return try await loop.submit {
                guard let ours = driver.value?.answer(theirs) else { throw GossipRefusal.notTakingPart }
                return Self.bytes(of: ours)
            }.get()
        }
        do {
            let handlers = GossipSocket.Handlers { driver.value?.receive($0, from: $1) }
            datagrams = try await GossipSocket.bind(
                host: endpoint.host, port: server.endpoint.port, eventLoop: loop, handlers: handlers)
        } catch {
            await server.close()
            throw error
        }
        self.driver = driver
        self.server = server
    }

    /// Exchanges states with each address of a seed, except those of known members.
    func ask(seed: Endpoint, with state: GossipState, from place: GossipPlace, known: Set<Endpoint>) async
        -> [SeedList.Finding]
    {
        let peers: [Endpoint]
        do { peers = try await NameLookups.shared.endpoints(of: seed, within: Self.lookupTimeout) } catch {
            return [.silent("\(error)")]
        }
        let own: Endpoint? = state.members.first?.member.address.endpoint
        // Of a name such as localhost, the address of the other IP version does not matter.
        let usable: [Endpoint] = peers.filter(place.hasIPVersion)
        return await withTaskGroup { group in
            for peer in usable.isEmpty ? peers : usable {
                group.addTask {
                    if peer == own { return SeedList.Finding.itself }
                    if known.contains(peer) { return .member }
                    if let obstacle = place.obstacle(to: peer) { return .unsuitable(obstacle) }
                    return await exchange(state, with: peer)
                }
            }
            return await group.reduce(into: []) { $0.append($1) }
        }
    }

    /// Sends a state, and passes the peer's to the driver.
    func exchange(_ state: GossipState, with peer: Endpoint) async -> SeedList.Finding {
        do {
            let connection: RPCClientConnection = try await RPCClientConnection.connect(to: peer)
            defer { Task { await connection.close() } }
            var reply: ByteBuffer = try await connection.call(Self.bytes(of: state))
            let theirs: GossipState = try GossipState(decoding: &reply)
            guard theirs.sender != state.sender else { return .itself }
            try await driver.eventLoop.submit { driver.value?.handle(.pushPullAnswered(theirs)) }.get()
            return theirs.cluster == state.cluster
                ? .member : .unsuitable("it belongs to another group; check `cluster`")
        } catch RPCFailure.notConnected(.refusedByRemote(.wrongCluster)) {
            return .unsuitable("it is a node of Toystore, and not a GossipNode")
        } catch RPCFailure.notConnected(let reason) {
            return .silent("\(reason)")
        } catch {
            return .silent("\(error)")
        }
    }

    func close() async {
        await server.close()
        await datagrams.close()
        driver.eventLoop.execute { driver.value = nil }
    }

    private static func bytes(of state: GossipState) -> ByteBuffer {
        var bytes = ByteBuffer()
        state.encode(into: &bytes)
        return bytes
    }
}
