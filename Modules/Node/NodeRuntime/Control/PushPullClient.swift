import ConnectionAdmission
import Gossip
import NIOCore
import NodeControl
import RPC
import RPCFraming
import StateMachines
import Synchronization

/// Exchanges the state of the gossip with other nodes. Each exchange has a connection of its own, because exchanges are
/// rare, and because the node at an address is not always known.
final class PushPullClient: Sendable {
    private let dialer: PeerDialer
    private let seeds: GossipSeeds
    private let eventLoop: any EventLoop
    private let observers: NodeObservers
    private let channels: OpenChannels
    /// The exchanges in progress, by their numbers.
    private let exchanges = Mutex<(tasks: [UInt64: Task<Void, Never>], last: UInt64)>(([:], 0))

    init(dialer: PeerDialer, seeds: GossipSeeds, eventLoop: any EventLoop, observers: NodeObservers) {
        let channels = OpenChannels()
        var tracking = dialer
        tracking.prepareChannel = { channel in
            guard channels.add(channel) else { throw ChannelError.ioOnClosedChannel }
            try dialer.prepareChannel(channel)
        }
        self.channels = channels
        self.dialer = tracking
        self.seeds = seeds
        self.eventLoop = eventLoop
        self.observers = observers
    }

    /// Sends the state, and passes that of each peer that answers to `completion`. A name may stand for several. If
    /// none answers, the gossip makes other attempts.
    func exchange(
        _ state: GossipState, with address: GossipAddress, _ completion: @escaping @Sendable (GossipState) -> Void
    ) {
        exchanges.withLock { exchanges in
            exchanges.last += 1
            exchanges.tasks[exchanges.last] = Task { [number = exchanges.last] in
                await self.exchangeWithEach(state, at: address, completion)
                self.exchanges.withLock { $0.tasks[number] = nil }
            }
        }
    }

    /// Ends the exchanges in progress, and returns when they no longer need the event loop.
    func close() async {
        await channels.close(grace: .zero)
        for task in exchanges.withLock({ Array($0.tasks.values) }) {
            task.cancel()
            await task.value
        }
    }

    private func exchangeWithEach(
        _ state: GossipState, at address: GossipAddress, _ completion: @escaping @Sendable (GossipState) -> Void
    ) async {
        let peers: [Endpoint]
        do {
            peers = try await seeds.endpoints(of: address, for: state)
        } catch {
            return observers.observe(.message(.pushPullFailed(.unanswered(.notConnected(error)), with: address)))
        }
        await withDiscardingTaskGroup { group in
            for peer in peers {
                group.addTask {
                    do throws(PushPullFailure) {
                        completion(try await self.exchange(state, with: peer))
                    } catch {
                        self.observers.observe(.message(.pushPullFailed(error, with: address)))
                    }
                }
            }
        }
    }

    private func exchange(_ state: GossipState, with peer: Endpoint) async throws(PushPullFailure) -> GossipState {
        let frame: Frame
        do throws(RPCFailure) {
            frame = try await call(state, at: peer)
        } catch {
            throw .unanswered(error)
        }
        guard !frame.flags.contains(.failure) else { throw .failed }
        var answer = frame.payload
        let reply: PushPullReply
        do throws(DecodingFailure) {
            reply = try PushPullReply(decoding: &answer)
        } catch {
            throw .unreadable(error)
        }
        switch reply {
        case .state(let state): return state
        case .refused(let refusal): throw .refused(refusal)
        }
    }

    private func call(_ state: GossipState, at endpoint: Endpoint) async throws(RPCFailure) -> Frame {
        let connection = try await RPCClientConnection.connect(to: endpoint, with: dialer, on: eventLoop)
        var payload = ByteBuffer()
        state.encode(into: &payload)
        let reply: Result<Frame, RPCFailure>
        do throws(RPCFailure) {
            reply = .success(try await connection.call(.pushPull, payload: payload, timeout: .seconds(5)))
        } catch {
            reply = .failure(error)
        }
        await connection.close()
        return try reply.get()
    }
}
