import Causality
import Coordinator
import Histories
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage

/// What happens to one key at two sites, in the orders of events that ``SiteDrill`` rarely meets.
struct SiteScript {
    enum Way: CaseIterable {
        /// Writes overlap at all nodes of a site, and leave no sibling.
        case overlap
        /// The site's first owner has missed a write, and then coordinates a delete.
        case staleCoordinator
        /// Two owners of a site are down.
        case siteLacksQuorum
        /// One of the two owners with a local write is replaced while the other is down.
        case replacement
        /// Both are down for longer than `--evict-after`.
        case eviction
        /// A key with a register has a local write that its proposer's majority lacks.
        case register
        /// A write of the other site has reached only an owner that the coordinator does not read.
        case crossingWrites
        /// After a cut that is longer than `--evict-after`, one member returns a little later than the others.
        case slowReturn
        /// The link is cut for an hour.
        case longCut
    }

    private static let key: ByteBuffer = ByteBuffer(string: "scripted")
    private static let hintLimit: Int = 20

    private let sites: SiteCluster
    private var cluster: ScriptedCluster { sites.cluster }
    private var world: World { sites.world }
    /// The key's owners at the first site.
    private let owners: [SimulatedHost]

    static func run(_ way: Way, seed: UInt64) -> Violation? {
        let evicts: Bool = [.eviction, .slowReturn, .longCut].contains(way)
        // A site of three would be spared in any case, because an eviction would shrink it.
        let sizes: [Int] = way == .slowReturn ? [5, 4] : evicts ? [5, 3] : [3, 3]
        let sites = SiteCluster(sizes: sizes, seed: seed) {
            ($0.repair.period, $0.reaping.period) = (nil, way == .longCut ? .seconds(60) : nil)
            if evicts { ($0.evictAfter, $0.hintLimit) = (.seconds(30), hintLimit) }
        }
        return sites.play { () throws(Violation) in
            let script = SiteScript(sites: sites, owners: sites.owners(of: key, at: 0))
            switch way {
            case .overlap: try script.overlapWrites()
            case .staleCoordinator: try script.deleteAtStaleCoordinator()
            case .siteLacksQuorum: try script.loseQuorum()
            case .replacement: try script.replaceOwner()
            case .eviction: try script.outlastEviction()
            case .register: try script.readBesideRegister()
            case .crossingWrites: try script.crossWrites()
            case .slowReturn: try script.returnSlowly()
            case .longCut: try script.cutForAnHour()
            }
        }
    }

    private func overlapWrites() throws(Violation) {
        for site in 0..<sites.siteCount {
            let hosts: [SimulatedHost] = sites.hosts(at: site)
            let numbers: [Int] = hosts.map { cluster.submit(Self.put("of \($0.index)"), to: $0.index) }
            for number in numbers { try expectSuccess(cluster.response(to: number), of: "a write") }
            cluster.run(for: sites.trip / FaultInjector.millisecond + 10, step: 1)
            let copies: [Object?] = world.hosts.map { sites.copy(of: Self.key, at: $0) }
            guard copies[0]?.siblings.count == 1 else {
                throw Violation(.localWritesReplace, "the writes of a healthy site have left siblings")
            }
            guard copies.allSatisfy({ $0 == copies[0] }) else {
                throw Violation(.ownersAreTold, "a write has not reached all sites after one trip")
            }
        }
    }

    private func deleteAtStaleCoordinator() throws(Violation) {
        try writeWithout(owners[0])
        // No hint can arrive, because the coordinator that has it is down.
        try cluster.restart(owners[2])
        try expectSuccess(cluster.ask(Self.put(nil), of: owners[0].index), of: "a delete")
        guard case .found(let object) = cluster.ask(Self.get(), of: owners[2].index), object.isDeleted(at: 0) else {
            throw Violation(.localWritesReplace, "a delete has left a value of its site")
        }
    }

    private func loseQuorum() throws(Violation) {
        for host in owners.prefix(2) { world.end(host, by: .kill) }
        for wait in [0, 15_000] as [Int64] {
            cluster.run(for: wait)
            let seeing: WriteContext = .seen(CausalContext())
            for request in [Self.put("strict"), Self.put("strict", seeing: seeing), Self.get()] {
                if case .failed = cluster.ask(request, of: owners[2].index) { continue }
                throw Violation(.sitesReadTheirWrites, "a strict request succeeds with one owner of its site")
            }
            // The two owners could have acknowledged a write of this key in their last moment.
            let unknown: KeyRequest = Self.get(ByteBuffer(string: "unknown"), isSloppy: true)
            guard case .failed = cluster.ask(unknown, of: owners[2].index) else {
                throw Violation(.readsRegular, "a read calls a key absent with one owner of its site")
            }
            for request in [Self.put("sloppy", isSloppy: true), Self.get(isSloppy: true)] {
                try expectSuccess(cluster.ask(request, of: owners[2].index), of: "a sloppy request")
            }
            let number: Int = cluster.submit(ListRequest(options: .local), to: owners[2].index)
            cluster.run(for: 5000) { cluster.listings[number] != nil }
            guard case .success(let page) = cluster.listings[number], page.keys == [Self.key] else {
                throw Violation(.sitesOutlastCuts, "a sloppy listing does not turn to the other site")
            }
        }
    }

    private func replaceOwner() throws(Violation) {
        try writeWithout(owners[2])
        sites.heal()
        sites.destroy(owners[0])
        try sites.add(to: 0, replacing: owners[0])
        cluster.run(for: 60_000)
        if case .absent = cluster.ask(Self.get(), of: owners[2].index) {
            throw Violation(.sitesReadTheirWrites, "a new owner has claimed its partition without a write of its site")
        }
        try cluster.restart(owners[1])
        try expectValue(at: owners[2])
    }

