import ClusterMessages
import Logging
import RPCFraming
import Ring
import ServiceLifecycle
import StateMachines
import Synchronization

extension ToystoreClient: Service {
    /// The time limit of a probe, with the connection that it may need.
    private static let probeTimeout: Duration = .seconds(2)
    /// The longest time between two looks at which probes are due.
    private static let longestTick: Duration = .milliseconds(25)

    /// Follows the membership and probes the members, so that each request goes to an owner that answers.
    ///
    /// Closes the client and returns when the task is cancelled or a graceful shutdown begins. It also returns after
    /// ``close()``. Requests do not have to wait for it: until it knows the ring, they go to the given nodes.
    public func run() async {
        state.withLock { $0.isRunning = true }
        await cancelWhenGracefulShutdown { await self.probeUntilClosed() }
        await close()
    }

    /// The number of members to which requests are sent directly. It is 0 until ``run()`` knows the ring, and if the
    /// addresses that the members advertise cannot be reached.
    public var responsiveMemberCount: Int {
        state.withLock { $0.router.responsive(among: $0.router.members, at: .now).count }
    }

    private func probeUntilClosed() async {
        await withDiscardingTaskGroup { group in
            while !Task.isCancelled, !state.withLock({ $0.isClosed }) {
                for node in state.withLock({ $0.router.beginProbes(at: .now) }) {
                    group.addTask { await self.probe(node) }
                }
                for link in state.withLock({ $0.takeIdleLinks() }) {
                    group.addTask { await link.close() }
                }
                try? await Task.sleep(for: min(configuration.silenceLimit / 4, Self.longestTick))
            }
            group.cancelAll()
        }
    }

    /// Gets the routing table of a given node, for a tool that routes by itself.
    package func routingTable() async throws(ClientFailure) -> RoutingTable {
        let question = Question(kind: .query, deadline: deadline(after: nil)) { _, payload in
            ClusterRequest.routes(after: .zero).encode(into: &payload)
        }
        return try await ask(question).decode(RoutingTable.init(decoding:))
    }

    /// Asks a node for a newer routing table. Any response shows that the node runs, even a failure.
    private func probe(_ node: Destination) async {
        let (link, epoch) = state.withLock { state in
            (self.link(to: node, in: &state), state.router.knownEpoch(at: .now))
        }
        let question = Question(kind: .query, deadline: deadline(after: Self.probeTimeout)) { _, payload in
            ClusterRequest.routes(after: epoch).encode(into: &payload)
        }
        let frame = try? await link?.send(question, connectLimit: Self.probeTimeout)
        state.withLock { $0.router.endProbe(of: node, isAnswered: frame != nil, at: .now) }
        guard configuration.routesToOwners, let frame, frame.payload.readableBytes > 0 else { return }
        do throws(ClientFailure) {
            adopt(try Answer(frame, to: .query, from: node.endpoint).decode(RoutingTable.init(decoding:)))
        } catch {
            logger.debug("a node has sent no routing table", metadata: ["node": "\(node.endpoint)", "why": "\(error)"])
        }
    }

    private func adopt(_ table: RoutingTable) {
        state.withLock { $0.retireLinks(to: $0.router.adopt(table, at: .now)) }
    }
}
