import Causality
import Coordinator
import Histories
import NodeRequests
import Ring
import SimulatedNode
import StateMachines
import Storage

/// The clients of all sites, which mix local, usual and atomic requests on the same keys.
final class SiteClients {
    /// What local requests have to do besides keeping their promises.
    enum Demand {
        case nothing
        /// They succeed without waiting for a link. Those that lack a majority end before their deadline.
        case localSpeed
    }

    private enum Task {
        /// Each ends with a write that has the context of the read, if `thenWrites`.
        case read(SiteHistory, wanted: CausalContext, thenWrites: Bool)
        case write(SiteHistory, SiteHistory.Write)
        case list(wanted: [ByteBuffer])
    }

    private struct Call {
        let number: Int
        let host: SimulatedHost
        let origin: SiteHistory.Origin
        let task: Task
        let demand: Demand
    }

    private static let timeout: Int64 = 3 * FaultInjector.second
    private static let clientsOfSite: Int = 3

    var demand: Demand = .nothing
    /// The keys that all clients use. Only the first two get atomic operations.
    private let shared: [SiteHistory]
    /// For each site, a key that only it uses, while it is healthy, and without contexts. It has to be one register.
    private let ofSites: [SiteHistory]
    /// The keys that are written once, so that no later write brings an owner what it has missed.
    private var fresh: [SiteHistory] = []
    private let sites: SiteCluster
    private var generator: SeededGenerator
    private var calls: [Call?]
    private var nextTurns: [Int64]

    init(in sites: SiteCluster, seed: UInt64) {
        self.sites = sites
        generator = SeededGenerator(seed: seed)
        shared = (0..<(4 << generator.below(3))).map { SiteHistory("shared \($0)", in: sites) }
        ofSites = (0..<sites.siteCount).map { SiteHistory("of site \($0)", in: sites) }
        calls = Array(repeating: nil, count: sites.siteCount * Self.clientsOfSite)
        nextTurns = calls.map { _ in 0 }
    }

    var histories: [SiteHistory] { shared + ofSites + fresh }
    private var world: World { sites.world }

    /// Lets the clients work for some milliseconds.
    func run(for milliseconds: Int64) throws(Violation) {
        let end: Int64 = world.now + milliseconds * FaultInjector.millisecond
        while world.now < end {
            for client in calls.indices where calls[client] == nil && nextTurns[client] <= world.now { begin(client) }
            try step(until: min(end, world.now + 5 * FaultInjector.millisecond))
        }
    }

    /// Waits for the responses that are outstanding.
    func finish() throws(Violation) {
        while calls.contains(where: { $0 != nil }) { try step(until: world.now + 5 * FaultInjector.millisecond) }
    }

    /// Reads the keys with atomic operations from all owners. These operations leave no hints.
    func repairRegisters() {
        for history in shared.prefix(2) {
            let get: GetRequest = GetRequest(key: history.key, options: RequestOptions(read: .all))
            _ = sites.cluster.ask(.get(get), of: world.running[0])
        }
    }

    /// Tells the histories what the stores have reaped.
    func noteReaping() {
        for removal in world.evidence.removals where removal.reason == .reaped {
            histories.first { $0.key == removal.key }?.forgotten.merge(removal.object.context)
        }
        world.evidence.removals.removeAll()
    }

    private func step(until end: Int64) throws(Violation) {
        while sites.cluster.advance(until: end) {
            if sites.cluster.hasResponses { try collect() }
        }
        // Those whose node has ended get no response. A node that pauses responds late.
        for (client, call) in calls.enumerated() {
            guard let call, max(call.origin.began, call.host.busyUntil) + 2 * Self.timeout < world.now else { continue }
            calls[client] = nil
            if call.host.ended < call.origin.began { throw Violation(.answeredInTime, "a request has no response") }
            if case .write(let key, let write) = call.task { key.end(write) }
        }
    }

    // MARK: - Requests

