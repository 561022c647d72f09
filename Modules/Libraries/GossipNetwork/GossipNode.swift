import ConnectionAdmission
public import Gossip
internal import NIOCore
import NIOPosix
import RPC
public import StateMachines

/// A member of a group that finds the other members and detects their failures: `SWIM` on real sockets.
///
/// It uses one port, for UDP and TCP, without encryption or logins. Each start is a new member, so it needs no disk.
public actor GossipNode {
    /// Why a node cannot start.
    public struct StartFailure: Error, Hashable, Sendable, CustomStringConvertible {
        /// The reason, and what to do about it.
        public let description: String
    }

    /// The most datagrams that wait to be handled, and the most events that wait for their reader.
    private static let queueLimit: Int = 1024

    /// Where the others reach this member.
    public nonisolated let address: GossipAddress
    /// What happens in the group, for one reader. It ends after ``leave()``. A reader that falls 1,024 events behind
    /// misses the oldest; ``members`` is always current.
    public nonisolated let events: AsyncStream<GossipObservation>

    private var machine: SWIM
    private let sockets: GossipSockets
    private let observations: AsyncStream<GossipObservation>.Continuation
    private var timer: (due: Instant, task: Task<Void, Never>)?
    private var departure: Task<Void, Never>?
    private var departed: CheckedContinuation<Void, Never>?

    /// Starts a member, which joins the others in the background, and runs until ``leave()``.
    ///
    /// - Parameters:
    ///   - host: An IP address of this machine that the others can reach.
    ///   - port: With 0, the system chooses one.
    ///   - seeds: Some members, as `HOST:PORT`. They need not run yet, and may include this one.
    ///   - cluster: The name of the group. Members of other groups are ignored.
    ///   - metadata: What the others learn of this member, in at most 512 bytes.
    public init(
        host: String = Endpoint.standardHost, port: Int, seeds: [String] = [], cluster: String = "gossip",
        metadata: ByteBuffer = ByteBuffer(), configuration: GossipConfiguration = GossipConfiguration()
    ) async throws(StartFailure) {
        let addresses: [GossipAddress] = try seeds.map(Self.address(ofSeed:))
        if let flaw = configuration.flaw { throw StartFailure(description: flaw) }
        guard metadata.readableBytes <= GossipMember.metadataByteLimit else {
            throw StartFailure(description: "the metadata has more than \(GossipMember.metadataByteLimit) bytes")
        }
        let (inputs, inbox) = AsyncStream<GossipSockets.Input>.makeStream(
            bufferingPolicy: .bufferingOldest(Self.queueLimit))
        sockets = try await GossipSockets(host: host, port: port, inbox: inbox)
        address = sockets.address
        (events, observations) = AsyncStream.makeStream(bufferingPolicy: .bufferingNewest(Self.queueLimit))
        var generator = SystemRandomNumberGenerator()
        machine = SWIM(
            id: NodeID(from: &generator), address: address, metadata: metadata, cluster: ClusterTag(name: cluster),
            configuration: configuration, seed: generator.next())
        handle(.join(seeds: addresses))
        Task { for await input in inputs { handle(input.event, replyingTo: input.reply) } }
    }

    /// The members that are alive or only suspected, including this one, in the order of their IDs.
    public var members: [GossipMember] {
        (machine.members + [machine.own]).filter { $0.status == .alive || $0.status == .suspect }.sorted {
            $0.id < $1.id
        }
    }

    /// Tells the others that this member leaves, and closes its sockets. That takes at most five seconds by default.
    public func leave() async {
        let task: Task<Void, Never> =
            departure
            ?? Task {
                await withCheckedContinuation {
                    departed = $0
                    handle(.leave)
                }
                await sockets.close()
                observations.finish()
            }
        departure = task
        await task.value
    }

    private static func address(ofSeed seed: String) throws(StartFailure) -> GossipAddress {
        guard let endpoint = Endpoint(seed), seed.hasSuffix(":\(endpoint.port)"),
            let address = GossipAddress(host: endpoint.host, port: UInt16(endpoint.port))
        else {
            throw StartFailure(
                description:
                    "the seed “\(seed)” is not HOST:PORT, with a host of at most \(GossipAddress.hostByteLimit) bytes")
        }
        return address
    }

    /// Passes an event, or with `nil` the time, and carries out what follows.
    private func handle(_ event: GossipEvent?, replyingTo reply: GossipSockets.Reply? = nil) {
        let now = Instant(NIODeadline.now())
        var effects = Effects<GossipEffect>()
        if let event {
            machine.receive(event, at: now, into: &effects)
        } else {
            machine.expire(at: now, into: &effects)
        }
        for effect in effects.takeAll() {
            switch effect {
            case .send(let datagram, let address): sockets.send(datagram, to: address)
            case .pushPull(let state, let address): sockets.exchange(state, with: address)
            case .answerPushPull(_, let state): reply?.yield(state)
            case .persistIncarnation(let incarnation): handle(.incarnationPersisted(incarnation))
            case .observe(let observation): report(observation)
            case .call, .refusePushPull: break
            }
        }
        reply?.finish()
        armTimer(at: now)
    }

    private func report(_ observation: GossipObservation) {
        observations.yield(observation)
        switch observation {
        case .joined(let member), .unreachable(let member):
            // An earlier process had this address, so that member has certainly ended.
            if member.address == address { handle(.forget(member.id)) }
        case .departed: departed.take()?.resume()
        default: break
        }
    }

    private func armTimer(at now: Instant) {
        guard machine.nextDeadline != timer?.due else { return }
        timer.take()?.task.cancel()
        guard let due = machine.nextDeadline else { return }
        let task: Task<Void, Never> = Task {
            // Another timer may replace this one during the sleep, or while it waits for the actor afterwards.
            guard (try? await Task.sleep(for: now.duration(to: due))) != nil, !Task.isCancelled else { return }
            timer = nil
            handle(nil)
        }
        timer = (due, task)
    }
}
