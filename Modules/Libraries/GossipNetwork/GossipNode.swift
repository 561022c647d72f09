import Gossip
import NIOCore
import NIOPosix
import RPC
import StateMachines

/// A member of a group that finds the other members and detects their failures: `SWIM` on real sockets.
///
/// It uses one port, for UDP and TCP, without encryption or logins. Each start is a new member, so it needs no disk. It
/// probes and answers on the event loop of its socket, so busy tasks do not make it look dead.
public actor GossipNode {
    /// Why a node cannot start.
    public struct StartFailure: Error, Hashable, Sendable, CustomStringConvertible {
        /// The reason, and what to do about it.
        public let description: String
    }

    /// Why a running node has not done what it was asked.
    public struct Failure: Error, Hashable, Sendable, CustomStringConvertible {
        /// The reason, and what to do about it.
        public let description: String
    }

    private static let metadataFlaw: String = "the metadata has more than \(GossipMember.metadataByteLimit) bytes"

    /// Where the others reach this member.
    public nonisolated let address: GossipAddress

    private nonisolated let driver: NIOLoopBound<GossipDriver>
    private nonisolated let log: EventLog
    private var departure: Task<Void, Never>?

    /// The event loop of the socket.
    public nonisolated var unownedExecutor: UnownedSerialExecutor {
        driver.eventLoop.executor.asUnownedSerialExecutor()
    }

    /// What happens in the group. It ends after ``leave()``.
    ///
    /// Each access gives a new stream, which begins with the first event that no reader has taken yet. A reader that
    /// falls 1,024 events behind misses the oldest; ``members`` is always current.
    public nonisolated var events: AsyncStream<GossipObservation> { log.makeStream() }

    /// Starts a member at the address on which it listens.
    public init(
        host: String = Endpoint.standardHost, port: Int, seeds: [String] = [], cluster: String = "gossip",
        metadata: ByteBuffer = ByteBuffer(), configuration: GossipConfiguration = GossipConfiguration()
    ) async throws(StartFailure) {
        try await self.init(
            host: host, port: port, advertising: nil, seeds: seeds, cluster: cluster, metadata: metadata,
            configuration: configuration)
    }

    /// Starts a member, which joins the others in the background, and runs until ``leave()``.
    ///
    /// - Parameters:
    ///   - host: The IP address on which it listens.
    ///   - port: With 0, the system chooses one.
    ///   - advertising: Where the others reach it, as `IP` or `IP:PORT`, if that is another address.
    ///   - seeds: Some members, as `HOST:PORT`. They need not run yet, and may include this one. Each address of a name
    ///     is asked.
    ///   - cluster: The name of the group. Members of other groups are ignored.
    ///   - metadata: What the others learn of this member, in at most 512 bytes.
    ///   - forgettingAfter: The time after which an unreachable member counts as having left.
    public init(
        host: String = Endpoint.standardHost, port: Int, advertising: String? = nil, seeds: [String] = [],
        cluster: String = "gossip", metadata: ByteBuffer = ByteBuffer(),
        configuration: GossipConfiguration = GossipConfiguration(), forgettingAfter: Duration = .seconds(3600)
    ) async throws(StartFailure) {
        if let flaw = configuration.flaw { throw StartFailure(description: flaw) }
        guard metadata.readableBytes <= GossipMember.metadataByteLimit else {
            throw StartFailure(description: Self.metadataFlaw)
        }
        let place: GossipPlace = try GossipPlace(host: host, port: port, advertising: advertising)
        let seeds: SeedList = try SeedList(seeds, for: place)
        let loop: any EventLoop = MultiThreadedEventLoopGroup.singleton.next()
        let sockets: GossipSockets = try await GossipSockets(at: place, on: loop)
        let (address, log) = (place.address(atPort: sockets.port), EventLog())
        let driver: NIOLoopBound<GossipDriver> = await withCheckedContinuation { continuation in
            loop.execute {
                var generator = SystemRandomNumberGenerator()
                let machine: SWIM = SWIM(
                    id: NodeID(from: &generator), address: address, metadata: metadata,
                    cluster: ClusterTag(name: cluster), configuration: configuration, seed: generator.next())
                let driver = GossipDriver(
                    machine, on: sockets, seeds: seeds, log: log, forgettingAfter: forgettingAfter)
                continuation.resume(returning: NIOLoopBound(driver, eventLoop: loop))
            }
        }
        self.address = address
        self.log = log
        self.driver = driver
    }

    /// The members that are alive or only suspected, including this one, in the order of their IDs.
    public var members: [GossipMember] { driver.value.members }

    /// Returns once this member knows another, or at once if it has no seed but itself.
    ///
    /// Throws what each seed has said if none can let it in, if the time is up, or if the task is cancelled. The member
    /// goes on asking them.
    public func join(timeout: Duration = .seconds(5)) async throws(Failure) {
        await driver.value.wait(within: timeout) { $0.members.count > 1 || $0.seeds.isSettled || !$0.isTakingPart }
        guard driver.value.isTakingPart else { throw Failure(description: "this member has left") }
        guard members.count == 1, let reasons = driver.value.seeds.reasons else { return }
        throw Failure(description: "no seed has let this member join: \(reasons)")
    }

    /// Changes what the others know of this member. They see the event `changed`.
    public func setMetadata(_ metadata: ByteBuffer) throws(Failure) {
        guard metadata.readableBytes <= GossipMember.metadataByteLimit else {
            throw Failure(description: Self.metadataFlaw)
        }
        guard departure == nil else { throw Failure(description: "this member has left") }
        driver.value.handle(.metadataChanged(metadata))
    }

    /// Tells the others that this member leaves, and closes its sockets. That takes at most five seconds by default.
    public func leave() async {
        let task: Task<Void, Never> =
            departure
            ?? Task {
                driver.value.handle(.leave)
                await driver.value.wait(within: nil) { !$0.isTakingPart }
                await driver.value.sockets.close()
                log.finish()
            }
        departure = task
        await task.value
    }
}
