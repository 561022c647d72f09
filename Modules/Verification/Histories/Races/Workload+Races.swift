import Causality
import Coordinator
import StateMachines

/// The requests of the racers (``RaceOptions``).
extension Workload {
    /// The numbers of the racers.
    package var racers: Range<Int> { clients.count - options.races.clients..<clients.count }

    private var firstRacedKey: Int { sessionKeys.lowerBound - options.sweptKeys - options.races.keys }

    mutating func turnInRace(_ client: Int, in cluster: some ClusterUnderTest) {
        guard let node = anyNode(for: client, cluster) else { return pause(client, in: cluster) }
        let key: Int = firstRacedKey + options.races.key(at: cluster.now, seed: seed)
        if options.races.isSparse, let write = history.keys[key].writes.first(where: { $0.outcome == .pending }) {
            // The node that has received it may be its coordinator, which has it first.
            clients[client].followUp = .race
            let receiver: Int = history.operations[write.operation].node
            return read(client, key, cluster.running.contains(receiver) ? receiver : node, strict: false, cluster)
        }
        guard clients[client].generator.chance(2, in: 3) else {
            return writeInRace(client, key, node, seeing: .everythingHere, cluster)
        }
        clients[client].followUp = clients[client].generator.chance(1, in: 2) ? .race : .nothing
        let isStrict: Bool = clients[client].generator.chance(1, in: options.races.isPlain ? 8 : 2)
        read(client, key, node, strict: isStrict, cluster)
    }

    /// Lets a racer replace what it has just read.
    mutating func react(to read: Operation, in cluster: some ClusterUnderTest) {
        let (client, key): (Int, Int) = (read.client, read.key)
        let last: Int = history.keys[key].writes.count - 1
        let isDue: Bool =
            options.races.isSparse
            ? read.shown.contains(last) && history.keys[key].writes[last].isBlind : !read.shown.isEmpty
        guard isDue, let node = anyNode(for: client, cluster) else { return pause(client, in: cluster) }
        let sendsContext: Bool =
            options.races.isSparse || !options.races.isPlain && clients[client].generator.chance(1, in: 2)
        let context: CausalContext? = sendsContext ? clients[client].knowledge[key].context : nil
        writeInRace(client, key, node, seeing: context.map { .seen($0) } ?? .everythingHere, cluster)
    }

    /// Returns the pause of a racer after a response, in nanoseconds. Sometimes it waits for the next key.
    mutating func racePause(of client: Int, at now: Int64) -> Int64 {
        let rest: Int64 = clients[client].generator.chance(1, in: 3) ? RaceOptions.beat - now % RaceOptions.beat : 0
        return slowdown * (rest + clients[client].generator.logUniform(10_000...20_000_000))
    }

    /// Returns whether a racer's next read or delete takes the form of the Redis port.
    mutating func drawRedisForm(for client: Int) -> Bool {
        options.races.sendsRedisForms && racers.contains(client) && clients[client].generator.chance(1, in: 2)
    }

    /// Handles a response to one of the requests of a Redis `DEL`. Returns the response to the whole delete, or `nil`
    /// if a further request follows.
    mutating func continueDeletion(after response: KeyResponse, to number: Int, in cluster: some ClusterUnderTest)
        -> KeyResponse?
    {
        let operation: Operation = history.operations[number]
        guard var deletion = clients[operation.client].deletion else { return response }
        let step: CountedDelete.Step = deletion.receive(response) { 0 }
        clients[operation.client].deletion = deletion
        switch step {
        case .send(let request):
            cluster.submit(request, operation: number, to: operation.node)
            return nil
        case .done(.failed(let failure)): return .failed(failure)
        case .done: return response
        }
    }

    private mutating func writeInRace(
        _ client: Int, _ key: Int, _ node: Int, seeing: WriteContext, _ cluster: some ClusterUnderTest
    ) {
        count(seeing == .everythingHere ? .blindWrite : .contextualWrite)
        let past: WriteSet = seeing == .everythingHere ? WriteSet() : clients[client].knowledge[key].past
        let isDelete: Bool = options.races.deletes && clients[client].generator.chance(1, in: 3)
        let isStrict: Bool = !options.races.isPlain && clients[client].generator.chance(1, in: 2)
        write(client, key, node, seeing, past: past, isDelete: isDelete, strict: isStrict, cluster)
    }
}
