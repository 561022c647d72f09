import AntiEntropy
import Coordinator
import Histories
import NodeCore
import Reaping
import Ring
import StateMachines
import Storage
import VirtualTime

/// A world with one client that waits for each response. Nothing happens in it but what its user does.
final class DrillCluster {
    let world: World
    private var responses: [Int: Response] = [:]
    private var requestCount = 0

    init(using generator: inout SeededGenerator) {
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        options.isAsynchronous = generator.chance(1, in: 2)
        if generator.chance(1, in: 4) { options.maintenance = (checkpoint: 2 << 10, compaction: 4 << 10) }
        (options.repair.period, options.repair.scrubPeriod) = (.seconds(4), .seconds(10))
        options.reaping.period = .milliseconds(500)
        options.reaping.generationTime = .milliseconds(400)
        world = World(options: options, seed: generator.next())
    }

    var nodes: [SingleThreadedNode] { world.hosts.compactMap(\.node) }

    var isWhole: Bool { ClusterChecker(world: world).isWhole }

    var hasTombstones: Bool { nodes.contains { $0.reader.usage(of: 0...UInt64.max).deleted > 0 } }

    /// Runs for some milliseconds, or until a condition holds, which is checked every `step`. Returns whether it does.
    @discardableResult
    func run(for milliseconds: Int64, step: Int64 = 100, until isReached: () -> Bool = { false }) -> Bool {
        let end = world.now + milliseconds * FaultInjector.millisecond
        while world.now < end {
            if isReached() { return true }
            let pause = min(world.now + step * FaultInjector.millisecond, end)
            while let next = world.schedule.popFirst(until: pause) {
                world.now = max(world.now, next.time)
                handle(next.event)
            }
            world.now = pause
        }
        return isReached()
    }

    /// Sends a request to the node of a host, and returns the response, or `nil` if there is none in time.
    func ask(_ request: Request, of host: Int) -> Response? {
        requestCount += 1
        world.submit(request, operation: requestCount, to: host)
        run(for: 10_000, step: 2) { responses[requestCount] != nil }
        return responses.removeValue(forKey: requestCount)
    }

    /// Does something that starts a node, which must work.
    func starting(_ body: () throws -> Void) throws(Violation) {
        do {
            try body()
        } catch {
            throw Violation(.starts, "a node does not start: \(error)")
        }
    }

    private func handle(_ event: consuming WorldEvent) {
        switch consume event {
        case .host(let event, let host, let life):
            world.deliver(event, to: world.hosts[Int(host)], life: life)
        case .frame(let event, let host, let life, let link, let generation):
            guard world.links[Int(link)].generation == generation else { return }
            world.deliver(event, to: world.hosts[Int(host)], life: life)
        case .wake(let host): world.wake(index: Int(host))
        case .notice(let link, let generation): world.notice(link: Int(link), generation: generation)
        case .connect(let link, let generation): world.connect(link: Int(link), generation: generation)
        case .reply(let operation, let response): responses[operation] = response
        case .replay, .clientsLost, .giveUp, .turn, .listingTurn, .listed, .fault, .remedy, .check: break
        }
    }
}