    private func outlastEviction() throws(Violation) {
        try writeWithout(owners[2])
        sites.heal()
        cluster.run(for: 180_000)
        try sites.checkMembers()
        try sites.startAll()
        cluster.run(for: 10_000)
        try expectValue(at: owners[2])
    }

    private func readBesideRegister() throws(Violation) {
        let set: AtomicOperation = AtomicOperation(.set(ByteBuffer(string: "atomic"), contentType: "", .never))
        try expectSuccess(cluster.ask(.atomic(AtomicCommand(set, on: Self.key)), of: owners[0].index), of: "a set")
        cluster.run(for: 1000)
        let proposer: SimulatedHost = ScriptedKey("scripted", in: cluster).owners[0]
        let others: [SimulatedHost] = sites.owners(of: Self.key, at: 1 - sites.site(of: proposer))
        let (writer, reader): (SimulatedHost, SimulatedHost) = (others[0], others[1])
        // Only the reader gets the write in time, and the proposer hears from it last.
        for host in world.hosts where host !== reader {
            world.network.cloggedUntil[World.pair(writer.index, host.index)] = world.now + FaultInjector.second
        }
        world.network.delays[World.pair(proposer.index, reader.index)] += sites.trip
        try expectSuccess(cluster.ask(Self.put("local"), of: writer.index), of: "a write")
        try expectValue(at: reader)
    }

    private func crossWrites() throws(Violation) {
        let other: SimulatedHost = sites.owners(of: Self.key, at: 1)[0]
        for host in owners.prefix(2) {
            world.network.cloggedUntil[World.pair(other.index, host.index)] = world.now + FaultInjector.second
        }
        try expectSuccess(cluster.ask(Self.put("other"), of: other.index), of: "a write")
        cluster.run(for: 100)
        // So the second owner answers the first read, and only the third, which has the other write, stores in time.
        owners[1].commitFactor = 100_000
        guard case .written(let dot, _) = cluster.ask(Self.put("local"), of: owners[0].index), dot.counter == 1 else {
            throw Violation(
                .localWritesIgnoreOtherSites, "a write of another site has kept a local one from succeeding")
        }
    }

    private func returnSlowly() throws(Violation) {
        sites.cut(1)
        cluster.run(for: 90_000)
        let late: SimulatedHost = sites.hosts(at: 1)[0]
        world.end(late, by: .kill)
        sites.heal()
        cluster.run(for: 15_000)
        try cluster.restart(late)
        try sites.checkMembers()
    }

    private func cutForAnHour() throws(Violation) {
        let clients: SiteClients = SiteClients(in: sites, seed: world.generator.next())
        try clients.run(for: 3000)
        sites.cut(1)
        for minute in 0..<60 {
            try clients.finish()
            cluster.run(for: 58_000, step: 1000)
            clients.demand = .localSpeed
            try clients.run(for: 2000)
            try sites.checkMembers()
            if let node = cluster.nodes.first(where: { $0.reader.hintCount > Self.hintLimit || $0.workCount > 100 }) {
                throw Violation(.bounded, "a node has \(node.reader.hintCount) hints after \(minute) minutes")
            }
        }
        try clients.finish()
        sites.heal()
        let end: Int64 = world.now + 60 * FaultInjector.second
        try sites.comeToRest(within: 60_000)
        guard world.now <= end else { throw Violation(.sitesOutlastCuts, "the sites need over a minute to agree") }
        clients.noteReaping()
        for history in clients.histories {
            try history.checkFinal(sites.copy(of: history.key, at: sites.owners(of: history.key, at: 0)[0]) ?? Object())
        }
    }

    // MARK: - Steps

    /// Cuts the link, and makes a write that one owner of the site misses. The two others then end, before they have
    /// told anybody, and that owner starts again.
    private func writeWithout(_ absent: SimulatedHost) throws(Violation) {
        let writers: [SimulatedHost] = owners.filter { $0 !== absent }
        world.end(absent, by: .kill)
        cluster.run(for: 3000)
        sites.cut(1)
        try expectSuccess(cluster.ask(Self.put("local"), of: writers[0].index), of: "a write")
        for host in writers { world.end(host, by: .kill) }
        // The connections break, so that the write does not arrive late.
        cluster.run(for: 15_000)
        try cluster.restart(absent)
    }

    private func expectValue(at host: SimulatedHost) throws(Violation) {
        let response: KeyResponse? = cluster.ask(Self.get(), of: host.index)
        guard case .found(let object) = response,
            object.siblings.contains(where: { $0.content == .value(ByteBuffer(string: "local"), contentType: "") })
        else { throw Violation(.sitesReadTheirWrites, "a read of the site's write gets \(response as Any)") }
    }

    private func expectSuccess(_ response: KeyResponse?, of what: String) throws(Violation) {
        switch response {
        case .failed, nil: throw Violation(.sitesOutlastCuts, "\(what) of the script gets \(response as Any)")
        default: break
        }
    }

    private static func put(_ value: String?, seeing: WriteContext = .everythingHere, isSloppy: Bool = false)
        -> KeyRequest
    {
        var put = PutRequest(
            key: key, content: value.map { .value(ByteBuffer(string: $0), contentType: "") } ?? .tombstone,
            seeing: seeing, options: .local)
        put.options.sloppy = isSloppy
        return .put(put)
    }

    private static func get(_ key: ByteBuffer = key, isSloppy: Bool = false) -> KeyRequest {
        var get: GetRequest = GetRequest(key: key, options: .local)
        get.options.sloppy = isSloppy
        return .get(get)
    }
}
