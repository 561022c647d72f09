import Causality
import Hashing
import Histories
import NodeControl
import RPCFraming
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage

/// The phases of a run that test anti-entropy.
extension Simulation {
    private var isRepairing: Bool { world.options.repair.period != nil }

    /// Waits until the owners agree, without a request or a command. A key that one comparison changes is left out of
    /// those that run at the same time, so this may take several rounds.
    func awaitRepair() throws(Violation) {
        let checker = RepairChecker(world: world)
        try endRun(if: checker.checkDigests())
        guard isRepairing else { return }
        var difference: Violation?
        for _ in 0..<3 {
            let began = world.now
            // A node reads its clock at least once a second, so the age that it reports may be short by that much.
            try awaitStatus("have not all compared their copies") {
                $0.asOfSeconds ?? .infinity < Double(world.now - began) / 1e9 - 1
            }
            difference = ClusterChecker(world: world).checkCopies()
            guard difference?.invariant == .ownersAlike else { return try endRun(if: difference) }
            // The checker may be the first to read a damaged record, which is restored after its segment is compacted.
            try run(for: 60 * FaultInjector.second) {
                $0.world.hosts.allSatisfy { $0.node?.reader.damagedRecords ?? 0 == 0 }
            }
        }
        throw Violation(.repairConverges, "the owners differ after three rounds of comparisons", key: difference?.key)
    }

    /// Makes copies differ while repairs are paused, checks that they are counted, and then that they are repaired.
    /// Faults leave only a few keys different, because hints and reads repair most of them.
    func divergeAndRepair() throws(Violation) {
        guard isRepairing, let ring = world.mergedRing else { return }
        furtherChecks.append("anti-entropy")
        try direct(.pause)
        let merged = diverge(ring)
        // Comparisons go on, and with slow disks they may never leave all stores idle at once.
        var busy: [SimulatedHost] = world.hosts
        let haveCommitted: Bool = try run(for: Self.restLimit) { _ in
            busy.removeAll { $0.node?.hasUncommitted != true }
            return busy.isEmpty
        }
        guard haveCommitted else {
            throw Violation(.comesToRest, "a store does not commit the copies that were made to differ")
        }
        try direct(.compare)
        try endRun(if: RepairChecker(world: world).checkGauge(ring))
        try checkGaugeUnderLoad()
        try direct(.resume)
        if ClusterChecker(world: world).checkCopies() != nil { try awaitRepair() }
        // Not earlier: while repair is paused, comparisons of the divergent keys can follow each other without a gap.
        guard try run(for: Self.restLimit, until: isAtRest) else {
            throw Violation(.comesToRest, "the cluster does not come to rest after the count of divergent keys")
        }
        for entry in merged {
            let token = ring.tokenSpace.token(of: entry.key)
            for host in owners(of: token, ring)
            where (try? host.node?.reader.intact(token: token.value, key: entry.key)) != entry.object {
                throw Violation(.repairConverges, "host \(host.index) lacks a version of \(String(buffer: entry.key))")
            }
        }
    }

    /// Counts the divergent keys again while clients write others. The count must leave out the writes in flight, so
    /// this needs a run in which they arrive before a comparison looks a second time.
    private func checkGaugeUnderLoad() throws(Violation) {
        guard world.options.repair.settlingTime >= .milliseconds(100), world.options.storeLimits == nil,
            rules.allCopiesCount, workload.slowdown == 1
        else { return }
        let actual = RepairChecker(world: world).status.divergentKeys
        // The clients' last timers must be over before they begin again.
        try run(for: workload.options.pause)
        workload.isStopped = false
        workload.start(in: clientSide)
        try run(for: FaultInjector.second)
        try direct(.compare)
        let reported = RepairChecker(world: world).status.divergentKeys
        workload.isStopped = true
        try run(for: workload.options.timeout + FaultInjector.second)
        world.marks.count(.gaugedUnderLoad)
        guard abs(reported - actual) * 100 <= actual else {
            throw Violation(
                .gaugeIsExact, "under load, the cluster reports \(reported) divergent keys, but has \(actual)")
        }
    }

    /// Gives a command at one node, and waits for the comparisons that it starts.
    private func direct(_ command: RepairCommand) throws(Violation) {
        let host = world.hosts[world.running[0]]
        world.deliver(.node(.repair(command)), to: host, life: host.life)
        try awaitStatus("have not all carried out the command to \(command)") {
            $0.members.allSatisfy { $0.pendingComparisons == 0 && $0.paused == (command != .resume) }
        }
    }

    private func awaitStatus(_ failure: String, until isReached: (RepairStatus) -> Bool) throws(Violation) {
        for _ in 0..<(Self.restLimit / FaultInjector.second) {
            try run(for: FaultInjector.second)
            if isReached(RepairChecker(world: world).status) { return }
        }
        throw Violation(.repairConverges, "the nodes \(failure)")
    }

    /// Gives each owner of some new keys nothing, a value, its delete, or a concurrent value. Returns the merge of each
    /// key's copies.
    private func diverge(_ ring: HashRing) -> [TransferEntry] {
        var versions = [Object(), Object(), Object()]
        let value = Sibling.Content.value(ByteBuffer(string: "value"), contentType: "")
        for (version, content, epoch) in [(0, value, 1), (1, value, 1), (1, .tombstone, 1), (2, value, 2)] {
            _ = versions[version].write(
                content, timestamp: HybridTimestamp(milliseconds: 1), seeing: .everythingHere,
                as: ActorID(node: NodeID(high: 1, low: 1), epoch: UInt64(epoch)))
        }
        var batches = world.hosts.map { _ in [TransferEntry]() }
        var merged: [TransferEntry] = []
        for number in 0..<sampler.logUniform(1...128) {
            var entry = TransferEntry(key: ByteBuffer(string: "divergent-\(number)"), object: Object())
            for host in owners(of: ring.tokenSpace.token(of: entry.key), ring) where sampler.chance(3, in: 4) {
                let version = versions[Int(sampler.below(3))]
                let generation = host.node?.reader.generation ?? .first
                batches[host.index].append(TransferEntry(key: entry.key, object: version, generation: generation))
                entry.object.merge(version)
            }
            if entry.object != Object() { merged.append(entry) }
        }
        for (host, entries) in zip(world.hosts, batches) where !entries.isEmpty {
            var payload = ByteBuffer()
            HandoffRequest.deliver(entries: entries, epoch: ring.epoch).encode(into: &payload)
            world.connections.inject(
                Frame(header: FrameHeader(kind: .handoff, requestID: 0), payload: payload), into: host)
        }
        return merged
    }

    private func owners(of token: Token, _ ring: HashRing) -> [SimulatedHost] {
        let ids = ring.ownerIDs(of: ring.partition(of: token))
        return world.hosts.filter { $0.node != nil && ids.contains($0.id) }
    }
}
