import NIOCore
import NIOPosix
import PortFixture
import RPCFraming
import StateMachines
import Testing

@testable import RPC

/// The observations of one end, as a stream.
private struct Observed {
    let observer: RPCObserver
    private var iterator: AsyncStream<RPCObservation>.Iterator

    init() {
        let (stream, report) = AsyncStream.makeStream(of: RPCObservation.self)
        observer = { report.yield($0) }
        iterator = stream.makeAsyncIterator()
    }

    mutating func next() async -> RPCObservation? { await iterator.next() }
}

@Suite(.timeLimit(.minutes(1))) struct ObservationTests {
    @Test func `both ends report that a connection was opened, and why it ended`() async throws {
        try await withLoops { group in
            var (there, here) = (Observed(), Observed())
            let server = try await Server.start(on: group, observer: there.observer)
            #expect(await there.next() == .listening(server.listener.endpoint))
            let connection = try await RPCClientConnection.connect(
                to: server.listener.endpoint, with: PeerDialer(as: client(), observer: here.observer), on: group.next())
            let remote = try #require(await connection.remote())
            await connection.close()

            #expect(await here.next() == .opened(remote, isInbound: false))
            #expect(await here.next() == .closed(remote, address: remote.address, isInbound: false, .closedHere))
            guard case .opened(let initiator, isInbound: true)? = await there.next() else {
                Issue.record("the server has not reported the connection")
                return
            }
            #expect(initiator.role == .client)
            #expect(
                await there.next()
                    == .closed(initiator, address: initiator.address, isInbound: true, .closedByRemote))
            await server.stop()
        }
    }

    @Test func `rejected connections are reported with the reason`() async throws {
        try await withLoops { group in
            var (there, here) = (Observed(), Observed())
            let server = try await Server.start(on: group, observer: there.observer)
            let endpoint = server.listener.endpoint
            let foreign = try Hello(role: .client, clusterName: "dolls")
            await #expect(throws: RPCFailure.self) {
                try await RPCClientConnection.connect(
                    to: endpoint, with: PeerDialer(as: foreign, observer: here.observer), on: group.next())
            }
            #expect(await there.next() == .listening(endpoint))
            guard case .rejected(.client, .zero, let address, .wrongCluster("toys"), isNew: true)? = await there.next()
            else {
                Issue.record("the server has not reported the rejection")
                return
            }
            #expect(
                await there.next()
                    == .closed(nil, address: address, isInbound: true, .refusedHere(.wrongCluster("toys"))))
            guard case .closed(nil, _, isInbound: false, .refusedByRemote(.wrongCluster))? = await here.next() else {
                Issue.record("the client has not reported the rejection")
                return
            }
            await server.stop()
        }
    }

    @Test func `a connection that makes room for another during its handshake is reported`() async throws {
        try await withLoops { group in
            var configuration = RPCConfiguration()
            configuration.handshakingConnectionLimit = 1
            var observed = Observed()
            let server = try await Server.start(on: group, configuration: configuration, observer: observed.observer)
            let first = try await RawSocket.connect(to: server.listener.endpoint, on: group)
            let second = try await RawSocket.connect(to: server.listener.endpoint, on: group)
            _ = await observed.next()
            #expect(await observed.next() == .displaced(isNew: true))
            await withTaskGroup { group in
                // Which one was accepted first depends on the event loops.
                for socket in [first, second] {
                    group.addTask { for await _ in socket.received {} }
                }
                await group.next()
                group.cancelAll()
            }
            await server.stop()
        }
    }

    @Test func `a lost peer is reported as new once, until it is reached again`() async throws {
        try await withLoops { group in
            var configuration = RPCConfiguration()
            configuration.backoffBase = .milliseconds(1)
            var observed = Observed()
            let server = try await Server.start(port: reservePort(), on: group)
            let endpoint = server.listener.endpoint
            let loop = group.next()
            let hello = try peer(here)
            let (observer, settings) = (observed.observer, configuration)
            let peers = try await loop.submit {
                let peers = PeerConnections(
                    with: PeerDialer(as: hello, configuration: settings, observer: observer), on: loop,
                    delegate: Silent(), seed: 1)
                peers.setEndpoints([endpoint], of: there, named: "n2")
                _ = peers.send(to: there, kind: Server.echo, requestID: 1, payload: ByteBuffer())
                return NIOLoopBound(peers, eventLoop: loop)
            }.get()
            let expected = RPCObservation.Peer(id: there, name: "n2", endpoint: endpoint)
            var losses: [Bool] = []
            while losses.count < 3, let observation = await observed.next() {
                switch observation {
                case .reached(let peer):
                    #expect(peer == expected)
                    await server.stop()
                case .lost(let peer, _, _, let isNew):
                    #expect(peer == expected)
                    losses.append(isNew)
                default: break
                }
            }
            #expect(losses == [true, false, false])
            try await loop.submit { peers.value.close() }.get()
        }
    }
}

private final class Silent: PeerConnectionsDelegate {
    func peers(_ peers: PeerConnections, received frame: Frame, from peer: NodeID) {}
    func peers(_ peers: PeerConnections, lost peer: NodeID, reason: ConnectionCloseReason) {}
}
