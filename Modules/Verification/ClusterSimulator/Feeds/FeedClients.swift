import Causality
import Coordinator
import Histories
import KeyQueries
import NodeControl
import StateMachines

/// The consumers of feeds in runs with ``RunOptions/hasFeeds``. They pause, move between nodes, and lose answers
/// or the ends of pages.
final class FeedClients {
    struct Client {
        var consumer: FeedConsumer
        var host: Int = 0
        /// The number of its latest turn. Answers and timeouts of earlier ones are ignored.
        var turn: Int = 0
        /// Its open query, and when that was sent, in nanoseconds.
        var open: (query: KeyQuery, began: Int64, host: SimulatedHost, life: UInt32)?
        /// When it last asked and got everything that all members but one had, without a doubt, in nanoseconds.
        var caughtUp: Int64 = 0
    }

    private static let count: Int = 3

    private let world: World
    private var generator: SeededGenerator
    private(set) var clients: [Client] = []
    /// Whether the clients neither pause nor lose answers any more.
    var isHurried: Bool = false
    var isStopped: Bool = false

    init(in world: World, seed: UInt64) {
        self.world = world
        generator = SeededGenerator(seed: seed ^ 0xfee_d5)
    }

    /// Starts one consumer of all keys, and others of prefixes.
    func start(keys: [KeyHistory]) {
        for index in 0..<Self.count {
            let name: String = keys[Int(generator.below(UInt64(keys.count)))].name
            let prefix: Substring = name.prefix(index == 0 ? 0 : 1 + Int(generator.below(UInt64(name.count))))
            let isReversed: Bool = generator.chance(1, in: 2)
            clients.append(
                Client(consumer: FeedConsumer(prefix: ByteBuffer(substring: prefix), isReversed: isReversed)))
            pause(index)
        }
    }

    /// Sends a client's next query, unless the turn is outdated. An open query is given up after its time, or when its
    /// process has ended.
    func take(turn: Int, of index: Int) {
        guard !isStopped, turn == clients[index].turn else { return }
        if let open = clients[index].open, open.host.life == open.life, open.host.node != nil,
            world.now < open.began + open.query.waitNanoseconds + 10 * FaultInjector.second
        {
            return world.after(FaultInjector.second, .feedTurn(turn, of: index))
        }
        let running: [Int] = world.running
        // The delays of `lateControl` add up, so further questions would block a connection long after the faults.
        guard !running.isEmpty,
            world.connections.links.allSatisfy({ $0.drainsAt < world.now + 2 * FaultInjector.second })
        else { return pause(index, atLeast: 500) }
        if clients[index].open != nil || !running.contains(clients[index].host) || generator.chance(1, in: 8) {
            clients[index].host = running[Int(generator.below(UInt64(running.count)))]
        }
        let waits: [Duration] = [.zero, .milliseconds(300), .seconds(5), .seconds(30)]
        let query: KeyQuery = clients[index].consumer.query(
            limit: 1 << Int(generator.below(8)), wait: waits[Int(generator.below(4))])
        let host: SimulatedHost = world.hosts[clients[index].host]
        clients[index].turn += 1
        clients[index].open = (query, world.now, host, host.life)
        world.submit(query, number: clients[index].turn * Self.count + index, to: host)
        world.after(FaultInjector.second, .feedTurn(clients[index].turn, of: index))
    }

    /// Passes an answer to its client. Returns the client as it was and as it is, unless it does not get the answer.
    func receive(_ answer: QueryAnswer, to number: Int) -> (before: Client, after: Client)? {
        let index: Int = number % Self.count
        guard number / Self.count == clients[index].turn, let open = clients[index].open else { return nil }
        let before: Client = clients[index]
        if case .failed = answer {
            // The open query stays, so that the client moves to another node.
            clients[index].open?.began = .min / 2
            pause(index, atLeast: 200)
            return nil
        }
        clients[index].open = nil
        pause(index)
        guard isHurried || !generator.chance(1, in: 32) else { return nil }
        if case .changes(let page) = answer, !isHurried, generator.chance(1, in: 32) {
            // It stops within the page, and continues from the previous cursor.
            clients[index].consumer.apply(page.changes.prefix(Int(generator.below(UInt64(page.changes.count + 1)))))
            return nil
        }
        clients[index].consumer.receive(answer)
        switch (answer, open.query) {
        case (.changes(let page), _) where !page.hasMore && page.silentMembers <= 1:
            if page.cursor.sources.allSatisfy({ $0.doubt == .none }) { clients[index].caughtUp = open.began }
        case (.range, .range(let request)) where request.after == nil: clients[index].caughtUp = open.began
        default: break
        }
        return (before, clients[index])
    }

    /// Schedules a client's next turn: mostly soon, and sometimes after up to three times the history.
    private func pause(_ index: Int, atLeast milliseconds: Int64 = 0) {
        let history: Int64 = world.options.feeds.history.nanoseconds
        let limit: Int64 = !isHurried && generator.chance(1, in: 48) ? 3 * history : 200 * FaultInjector.millisecond
        clients[index].turn += 1
        world.after(
            milliseconds * FaultInjector.millisecond + Int64(generator.below(UInt64(limit))),
            .feedTurn(clients[index].turn, of: index))
    }
}

extension KeyQuery {
    fileprivate var waitNanoseconds: Int64 {
        if case .changes(let request) = self { request.wait.nanoseconds } else { 0 }
    }
}

extension World {
    /// Sends a query to the node of a host, through its encoding.
    func submit(_ query: KeyQuery, number: Int, to host: SimulatedHost) {
        var bytes: ByteBuffer = ByteBuffer()
        query.encode(into: &bytes)
        let decoded: KeyQuery? = if case .key = query { query } else { try? KeyQuery(decoding: &bytes) }
        guard let decoded else { preconditionFailure("an encoded query cannot be decoded: \(query)") }
        after(clientDelay(), .host(.query(decoded, number: number), host: Int32(host.index), life: host.life))
    }
}
