import ConnectionAdmission
internal import Gossip
internal import NIOCore
import NIOPosix
import RPC
import StateMachines

/// The two sockets of a ``GossipNode``: UDP for datagrams, and an `RPCServer` for exchanges of whole states.
struct GossipSockets: Sendable {
    /// Takes the answer to a peer's state. It ends without one if that is refused.
    typealias Reply = AsyncStream<GossipState>.Continuation

    struct Input: Sendable {
        let event: GossipEvent
        var reply: Reply?
    }

    let address: GossipAddress
    private let server: RPCServer
    private let datagrams: GossipSocket
    private let inbox: AsyncStream<Input>.Continuation

    init(host: String, port: Int, inbox: AsyncStream<Input>.Continuation) async throws(GossipNode.StartFailure) {
        guard (0...Endpoint.portLimit).contains(port) else {
            throw GossipNode.StartFailure(description: "the port \(port) is not between 0 and \(Endpoint.portLimit)")
        }
        guard let own = (try? SocketAddress(ipAddress: host, port: port))?.ipAddress, own != "0.0.0.0", own != "::"
        else {
            throw GossipNode.StartFailure(
                description: "the host “\(host)” is not an IP address at which others can reach this member")
        }
        // The port that the system has chosen for TCP may be in use for UDP.
        var attemptsLeft: Int = port == 0 ? 16 : 1
        var bound: (server: RPCServer, datagrams: GossipSocket)?
        while bound == nil {
            attemptsLeft -= 1
            do { bound = try await Self.bind(host: own, port: port, inbox: inbox) } catch {
                if attemptsLeft == 0 {
                    throw GossipNode.StartFailure(
                        description: "cannot listen on \(Endpoint(host: own, port: port)): \(error)")
                }
            }
        }
        guard let bound, let address = GossipAddress(host: own, port: UInt16(bound.server.endpoint.port)) else {
            preconditionFailure("the IP address \(own) is too long")
        }
        (server, datagrams, self.address, self.inbox) = (bound.server, bound.datagrams, address, inbox)
    }

    func send(_ datagram: GossipDatagram, to address: GossipAddress) {
        datagrams.eventLoop.execute { datagrams.send(datagram, to: address) }
    }

    /// Sends a state, and passes the peer's to the inbox. A failure is ignored, because the gossip tries again.
    func exchange(_ state: GossipState, with address: GossipAddress) {
        Task {
            guard let connection = try? await RPCClientConnection.connect(to: address.endpoint) else { return }
            if var reply = try? await connection.call(Self.bytes(of: state)),
                let theirs = try? GossipState(decoding: &reply)
            {
                inbox.yield(Input(event: .pushPullAnswered(theirs)))
            }
            await connection.close()
        }
    }

    func close() async {
        await server.close()
        await datagrams.close()
        inbox.finish()
    }

    private static func bind(host: String, port: Int, inbox: AsyncStream<Input>.Continuation) async throws -> (
        server: RPCServer, datagrams: GossipSocket
    ) {
        let server = try await RPCServer(host: host, port: port) { request in
            var bytes: ByteBuffer = request
            let event: GossipEvent = .pushPullRequested(try GossipState(decoding: &bytes), PushPullID(rawValue: 0))
            let (answers, reply) = AsyncStream<GossipState>.makeStream()
            guard case .enqueued = inbox.yield(Input(event: event, reply: reply)) else { throw RPCFailure.busy }
            for await state in answers { return Self.bytes(of: state) }
            throw GossipRefusal.notTakingPart
        }
        do {
            let handlers = GossipSocket.Handlers { inbox.yield(Input(event: .received($0, from: $1))) }
            let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
            return (
                server,
                try await GossipSocket.bind(host: host, port: server.endpoint.port, eventLoop: loop, handlers: handlers)
            )
        } catch {
            await server.close()
            throw error
        }
    }

    private static func bytes(of state: GossipState) -> ByteBuffer {
        var bytes = ByteBuffer()
        state.encode(into: &bytes)
        return bytes
    }
}
