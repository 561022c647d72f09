import Causality
import Coordinator
import Gossip
import GroupKinds
import Histories
import NodeControl
import NodeRequests
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage
import VirtualDisk

extension World {
    /// How a process ends.
    enum End {
        /// All files are closed. What was written stays, whether it was synced or not.
        case kill
        /// What was not synced is lost, in whole or in part.
        case powerCut
    }

    /// Adds a host with a new identity and starts its node: one that joins, or the first of the cluster. It can take
    /// the place of another member, or wait for an operator.
    func add(
        joining invitation: Invitation?, replacing other: NodeID? = nil, waits: Bool = false,
        weight: UInt32 = Member.standardWeight
    ) throws(StorageFailure) {
        guard let host = addHost() else { return }
        host.weight = weight
        place(host, like: other)
        host.isWaiting = waits
        try createNode(on: host, joining: invitation, replacing: other.map { (id: $0, isAlive: true) })
    }

    /// Adds a host with a new identity and without a node, unless there are too many.
    func addHost() -> SimulatedHost? {
        let index = hosts.count
        guard index < options.hostLimit, let address = GossipAddress(host: "sim", port: UInt16(index + 1)) else {
            return nil
        }
        let host = SimulatedHost(
            index: index, id: NodeID(from: &generator), address: address, seed: generator.next())
        if index == 0 { host.evictionFactor = options.firstEvictionFactor }
        hosts.append(host)
        directory.hostOfPort[address.port] = index
        return host
    }

    /// What a joining node gets from a member: the member's address as a seed, and the membership.
    typealias Invitation = (seed: GossipAddress, membership: Membership)

    /// Returns what a joining node gets from a host, or `nil` if no node is running there.
    func invitation(from index: Int) -> Invitation? {
        hosts[index].node.map { (hosts[index].address, $0.exchange.membership) }
    }

    /// Adds a host with a copy of another host's disk: its durable data and its identity.
    func addClone(of host: SimulatedHost, seed: UInt64) {
        let index = hosts.count
        guard index < options.hostLimit, let address = GossipAddress(host: "sim", port: UInt16(index + 1)) else {
            return
        }
        let clone = SimulatedHost(index: index, id: host.id, address: address, seed: seed)
        clone.replaceDisk(with: host.fileSystem.image())
        clone.isClone = true
        clone.evictionFactor = host.evictionFactor
        directory.hasClones = true
        clone.isDamaged = host.isDamaged
        hosts.append(clone)
        place(clone, like: host.id)
        directory.hostOfPort[address.port] = index
    }

    /// Creates a node on an empty disk and starts it: the first member, or one that joins. It can take the place of
    /// another member.
    func createNode(
        on host: SimulatedHost, joining invitation: Invitation?, replacing other: (id: NodeID, isAlive: Bool)? = nil
    ) throws(StorageFailure) {
        var membership: Membership = enroll(host, joining: invitation)
        if let other {
            // Both records reach the others together. Otherwise the member would briefly own other partitions.
            let change = MembershipChange.replace(other.id, with: host.id, isAlive: other.isAlive)
            if let plan = try? MembershipPlan([change], to: membership, configuration: ring) {
                membership = plan.result
                evidence.changes.note(plan, in: ring)
                report("host \(host.index) takes the place of \(other.id.description.prefix(8))")
                marks.count(.replacement)
            }
        }
        try found(host, with: membership, seeds: invitation.map { [$0.seed] } ?? [])
    }

    /// Returns the membership with the first record of a host's node.
    func enroll(_ host: SimulatedHost, joining invitation: Invitation?) -> Membership {
        directory.hostOfNode[host.id] = host.index
        let zone: Int? = host.zone ?? (options.zones > 0 ? host.index % options.zones : nil)
        var record = Member(
            id: host.id, name: "host-\(host.index)", host: host.address.host, port: host.address.port,
            zone: zone.map { "zone-\($0)" } ?? "", weight: host.weight,
            state: invitation == nil ? .up : host.isWaiting ? .waiting : .joining,
            holdings: invitation == nil ? .all(of: ring.partitions) : .none(of: ring.partitions))
        if invitation == nil, options.balancesTables {
            record.softwareVersion = Member.ownSoftwareVersion
            record.chooseBalancedTables()
        }
        var membership = invitation?.membership ?? Membership()
        membership.enroll(record)
        directory.enrolled[host.id] = membership[host.id]
        return membership
    }

