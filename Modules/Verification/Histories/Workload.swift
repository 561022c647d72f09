import Causality
import Coordinator
import StateMachines

/// Clients that write and read, each one request at a time, and a record of all they did and saw.
///
/// A workload only sends requests; it never looks into a node. The checkers judge by its ``history``.
package struct Workload {
    /// What a client knows of a key.
    struct Knowledge {
        /// The context of its last response.
        var context: CausalContext?
        /// The writes that it has seen.
        var past = WriteSet()
        /// Deletes that it has seen, and of which it is not known yet who made them.
        var unnamed = CausalContext()
        /// If the key is a set: the elements that it has seen.
        var elements = WriteSet()
        /// What it knew some time ago.
        var stale: (context: CausalContext, past: WriteSet, unnamed: CausalContext)?
        /// All that it has read and written of the key.
        var session = Session()
        /// What it has read and written with strict majorities.
        var strictSession = Session()
        /// The writes that its strict reads of a majority have shown.
        var strictlyRead: WriteSet = WriteSet()
        /// For session clients: the writes whose sessions it has joined.
        var followed = WriteSet()
    }

    /// What a client does as soon as its read has a response.
    enum FollowUp {
        case nothing
        case write
        case delete
        /// A session client reads the key again, at another node.
        case read
        /// A racer replaces what it has read.
        case race
    }

    struct Client {
        /// The request that it waits for.
        var operation: Int?
        var followUp = FollowUp.nothing
        /// The context of the write that it waits for.
        var sent = CausalContext()
        var knowledge: [Knowledge]
        /// Each turn has a generator of its own, so that one can be left out without changing the others.
        var generator = SeededGenerator(seed: 0)
        var turns = 0
        /// For session clients: the node that it asked last.
        var node: Int?
        /// For racers: the Redis `DEL` that it waits for.
        var deletion: CountedDelete?
    }

    package let options: WorkloadOptions
    /// How many replicas each key has.
    package let replicas: Int
    /// All requests and responses so far.
    package var history = History()
    /// How often each thing has happened.
    package internal(set) var counts: [RequestMark: Int] = [:]
    /// How many times as long as usual clients pause, for very long runs.
    package var slowdown: Int64 = 1
    /// Whether clients send no new requests.
    package var isStopped = false
    var clients: [Client]
    var sweep = Sweep()
    let padding: ByteBuffer
    let largePadding: ByteBuffer
    private let isOmitted: @Sendable (_ client: Int, _ turn: Int) -> Bool
    let seed: UInt64

    /// Creates clients that have not begun.
    ///
    /// `isOmitted` says which turns of which clients to leave out, to make a failing run smaller.
    package init(
        _ options: WorkloadOptions, replicas: Int, seed: UInt64,
        isOmitted: @escaping @Sendable (_ client: Int, _ turn: Int) -> Bool = { _, _ in false }
    ) {
        self.options = options
        self.replicas = replicas
        self.isOmitted = isOmitted
        self.seed = seed
        let kinds = options.models.count
        for index in 0..<options.keysOfEachKind * kinds {
            let model = options.models[index % kinds]
            history.keys.append(
                KeyHistory(name: "\(model.rawValue)-\(index / kinds)", model: model, hash: options.hash))
        }
        for index in 0..<options.unreadKeys {
            history.keys.append(KeyHistory(name: "unread-\(index)", model: .unread, hash: options.hash))
        }
        for index in 0..<options.races.keys {
            history.keys.append(KeyHistory(name: "raced-\(index)", model: .raced, hash: options.hash))
        }
        for index in 0..<options.sweptKeys {
            history.keys.append(KeyHistory(name: "swept-\(index)", model: .swept, hash: options.hash))
        }
        // The name decides the partition, so another name would change all runs of a seed.
        for index in 0..<options.sessionKeys {
            history.keys.append(
                KeyHistory(
                    name: "walked-\(index)", model: index % 2 == 0 ? .strictSession : .sloppySession, hash: options.hash
                ))
        }
        let knowledge = Array(repeating: Knowledge(), count: history.keys.count)
        let clientCount =
            options.clients + 1 + options.sessionClients + min(options.sweptKeys, 1) + options.races.clients
        clients = Array(repeating: Client(knowledge: knowledge), count: clientCount)
        for client in clients.indices {
            clients[client].generator = SeededGenerator(seed: seed ^ UInt64(client) << 32)
        }
        padding = ByteBuffer(repeating: UInt8(ascii: "."), count: options.valueBytes)
        largePadding = ByteBuffer(repeating: UInt8(ascii: "."), count: options.largeValueBytes)
    }

    /// The client that reads every key in the end, and does nothing before.
    package var auditor: Int { options.clients }

    /// All other clients.
    package var activeClients: [Int] { clients.indices.filter { $0 != auditor } }

    /// How many turns a client has had.
    package func turns(of client: Int) -> Int { clients[client].turns }

    /// Whether no client waits for a response.
    package var isIdle: Bool { clients.allSatisfy { $0.operation == nil } }

    mutating func count(_ mark: RequestMark) {
        counts[mark, default: 0] += 1
    }

    // MARK: - Turns

    /// Lets all clients begin.
    package mutating func start(in cluster: some ClusterUnderTest) {
        for client in activeClients {
            pause(client, in: cluster)
        }
    }

    /// Handles a timer that has fired.
    package mutating func handle(_ timer: WorkloadTimer, in cluster: some ClusterUnderTest) {
        switch timer {
        case .turn(let client): turn(client, in: cluster)
        case .giveUp(let operation): giveUp(operation, in: cluster)
        }
    }

    private mutating func turn(_ client: Int, in cluster: some ClusterUnderTest) {
        guard !isStopped, clients[client].operation == nil else { return }
        let number = clients[client].turns
        clients[client].turns += 1
        clients[client].generator = SeededGenerator(seed: seed ^ UInt64(client) << 32 ^ UInt64(number + 1))
        guard !isOmitted(client, number) else {
            pause(client, in: cluster)
            return
        }
        guard client != sweepingClient else {
            turnInSweep(client, in: cluster)
            return
        }
        guard !racers.contains(client) else { return turnInRace(client, in: cluster) }
        guard !sessionClients.contains(client) else {
            turnInSession(client, in: cluster)
            return
        }
        guard let node = anyNode(for: client, cluster) else {
            pause(client, in: cluster)
            return
        }
        let key = anyKey(for: client)
        switch history.keys[key].model {
        case .register:
            turnOnRegister(client, key, node, cluster)
        case .set:
            clients[client].followUp = clients[client].generator.chance(2, in: 3) ? .write : .nothing
            read(client, key, node, strict: false, cluster)
        case .unread where options.hasLastingDeletes && clients[client].generator.chance(1, in: 2):
            if let last = history.keys[key].writes.last, last.value == nil {
                read(client, key, node, strict: false, cluster)
            } else {
                write(client, key, node, .everythingHere, past: WriteSet(), isDelete: true, cluster)
            }
        case .unread:
            let isBlind = clients[client].generator.chance(1, in: 2)
            write(
                client, key, node, isBlind ? .everythingHere : .seen(CausalContext()), past: WriteSet(),
                strict: clients[client].generator.chance(1, in: 2), cluster)
        case .singleWriter
        where key / options.models.count % options.clients == client && clients[client].generator.chance(1, in: 2):
            let known = clients[client].knowledge[key]
            write(client, key, node, .seen(known.context ?? CausalContext()), past: known.past, strict: true, cluster)
        case .singleWriter:
            read(client, key, node, strict: clients[client].generator.chance(2, in: 3), cluster)
        case .strictSession, .sloppySession, .swept, .raced:
            preconditionFailure("client \(client) has drawn \(history.keys[key].name), a key of other clients")
        }
    }

    private mutating func anyKey(for client: Int) -> Int {
        let count = options.keysOfEachKind * options.models.count
        if options.unreadKeys > 0, clients[client].generator.chance(1, in: 8) || count == 0 {
            return count + Int(clients[client].generator.below(UInt64(options.unreadKeys)))
        }
        var key = Int.max
        for _ in 0..<options.hotness {
            key = min(key, Int(clients[client].generator.below(UInt64(count))))
        }
        return key
    }

    private mutating func turnOnRegister(_ client: Int, _ key: Int, _ node: Int, _ cluster: some ClusterUnderTest) {
        let known = clients[client].knowledge[key]
        let isStrict = clients[client].generator.chance(1, in: 3)
        switch clients[client].generator.below(11) {
        case 0, 1, 2:
            read(client, key, node, strict: false, cluster)
        case 3, 4, 5:
            clients[client].followUp = clients[client].generator.chance(1, in: 5) ? .delete : .write
            read(client, key, node, strict: false, cluster)
        case 6:
            if let stale = known.stale {
                count(.staleWrite)
                write(
                    client, key, node, .seen(stale.context), past: stale.past, unnamed: stale.unnamed, strict: isStrict,
                    cluster)
            } else {
                write(client, key, node, .seen(CausalContext()), past: WriteSet(), strict: isStrict, cluster)
            }
        case 7:
            write(
                client, key, node, .seen(known.context ?? CausalContext()), past: known.past,
                isDelete: clients[client].generator.chance(1, in: 4), strict: isStrict, cluster)
        case 8:
            // Clients may pass contexts on: a client that writes with one has seen what came with it.
            let other = clients[Int(clients[client].generator.below(UInt64(options.clients)))].knowledge[key]
            count(.handedOver)
            write(
                client, key, node, .seen(other.context ?? CausalContext()), past: other.past, unnamed: other.unnamed,
                cluster)
        default:
            count(.blindWrite)
            write(
                client, key, node, .everythingHere, past: WriteSet(),
                isDelete: clients[client].generator.chance(1, in: 8), strict: isStrict, cluster)
        }
    }

    mutating func anyNode(for client: Int, _ cluster: some ClusterUnderTest) -> Int? {
        let running = cluster.running
        return running.isEmpty ? nil : running[Int(clients[client].generator.below(UInt64(running.count)))]
    }

    mutating func pause(_ client: Int, in cluster: some ClusterUnderTest) {
        guard !isStopped else { return }
        guard client != sweepingClient else { return cluster.setTimer(.turn(client: client), after: sweepPause) }
        if racers.contains(client) {
            return cluster.setTimer(.turn(client: client), after: racePause(of: client, at: cluster.now))
        }
        let hurry = cluster.loadFactor * (sessionClients.contains(client) ? 4 : 1)
        let longest = max(options.pause * slowdown / hurry, 1_000_000)
        cluster.setTimer(.turn(client: client), after: clients[client].generator.logUniform(1_000_000...longest))
    }
}
