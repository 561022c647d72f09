import Coordinator
import StateMachines

/// Clients that send atomic operations and reads to any node, each one request at a time, and a record of their calls.
///
/// It has its own keys, and numbers its clients and requests from 0. So beside a ``Workload`` it needs a
/// ``ClusterUnderTest`` of its own. ``AtomicChecker`` judges its ``keys``.
package struct AtomicWorkload {
    /// The deadline of a request, in nanoseconds.
    package static let timeout: Int64 = 2_000_000_000
    /// All clients begin a burst of requests at multiples of this many nanoseconds, mostly for the same key.
    private static let beat: Int64 = 400_000_000

    /// All keys so far.
    package private(set) var keys: [AtomicKey] = []
    /// How many times as long as usual clients pause, for very long runs.
    package var slowdown: Int64 = 1
    /// Whether clients send no new requests.
    package var isStopped = false
    /// The indices of the keys in use.
    package private(set) var current: [Int]
    private var clients: [AtomicClient]
    /// Where the call of each request is.
    private var requests: [(key: Int, call: Int)] = []
    private var waiting = 0
    private let sendsWeakForms: Bool
    private let isOmitted: @Sendable (_ client: Int, _ turn: Int) -> Bool
    private let seed: UInt64

    /// Creates clients that have not begun, and a key for each of the `models`.
    ///
    /// - Parameters:
    ///   - sendsWeakForms: Whether some deletes need a vote, and some reads are strict only for registers. RPC
    ///     cannot carry such reads.
    ///   - isOmitted: Which turns of which clients to leave out, to make a failing run smaller.
    package init(
        clients: Int, models: [AtomicKey.Model], sendsWeakForms: Bool = false, seed: UInt64,
        isOmitted: @escaping @Sendable (_ client: Int, _ turn: Int) -> Bool = { _, _ in false }
    ) {
        self.clients = (0..<clients).map { AtomicClient(seed: seed ^ UInt64($0) << 32) }
        (self.isOmitted, self.seed) = (isOmitted, seed)
        self.sendsWeakForms = sendsWeakForms
        keys = models.enumerated().map { AtomicKey($1, number: $0) }
        current = Array(keys.indices)
    }

    /// How many turns each client has had.
    package var turns: [Int] { clients.map(\.turns) }

    /// Whether no request waits for a response.
    package var isIdle: Bool { waiting == 0 }

    /// Returns the call of a request, and the index of its key.
    package func call(_ request: Int) -> (call: AtomicCall, key: Int) {
        let (key, call) = requests[request]
        return (keys[key].calls[call], key)
    }

    /// Lets all clients begin.
    package mutating func start(in cluster: some ClusterUnderTest) {
        for client in clients.indices { pause(client, in: cluster) }
    }

    /// Handles a timer that has fired.
    package mutating func handle(_ timer: WorkloadTimer, in cluster: some ClusterUnderTest) {
        switch timer {
        case .turn(let client): turn(client, in: cluster)
        case .giveUp(let request): finish(request, with: nil, in: cluster)
        }
    }

    /// Records a response, unless its client has given up.
    package mutating func handle(_ response: KeyResponse, to request: Int, in cluster: some ClusterUnderTest) {
        finish(request, with: response, in: cluster)
    }

    /// Sends a request of the driver's choice, which no client follows up. Returns its number.
    package mutating func send(
        _ kind: AtomicCall.Kind, for key: Int, to node: Int, in cluster: some ClusterUnderTest
    ) -> Int {
        send(AtomicCall(kind: kind, began: cluster.now), of: clients.count, for: key, to: node, in: cluster)
        return requests.count - 1
    }

    /// Lets the clients go on with a new key of the same model, if they still use this one.
    package mutating func replace(_ key: Int) {
        guard let place = current.firstIndex(of: key) else { return }
        current[place] = keys.count
        keys.append(AtomicKey(keys[key].model, number: keys.count))
    }

    /// Judges a strict read like a sloppy one, because a fault has ended what it promises.
    package mutating func excuse(_ request: Int) {
        let (key, call) = requests[request]
        keys[key].calls[call].kind = .sloppyRead
    }

    private mutating func turn(_ client: Int, in cluster: some ClusterUnderTest) {
        guard !isStopped else { return }
        clients[client].turns += 1
        var generator = SeededGenerator(seed: seed ^ UInt64(client) << 32 ^ UInt64(clients[client].turns))
        clients[client].generator = generator.split()
        let awake = current.filter { keys[$0].restsUntil <= cluster.now }
        let running = cluster.running
        guard !isOmitted(client, clients[client].turns - 1), !awake.isEmpty, !running.isEmpty else {
            return pause(client, in: cluster)
        }
        // A key stays hot for several beats, so that its proposer gets to skip the first round.
        var fashion = SeededGenerator(seed: ~seed ^ UInt64(cluster.now / (4 * Self.beat)))
        let hot = current[Int(fashion.below(UInt64(current.count)))]
        let key =
            awake.contains(hot) && generator.chance(2, in: 3) ? hot : awake[Int(generator.below(UInt64(awake.count)))]
        let node = running[Int(generator.below(UInt64(running.count)))]
        // Tokens of one length make the calls with unknown outcomes alike, which shortens the search for an order.
        let token = ByteBuffer(string: "#" + String(36 * 36 * 36 + keys[key].calls.count, radix: 36))
        let call = clients[client].draw(for: key, keys[key].model, token: token, at: cluster.now)
        let sent = sendsWeakForms ? clients[client].weaken(call) : call
        send(sent, of: client, for: key, to: node, in: cluster)
    }

    private mutating func send(
        _ call: AtomicCall, of client: Int, for key: Int, to node: Int, in cluster: some ClusterUnderTest
    ) {
        var call = call
        (call.client, call.node, call.life) = (client, node, cluster.life(of: node))
        cluster.submit(call.request(for: keys[key].key, timeout: Self.timeout), operation: requests.count, to: node)
        cluster.setTimer(.giveUp(operation: requests.count), after: Self.timeout + 500_000_000)
        requests.append((key, keys[key].calls.count))
        keys[key].calls.append(call)
        waiting += 1
    }

    private mutating func finish(_ request: Int, with response: KeyResponse?, in cluster: some ClusterUnderTest) {
        let (key, number) = requests[request]
        guard keys[key].calls[number].outcome == .pending else { return }
        keys[key].calls[number].ended = cluster.now
        keys[key].calls[number].response = response
        waiting -= 1
        let call = keys[key].calls[number]
        // Little is promised for this key from now on.
        if call.isWeakWrite { replace(key) }
        guard clients.indices.contains(call.client) else { return }
        clients[call.client].learn(from: call, of: key, keys[key].model)
        if response?.dot != nil, keys[key].model == .lock || call.operation.change == .delete,
            clients[call.client].generator.chance(1, in: 8)
        {
            keys[key].restsUntil = cluster.now + clients[call.client].generator.logUniform(Self.beat...40 * Self.beat)
        }
        pause(call.client, in: cluster)
    }

    private mutating func pause(_ client: Int, in cluster: some ClusterUnderTest) {
        guard !isStopped else { return }
        let beat = Self.beat * slowdown
        let rest = clients[client].generator.chance(2, in: 3) ? 0 : beat - cluster.now % beat
        cluster.setTimer(.turn(client: client), after: rest + clients[client].generator.logUniform(10_000...20_000_000))
    }
}