    private func begin(_ client: Int) {
        let site: Int = client / Self.clientsOfSite
        let hosts: [SimulatedHost] = sites.hosts(at: site).filter { $0.node?.view.ownIndex != nil }
        nextTurns[client] = world.now + generator.logUniform(FaultInjector.millisecond...FaultInjector.second)
        guard let host = hosts.randomElement(using: &generator) else { return }
        let index: Int = Int(generator.below(UInt64(shared.count)))
        let scope: SiteHistory.Scope = generator.chance(1, in: 5) ? .usual : .local
        let isSloppy: Bool = generator.chance(1, in: 3)
        let isCalm: Bool = demand == .localSpeed && scope == .local
        let origin = SiteHistory.Origin(
            site: site, scope: scope, isSloppy: isSloppy, isStrict: !isSloppy || isCalm, began: world.now)
        if isCalm, generator.chance(1, in: 2) {
            guard generator.chance(1, in: 2) else { return read(ofSites[site], of: client, at: host, origin) }
            return write(ofSites[site], context: nil, of: client, at: host, origin)
        }
        switch generator.below(16) {
        case 0 where index < 2, 1 where index < 2:
            let atomic = SiteHistory.Origin(
                site: site, scope: .atomic, isSloppy: false, isStrict: true, began: world.now)
            write(shared[index], context: nil, of: client, at: host, atomic)
        case 0...4:
            write(shared[index], context: nil, of: client, at: host, origin)
        case 5...6:
            fresh.append(SiteHistory("fresh \(fresh.count)", in: sites))
            write(fresh[fresh.count - 1], context: nil, of: client, at: host, origin)
        case 7...8:
            read(fresh.randomElement(using: &generator) ?? shared[index], of: client, at: host, origin)
        case 9 where generator.chance(1, in: 4):
            let wanted: [ByteBuffer] = fresh.filter { !$0.settled(for: origin).isEmpty }.map(\.key)
            let request = ListRequest(prefix: ByteBuffer(string: "fresh"), options: options(for: origin))
            let number: Int = sites.cluster.submit(request, to: host.index)
            calls[client] = Call(
                number: number, host: host, origin: origin, task: .list(wanted: wanted), demand: demand)
        default:
            read(shared[index], thenWrites: generator.chance(1, in: 2), of: client, at: host, origin)
        }
    }

    private func read(
        _ key: SiteHistory, thenWrites: Bool = false, of client: Int, at host: SimulatedHost,
        _ origin: SiteHistory.Origin
    ) {
        var get: GetRequest = GetRequest(key: key.key, options: options(for: origin))
        get.isStrictForRegisters = generator.chance(1, in: 3)
        let task: Task = .read(key, wanted: key.settled(for: origin), thenWrites: thenWrites)
        // A read that finds a register needs a majority of all owners.
        let mayBeAtomic: Bool = get.followsRegisters && shared.prefix(2).contains { $0 === key }
        calls[client] = Call(
            number: sites.cluster.submit(.get(get), to: host.index), host: host, origin: origin, task: task,
            demand: mayBeAtomic ? .nothing : demand)
    }

    private func write(
        _ key: SiteHistory, context: CausalContext?, of client: Int, at host: SimulatedHost,
        _ origin: SiteHistory.Origin
    ) {
        let isDelete: Bool = origin.scope != .atomic && key !== fresh.last && generator.chance(1, in: 5)
        let hasSites: Bool = Set(host.node?.view.ring.members.map(\.effectiveZone) ?? []).count > 1
        let write: SiteHistory.Write = key.begin(origin, isDelete: isDelete, context: context, hasSites: hasSites)
        var request: KeyRequest = .put(
            PutRequest(
                key: key.key, content: write.value.map { .value($0, contentType: "") } ?? .tombstone,
                seeing: context.map { .seen($0) } ?? .everythingHere, options: options(for: origin)))
        if origin.scope == .atomic, let value = write.value {
            let operation: AtomicOperation = AtomicOperation(.set(value, contentType: "", .never))
            request = .atomic(AtomicCommand(operation, on: key.key, timeout: Self.timeout))
        }
        calls[client] = Call(
            number: sites.cluster.submit(request, to: host.index), host: host, origin: origin, task: .write(key, write),
            demand: demand)
    }