    /// Writes the identity and the first membership to a host's empty disk, and starts its node.
    func found(_ host: SimulatedHost, with membership: Membership, seeds: [GossipAddress]) throws(StorageFailure) {
        guard let record = membership[host.id] else { throw .notFound("a record of host \(host.index)") }
        _ = try NodeHome.create(
            record, joining: membership, cluster: Self.cluster, ring: ring, in: SimulatedHost.directory,
            on: host.fileSystem)
        try start(host, seeds: seeds)
    }

    /// Starts the node whose identity is on a host's disk.
    func start(_ host: SimulatedHost, seeds: [GossipAddress] = []) throws(StorageFailure) {
        guard host.node == nil else { return }
        let home = try NodeHome.open(in: SimulatedHost.directory, on: host.fileSystem, bootID: generator.next()) {
            record in
            record.host = host.address.host
            record.port = host.address.port
            record.softwareVersion = host.softwareVersion ?? Member.ownSoftwareVersion
        }
        guard let home else {
            throw .notFound("an identity on host \(host.index)")
        }
        var log = LogEngine.Configuration()
        log.segmentByteCount = 1 << 16
        log.preallocationByteCount = 4 << 10
        log.largeBatchByteCount = 1 << 10
        log.indexedDropCount = host.indexedDropCount ?? options.indexedDropCount
        log.reservedByteCount = options.diskReserve
        log.shrink = { ObjectStore.shrunk($1, in: $0, endedBy: $2) }
        let engine = try LogEngine(
            host.fileSystem, directory: SimulatedHost.directory + "/store", configuration: log)
        var configuration = NodeConfiguration(control: ControlConfiguration(cluster: Self.cluster, ring: ring))
        configuration.control.evictAfter =
            host.evictionFactor > 0 ? options.evictAfter.map { $0 * host.evictionFactor } : nil
        configuration.control.repair = options.repair
        configuration.control.reaping = options.reaping
        if let time = host.generationTime { configuration.control.reaping.generationTime = time }
        configuration.control.feeds = options.feeds
        (configuration.control.whenFull, configuration.indexByteLimit) = (options.whenFull, options.indexByteLimit)
        if !options.trustsDisks { configuration.control.trustDiskAfter = nil }
        configuration.control.inbound.batchBytes = options.transfer.batchBytes
        configuration.control.inbound.bulkBatches = options.bulkBatches
        configuration.control.hints.batchBytes = options.transfer.batchBytes
        configuration.control.hints.scanLimit = options.transfer.listing
        configuration.control.outbound.batchBytes = options.transfer.batchBytes
        configuration.control.outbound.scanLimit = options.transfer.listing
        host.seeds = directory.hasMoved ? currentSeeds : seeds
        configuration.hasSeeds = !host.seeds.isEmpty
        (configuration.acceptsLoss, host.acceptsLoss) = (host.acceptsLoss, false)
        configuration.durability = options.durability
        configuration.shard.isDurable = options.durability == .sync
        configuration.maintenance.syncInterval = options.durability == .sync ? nil : .seconds(1)
        if let (checkpoint, compaction) = options.maintenance {
            configuration.maintenance.checkpointByteCount = checkpoint
            configuration.maintenance.idleByteCount = checkpoint / 8
            configuration.maintenance.checkpointStep = checkpoint / 256
            configuration.maintenance.idleInterval = .seconds(10)
            configuration.maintenance.compactionStep = compaction
        }
        configuration.bundlesReads = true
        configuration.shards = options.shards
        configuration.isAsynchronous = options.isAsynchronous
        configuration.slowReadRarity = options.slowReadRarity
        // Such a store leaves the writes of existing keys to its write thread.
        host.fileSystem.setCached(options.slowReadRarity == 0 || host.index.isMultiple(of: 2))
        if let limits = options.storeLimits {
            (configuration.admission.operationLimit, configuration.admission.hintReserve) = (
                limits.waiting, limits.waiting
            )
            configuration.commitLimits.operations = limits.commit
        }
        configuration.hintLimit = options.hintLimit
        configuration.limits.siblings = options.siblingLimit
        configuration.shard.isHedging = options.isHedging
        if options.isLocalByDefault {
            (configuration.shard.read, configuration.shard.write) = (.local, .local)
            configuration.control.listing.read = .local
        }
        host.node = try SingleThreadedNode(
            home: home, engine: engine, configuration: configuration, seed: generator.next(), at: instant)
        host.node?.interpreter = SimulatedProgram.interpreter
        if let groups, let node = host.node {
            node.groups = HostedGroups(in: node, groups, seed: generator.next())
        }
        host.node?.store.noteHeads(GroupKind.headKeys)
        host.node?.store.willRemove = { [unowned self, unowned host] in evidence.removals.append((host, $0, $1, $2)) }
        host.hasLackedRecords = host.hasLackedRecords || host.node?.reader.mayLackRecords == true
        host.failure = engine.statistics.isReadOnly ? .readOnly : nil
        host.started = now
        evidence.handoverEvents.append(.ring(host))
        let isDamaged = host.node?.reader.mayLackRecords ?? false
        report(
            "host \(host.index) starts as \(host.id.description.prefix(8))"
                + (isDamaged ? ", and its store may lack records" : ""))
        connections.begin(at: host)
        deliver(.node(.start(seeds: host.seeds)), to: host, life: host.life)
    }

