import ClusterMessages
import Coordinator
import RPC
import StateMachines

/// A plan for a load test: the requests, their pace and their targets.
package struct LoadPlan: Sendable {
    /// How requests are paced.
    package enum Pace: Hashable, Sendable {
        /// A closed loop: each connection has a fixed number of requests in flight, and each response is followed by
        /// the next request. The load decreases if the cluster slows down.
        case closed(inFlight: Int)
        /// An open loop: `rate` requests are due each second, however fast responses come, and latency counts from the
        /// instant at which a request was due. At most `limit` are in flight on each connection; further ones wait,
        /// which adds to their latency.
        case open(rate: Int, limit: Int)

        /// The most requests in flight on one connection.
        package var inFlightLimit: Int {
            switch self {
            case .closed(let inFlight): inFlight
            case .open(_, let limit): limit
            }
        }
    }

    /// What the puts of a load are.
    package enum Write: String, CaseIterable, Sendable {
        case put
        /// An atomic operation that adds 1.
        case increment
        /// An atomic operation that sets the value. It is refused if the key has one.
        case setIfAbsent = "set-if-absent"
    }

    /// The nodes. Connections are distributed among them in turn.
    package var targets: [Endpoint]
    /// The name that each of the targets is an address of, if any. TLS checks certificates for it.
    private(set) var hostNames: [Endpoint: String] = [:]
    /// The table by which each request goes to its key's first owner, in place of the targets; `nil` for any target.
    package var routes: RoutingTable?
    /// The zones to whose members the routes lead; `nil` for all (``LoadRun/zones(ofTargetsOf:)``).
    package var zones: Set<String>?
    /// The total number of connections (``connectionCount``).
    package var connections = 12
    /// The number of event loops of the generator.
    package var threads = 1
    /// How requests are paced.
    package var pace = Pace.closed(inFlight: 16)
    /// The shares of the kinds of requests.
    package var mix = OperationMix.even
    /// What the puts are.
    package var write = Write.put
    /// The number of keys, at most ``keyLimit``. Each has 16 bytes.
    package var keys = 100_000
    /// The eight bytes with which all keys begin. Eight digits follow.
    package var prefix: String = "toybench"
    /// The exponent of the keys' popularity (``ZipfDistribution``). With 0, all are equally likely.
    package var skew: Double = 0
    /// The time after which ``LoadRun/writeAllKeys()`` sends no further key; `nil` for no limit.
    package var writingLimit: Duration?
    /// The size of a value in bytes. Values cannot be compressed.
    package var valueByteCount = 100
    /// The options of the requests, such as R and W, if they differ from the nodes' own.
    package var options = RequestOptions()
    /// The time before the measurement.
    package var warmup: Duration = .seconds(2)
    /// The duration of the measurement.
    package var duration: Duration = .seconds(10)
    /// How long to wait for outstanding responses after the measurement.
    package var drain: Duration = .seconds(8)
    /// The seed for the choice of keys and operations: the same seed gives the same sequence on each loop.
    package var seed: UInt64 = 1
    /// Sets up TLS on the connections; `nil` for plaintext.
    package var encryption: (any ChannelEncryption)?
    /// The token with which they log in, if any.
    package var token: ByteBuffer = ByteBuffer()

    /// Creates a plan with the defaults.
    package init(targets: [Endpoint]) {
        self.targets = targets
    }

    /// The members that get requests, as indexes into the nodes of the routes.
    package var routedMembers: [Int] {
        guard let routes else { return [] }
        return routes.nodes.indices.filter { zones?.contains(routes.zones[$0]) ?? true }
    }

    /// Returns the plan with the addresses of each name that stands for several machines. Other names stay, so that a
    /// connection finds the IP version on which its node listens.
    func resolvingNames() async -> LoadPlan {
        let found: [[Endpoint]] = await NameLookups.shared.endpoints(
            ofEach: targets, within: RPCConfiguration().connectTimeout)
        var plan: LoadPlan = self
        plan.targets = []
        for (target, addresses) in zip(targets, found.map(\.oneForEachMachine)) {
            plan.targets += addresses.count > 1 ? addresses : [target]
            for address in addresses { plan.hostNames[address] = target.host }
        }
        return plan
    }

    /// The number of connections that are opened. With routes, each loop has equally many to each member.
    package var connectionCount: Int {
        let least: Int = routedMembers.count * threads
        guard least > 0 else { return connections }
        return max((connections + least / 2) / least, 1) * least
    }

    /// The reason why the plan is invalid, or `nil`.
    package var failure: LoadFailure? {
        let limits = [
            ("connections", connections, 1...10_000), ("threads", threads, 1...64), ("keys", keys, 1...Self.keyLimit),
            ("bytes of a value", valueByteCount, 0...(8 << 20)),
            ("requests in flight", pace.inFlightLimit, 1...Self.inFlightLimit),
        ]
        for (name, number, limit) in limits where !limit.contains(number) {
            return .plan("the number of \(name) must be \(limit.lowerBound) to \(limit.upperBound), not \(number)")
        }
        if case .open(let rate, _) = pace, !(1...Self.rateLimit).contains(rate) {
            return .plan("the rate must be 1 to \(Self.rateLimit) requests per second, not \(rate)")
        }
        if write != .put, mix.reads { return .plan("\(write.rawValue) needs the mix put, not \(mix)") }
        if write != .put, options.write != nil {
            return .plan("\(write.rawValue) needs a majority, so W cannot be chosen")
        }
        if prefix.utf8.count != 8 { return .plan("the prefix must have 8 bytes, not \(prefix.utf8.count)") }
        if !(0...5).contains(skew) { return .plan("the skew must be 0 to 5, not \(skew)") }
        if targets.isEmpty || routes != nil && routedMembers.isEmpty {
            return .plan("the plan needs at least one target")
        }
        if threads > connections {
            return .plan("\(threads) threads need at least \(threads) connections, not \(connections)")
        }
        if duration <= .zero { return .plan("the duration must be longer than 0") }
        if warmup < .zero { return .plan("the warm-up must not be negative") }
        return nil
    }

    /// The largest number of keys.
    package static let keyLimit = 100_000_000
    /// The most requests in flight on one connection.
    package static let inFlightLimit = 1 << 16
    /// The highest rate of an open loop, in requests per second.
    package static let rateLimit = 100_000_000
}