    private func options(for origin: SiteHistory.Origin) -> RequestOptions {
        var options: RequestOptions =
            origin.scope != .local
            ? RequestOptions(read: .quorum, write: .quorum) : world.options.isLocalByDefault ? RequestOptions() : .local
        (options.sloppy, options.timeout) = (origin.isSloppy, Self.timeout)
        return options
    }

    // MARK: - Responses

    private func collect() throws(Violation) {
        noteReaping()
        let (responses, listings): ([Int: KeyResponse], [Int: ListResponse]) = sites.cluster.takeResponses()
        for (client, call) in calls.enumerated() {
            guard let call else { continue }
            if let response = responses[call.number] {
                calls[client] = nil
                try handle(response, to: call, of: client)
            } else if let listing = listings[call.number] {
                calls[client] = nil
                try handle(listing, to: call)
            }
        }
    }

    private func handle(_ response: KeyResponse, to call: Call, of client: Int) throws(Violation) {
        let failure: RequestFailure? = if case .failed(let failure) = response { failure } else { nil }
        try checkDemand(of: call, failure: failure)
        switch (call.task, response) {
        case (.write(let key, let write), .written(let dot, _)):
            try key.acknowledge(write, as: dot)
        case (.write(let key, let write), .failed(let failure)) where failure.outcome == .notApplied:
            try key.refuse(write)
        case (.write(let key, let write), .failed):
            key.end(write)
        case (.read(let key, let wanted, let thenWrites), .found),
            (.read(let key, let wanted, let thenWrites), .absent):
            let object: Object = if case .found(let object) = response { object } else { Object() }
            try key.check(object, knowing: wanted, for: call.origin)
            if object.siblings.count > 1, ofSites.contains(where: { $0 === key }) {
                throw Violation(.healthyKeysAreRegisters, "the writes of one site have left siblings", key: key.name)
            }
            guard thenWrites, call.host.node != nil else { return }
            var origin: SiteHistory.Origin = call.origin
            origin.began = world.now
            write(key, context: object.context, of: client, at: call.host, origin)
        default:
            break
        }
    }

    private func handle(_ listing: ListResponse, to call: Call) throws(Violation) {
        switch listing {
        case .failure(let failure):
            try checkDemand(of: call, failure: failure)
        case .success(let page):
            try checkDemand(of: call, failure: nil)
            guard case .list(let wanted) = call.task else { return }
            let listed: Set<ByteBuffer> = Set(page.keys)
            for key in wanted
            where !listed.contains(key) && world.ring.tokenSpace.token(of: key).value < page.next ?? .max {
                throw Violation(
                    .listingsAreComplete, "a \(call.origin.scope) listing of site \(call.origin.site) lacks a key",
                    key: String(buffer: key))
            }
        }
    }

    private func checkDemand(of call: Call, failure: RequestFailure?) throws(Violation) {
        guard call.demand == .localSpeed, demand == .localSpeed else { return }
        let time: Int64 = world.now - call.origin.began
        let what: String = "a \(call.origin.scope) request at host \(call.host.index)"
        guard call.origin.scope == .local else {
            guard sites.lacksMajority(call.origin.site), time > Self.timeout * 9 / 10 else { return }
            throw Violation(.sitesOutlastCuts, "\(what) waits for its deadline")
        }
        if let failure { throw Violation(.sitesOutlastCuts, "\(what) fails: \(failure)") }
        if time >= 2 * sites.trip {
            throw Violation(.requestsTakeShortestWays, "\(what) takes \(Duration.nanoseconds(time))")
        }
    }
}
