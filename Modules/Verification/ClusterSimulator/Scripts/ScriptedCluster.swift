import Coordinator
import Histories
import KeyQueries
import Ring
import RowGroups
import SimulatedNode
import StateMachines
import Storage
import VirtualDisk
import VirtualTime

/// A world without faults or clients of its own. Nothing happens in it but what its user does.
final class ScriptedCluster {
    let world: World
    let holds: Holds
    var groups: WorldGroups?
    /// The responses that have arrived, by the numbers of their requests.
    private(set) var responses: [Int: KeyResponse] = [:]
    private var requestCount = 0
    private(set) var answers: [Int: QueryAnswer] = [:]
    private(set) var listings: [Int: ListResponse] = [:]
    private(set) var outcomes: [Int: GroupOutcome] = [:]

    convenience init(options: WorldOptions, seed: UInt64) {
        self.init(in: World(options: options, seed: seed))
    }

    /// Takes over a world, whose faults and clients then do nothing more.
    init(in world: World) {
        self.world = world
        holds = Holds(in: world)
    }

    /// What has happened to the hosts so far.
    var story: [String] { world.trace.incidents.map { "\(Instant(nanoseconds: $0.time)) \($0.what)" } }

    var nodes: [SingleThreadedNode] { world.hosts.compactMap(\.node) }

    var membersAgree: Bool { ClusterChecker(world: world).membersAgree }

    var hasTombstones: Bool { nodes.contains { $0.reader.usage(of: 0...UInt64.max).deleted > 0 } }

    /// Runs for some milliseconds, or until a condition holds, which is checked every `step`. Returns whether it does.
    @discardableResult
    func run(for milliseconds: Int64, step: Int64 = 100, until isReached: () -> Bool = { false }) -> Bool {
        let end = world.now + milliseconds * FaultInjector.millisecond
        while world.now < end {
            if isReached() { return true }
            let pause = min(world.now + step * FaultInjector.millisecond, end)
            while advance(until: pause) {}
        }
        return isReached()
    }

    /// Handles the next event. If none is due by `end`, lets the time pass until then, and returns `false`.
    func advance(until end: Int64) -> Bool {
        guard let next = world.schedule.popFirst(until: end) else {
            world.now = end
            return false
        }
        world.now = max(world.now, next.time)
        switch next.event {
        case .cluster(let event): if !holds.keep(event) { world.handleClusterEvent(event) }
        case .client(.reply(let operation, let response)): responses[operation] = response
        case .client(.queried(let number, let answer)): answers[number] = answer
        case .client(.listed(let number, let listing)): listings[number] = listing
        case .client(.groupTurn(let number)): groups?.takeTurn(number)
        case .client(.groupOutcome(let outcome, let number)):
            if let groups { groups.receive(outcome, of: number) } else { outcomes[number] = outcome }
        case .client, .fault, .remedy, .check: break
        }
        return true
    }

    /// Whether a response to a request or to a listing waits to be taken.
    var hasResponses: Bool { !responses.isEmpty || !listings.isEmpty }

    /// Returns these responses, and forgets them.
    func takeResponses() -> ([Int: KeyResponse], [Int: ListResponse]) {
        (exchange(&responses, with: [:]), exchange(&listings, with: [:]))
    }

    /// Sends a request to the node of a host without waiting, and returns its number.
    func submit(_ request: KeyRequest, to host: Int) -> Int {
        requestCount += 1
        world.submit(request, operation: requestCount, to: host)
        return requestCount
    }

    func submit(_ request: ListRequest, to host: Int) -> Int {
        requestCount += 1
        let event: NodeEvent = .list(request, client: UInt64(requestCount))
        world.deliver(.node(event), to: world.hosts[host], life: world.life(of: host))
        return requestCount
    }

    /// Begins a listing within a node, which can have options that the encoding lacks.
    func submit(_ request: RangeRequest, to host: Int) -> Int {
        requestCount += 1
        world.deliver(.query(.range(request), number: requestCount), to: world.hosts[host], life: world.life(of: host))
        return requestCount
    }

    func submit(_ request: GroupRequest, for group: ByteBuffer, to host: Int) -> Int {
        requestCount += 1
        let event: GroupEvent = .requested(request, group: group, client: UInt64(requestCount))
        world.deliver(.group(event), to: world.hosts[host], life: world.life(of: host))
        return requestCount
    }

    /// Sends a request to the node of a host, and returns the response, or `nil` if there is none in time.
    func ask(_ request: KeyRequest, of host: Int) -> KeyResponse? {
        response(to: submit(request, to: host))
    }

    /// Sends a query to the node of a host without waiting, and returns its number.
    func submit(_ query: KeyQuery, to host: SimulatedHost) -> Int {
        requestCount += 1
        world.submit(query, number: requestCount, to: host)
        return requestCount
    }

    /// Sends a query to the node of a host, and returns the answer, or `nil` if there is none in time.
    func ask(_ query: KeyQuery, of host: SimulatedHost) -> QueryAnswer? {
        let number: Int = submit(query, to: host)
        run(for: 10_000, step: 2) { answers[number] != nil }
        return answers.removeValue(forKey: number)
    }

    func send(_ event: GroupEvent, to host: SimulatedHost) {
        world.after(0, .host(.group(event), host: Int32(host.index), life: host.life))
    }

    /// Sends a request for a group to the node of a host, and returns the outcome, or `nil` if there is none in time.
    func ask(_ request: GroupRequest, on group: ByteBuffer, of host: SimulatedHost) -> GroupOutcome? {
        requestCount += 1
        let number = requestCount
        send(.requested(request, group: group, client: UInt64(number)), to: host)
        run(for: 10_000, step: 2) { outcomes[number] != nil }
        return outcomes.removeValue(forKey: number)
    }

    /// Waits for the response to a request. Returns `nil` if there is none in time.
    func response(to number: Int) -> KeyResponse? {
        run(for: 10_000, step: 2) { responses[number] != nil }
        return responses.removeValue(forKey: number)
    }

    /// Does something that starts a node, which must work.
    func starting(_ body: () throws -> Void) throws(Violation) {
        do {
            try body()
        } catch {
            throw Violation(.starts, "a node does not start: \(error)")
        }
    }

    /// Starts a new cluster, and waits until it is at rest.
    func start(nodes: Int) throws(Violation) {
        try starting {
            try world.add(joining: nil)
            for _ in 1..<nodes { try world.add(joining: world.invitation(from: 0)) }
        }
        guard run(for: 300_000, until: { ClusterChecker(world: world).isAtRest }) else {
            throw Violation(.membershipConverges, "the cluster has not started")
        }
    }

    /// Starts a new cluster, and plays a script in it. Returns the rule that this breaks, with the story.
    func play(nodes: Int, _ script: (ScriptedCluster) throws(Violation) -> Void) -> Violation? {
        do throws(Violation) {
            try start(nodes: nodes)
            try script(self)
            return nil
        } catch {
            var violation = error
            violation.story = story
            return violation
        }
    }

    /// Starts the node of a host again, and gives it the time to meet the others.
    func restart(_ host: SimulatedHost) throws(Violation) {
        try starting { try world.start(host) }
        run(for: 10_000)
    }

    /// Kills the node of a host, and restarts it from an earlier image of its disk.
    func restore(_ host: SimulatedHost, from image: VirtualFileSystem) throws(Violation) {
        world.end(host, by: .kill)
        world.report("the disk of host \(host.index) is restored from an image")
        host.replaceDisk(with: image)
        try restart(host)
    }
}