    /// The seeds with which an operator starts every node after hosts have moved: the current addresses of three hosts.
    var currentSeeds: [GossipAddress] {
        hosts.lazy.filter { !$0.isGone && !$0.isClone }.prefix(3).map(\.address)
    }

    /// Moves stopped hosts to other ports. Their previous addresses lead nowhere, or to the hosts that have them now.
    func move(_ moves: [(host: SimulatedHost, port: UInt16)]) {
        directory.hasMoved = true
        for (host, _) in moves where directory.hostOfPort[host.address.port] == host.index {
            directory.hostOfPort[host.address.port] = nil
        }
        for (host, port) in moves {
            guard let address = GossipAddress(host: host.address.host, port: port) else { continue }
            report("host \(host.index) moves from \(host.address) to \(address)")
            host.address = address
            directory.hostOfPort[port] = host.index
        }
    }

    /// Ends a host's process and its connections. The event loop then schedules its restart, because of ``ended``.
    func end(_ host: SimulatedHost, by cause: End) {
        guard host.node != nil else { return }
        let end = options.durability == .sync ? cause : .kill
        report("host \(host.index) ends: \(end == .kill ? "its process is killed" : "it loses power")")
        marks.count(end == .kill ? .kill : .powerCut)
        ended.append((host.index, host.life))
        host.ended = now
        host.endLife()
        trace.note(12, at: host, now)
        switch end {
        case .kill:
            host.fileSystem.endProcess()
        case .powerCut:
            host.fileSystem.crash(using: &generator)
        }
        // The power returns at once.
        host.diskFaults.change { $0.callsUntilPowerCut = nil }
        connections.end(at: host, by: end)
    }

    /// The space that new values leave free on each disk: four segments.
    static let diskReserve = 1 << 18

    /// Compacts a part of every node's log, as the production driver does between commits. Returns a violation if a
    /// disk is nearly full and compaction does not free space.
    func compactAll() -> Violation? {
        var violation: Violation?
        for host in hosts where host.busyUntil <= now {
            guard let node = host.node else { continue }
            // For a while, compaction leaves alone what a disk has failed to read.
            let isNearlyFull =
                host.diskFaults.isOnlyNearlyFull && !host.diskFaults.hasRefusedReads && !host.isDamaged
                && host.failure == nil
            do throws(StorageFailure) {
                let shrunken = node.storageStatistics.shrunkenValues
                let progress = try node.compact(budget: 1 << 16, at: instant)
                let statistics = node.storageStatistics
                if statistics.shrunkenValues > shrunken { marks.count(.shrunkenValue) }
                let garbage = statistics.logBytes - statistics.liveBytes
                // Segments that are less than 1/30 garbage are not compacted, and neither is the last one.
                let free = try host.fileSystem.space(SimulatedHost.directory).free
                if isNearlyFull, free < 2 * options.diskReserve, !progress.hasMore,
                    garbage > statistics.logBytes / 16 + 1 << 17
                {
                    violation = Violation(
                        .roomIsReclaimed,
                        "host \(host.index) has little space left, and \(garbage) of \(statistics.logBytes) bytes of "
                            + "its log are garbage, but compaction has nothing to do")
                }
                if progress.bytesCopied > 0 || progress.bytesFreed > 0 {
                    marks.count(.compacted)
                    trace.note(13, at: host, now)
                }
            } catch {
                host.failure = error
                if isNearlyFull, error == .full {
                    violation = Violation(.roomIsReclaimed, "host \(host.index) has no space to compact its log")
                }
            }
            if host.diskFaults.hasLostPower {
                end(host, by: .powerCut)
            }
        }
        return violation
    }
}
