import Causality
import Coordinator
import Hashing
import Histories
import NodeControl
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage
import VirtualDisk

/// Damages the disks of one, several or all members of a cluster at once, and checks what it makes of that.
///
/// ```
///   write, delete, reap ─► one member fails ─► write, delete ─► damage, perhaps lose a disk ─► start all
///     ─► perhaps one leaves ─► read ─► do what the members' states ask for ─► read
/// ```
/// The rules of other runs assume that one disk at most loses data, so a drill has a cluster and rules of its own.
final class DamageDrill {
    /// A key, and its last acknowledged write.
    private struct Key {
        let name: String
        var isDeleted = false
        /// Whether that write has outlived the damage on some disk.
        var isIntact = true

        var bytes: ByteBuffer { ByteBuffer(string: name) }
        var value: Sibling.Content { .value(ByteBuffer(string: "the value of " + name.uppercased()), contentType: "") }
    }

    private var generator: SeededGenerator
    private let cluster: ScriptedCluster
    private var keys: [Key] = []
    private var damages: [RecordDamage] = []
    private var hasLostDisk = false
    /// Whether the damage has hit a store's last records of generations, so that it cannot tell which values are young.
    private var hasLostGeneration = false
    /// Whether the operator gives up what is lost with a command, and not with restarts and new writes.
    private let usesCommand: Bool
    private var leaver: SimulatedHost?
    private var world: World { cluster.world }

    init(seed: UInt64, usesCommand: Bool = false, tracer: ((String) -> Void)? = nil) {
        self.usesCommand = usesCommand
        generator = SeededGenerator(seed: seed ^ 0xda_3a6e)
        var options = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        options.isAsynchronous = generator.chance(1, in: 2)
        if generator.chance(1, in: 4) { options.maintenance = (checkpoint: 2 << 10, compaction: 4 << 10) }
        (options.repair.period, options.repair.scrubPeriod) = (.seconds(4), .seconds(10))
        options.reaping.period = .milliseconds(500)
        options.reaping.generationTime = .milliseconds(400)
        cluster = ScriptedCluster(options: options, seed: generator.next())
        cluster.world.trace.printer = tracer
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        do throws(Violation) {
            world.report("a drill with damage at several members begins, in a new cluster")
            try cluster.start(nodes: [3, 3, 4, 5][draw(below: 4)])
            try fill()
            try damage()
            try checkReads(isFinal: false)
            try followAdvice()
            try checkReads(isFinal: true)
            return nil
        } catch {
            var violation = error
            violation.story = cluster.story + Story.states(of: world)
            return violation
        }
    }

    private func draw(below limit: Int) -> Int { Int(generator.below(UInt64(limit))) }

    private var anyHost: Int { world.running[draw(below: world.running.count)] }

    private var damagedHosts: [(host: SimulatedHost, state: DamageState)] {
        world.hosts.compactMap { host in host.node?.damage.map { (host, $0) } }
    }

    // MARK: - Before the damage

    /// Writes old keys, some of which are reaped, and then young ones, which a member may miss.
    private func fill() throws(Violation) {
        try add(12, named: "old")
        if generator.chance(3, in: 4) {
            for index in 0..<4 { try write(index, isDelete: true) }
            cluster.run(for: 20_000) { !cluster.hasTombstones }
            // The failure may fall into the round that this begins.
            try write(4, isDelete: true)
        }
        cluster.run(for: Int64(50 + draw(below: 1500)))
        if generator.chance(3, in: 4) { world.end(world.hosts[anyHost], by: .kill) }
        cluster.run(for: 20)
        try add(16, named: "young")
        for index in [5, 6, 12] { try write(index, isDelete: true) }
        cluster.run(for: Int64(50 + draw(below: 1000)))
        try add(8, named: "last")
        cluster.run(for: 100)
    }

    private func add(_ count: Int, named name: String) throws(Violation) {
        for number in 0..<count {
            keys.append(Key(name: "drill-\(name)-\(number)"))
            try write(keys.count - 1, isDelete: false)
        }
    }

    private func write(_ index: Int, isDelete: Bool) throws(Violation) {
        let put = PutRequest(
            key: keys[index].bytes, content: isDelete ? .tombstone : keys[index].value,
            options: RequestOptions(sloppy: generator.chance(1, in: 2)))
        for _ in 0..<20 {
            if case .written = cluster.ask(.put(put), of: anyHost) {
                (keys[index].isDeleted, keys[index].isIntact) = (isDelete, true)
                return
            }
            cluster.run(for: 200)
        }
        throw Violation(.damageHealsOrIsNamed, "\(keys[index].name) cannot be written")
    }

    // MARK: - The damage

    private func damage() throws(Violation) {
        let generation = cluster.nodes.map(\.reader.generation).max() ?? .first
        let youngBefore = world.hosts.map { $0.node?.reader.firstYoungSequence(under: generation) }
        var victims = world.running.map { world.hosts[$0] }
        for _ in 0..<draw(below: victims.count) { victims.remove(at: draw(below: victims.count)) }
        for host in victims {
            if generator.chance(1, in: 4) { try? host.node?.close() }
            world.end(host, by: .kill)
        }
        let before = world.hosts.map(reader)
        let lost = victims.count > 1 && generator.chance(1, in: 3) ? victims.removeLast() : nil
        hasLostDisk = lost != nil
        let kinds = RecordDamage.Kind.allCases
        let common = generator.chance(1, in: 2) ? kinds[draw(below: kinds.count)] : nil
        damages = victims.compactMap { host in
            let (kind, prefix) = (common ?? kinds[draw(below: kinds.count)], ["drill-", "drill-last"][draw(below: 2)])
            return RecordDamage(kind, at: host, near: prefix, using: &generator)
        }
        for damage in damages where damage.kind != .unreadSector { damage.apply() }
        let survivors = world.hosts.filter { $0 !== lost }
        let after = survivors.map(reader)
        for damage in damages {
            world.report(damage.description)
            if damage.kind == .unreadSector { damage.apply() }
        }
        // A store waits for a sector that its start needs. Any other is given up when a read fails.
        let readable = zip(after, survivors.map(reader)).map { $1?.mayLackRecords == false ? $1 : $0 }
        noteIntactKeys(before: copies(in: before), after: copies(in: after), readable: copies(in: readable))
        try cluster.starting {
            for host in world.hosts where host !== lost { try world.start(host) }
            hasLostGeneration = zip(world.hosts, youngBefore).contains { host, before in
                guard let reader = host.node?.reader else { return false }
                // The index may still have the number of a record whose value is lost.
                return !reader.generation.overlaps(generation)
                    || reader.firstYoungSequence(under: generation) > before ?? .max
            }
            if let lost { try replaceDisk(of: lost) }
            cluster.run(for: 10_000)
            if generator.chance(1, in: 3) { try beginDeparture(of: victims[0]) }
        }
        settle()
    }

    private func replaceDisk(of host: SimulatedHost) throws(StorageFailure) {
        world.report("the disk of host \(host.index) is replaced")
        let (old, invitation) = (host.id, world.invitation(from: anyHost))
        host.replaceDisk(id: NodeID(from: &generator))
        world.connections.replaceIdentity(old, at: host)
        try world.createNode(on: host, joining: invitation, replacing: (id: old, isAlive: false))
    }

    private func beginDeparture(of host: SimulatedHost) throws(StorageFailure) {
        leaver = host
        guard world.hosts.count > 3 else {
            return try world.add(joining: world.invitation(from: host.index), replacing: host.id)
        }
        world.report("an operator tells host \(host.index) to leave")
        world.apply(.leave(host.id))
    }

    /// Opens an image of a host's disk.
    private func reader(of host: SimulatedHost) -> ObjectReader? {
        (try? LogEngine(host.fileSystem.image(), directory: SimulatedHost.directory + "/store"))
            .map { ObjectReader(engine: $0) }
    }

    /// Returns the intact copies of each key.
    private func copies(in readers: [ObjectReader?]) -> [[Object]] {
        keys.map { key in
            readers.compactMap {
                try? $0?.intact(token: world.ring.tokenSpace.token(of: key.bytes).value, key: key.bytes)
            }
        }
    }

    private func noteIntactKeys(before: [[Object]], after: [[Object]], readable: [[Object]]) {
        // A delete that was reaped is only known to stores that have lost nothing.
        let hasWitness = damages.count + (hasLostDisk ? 1 : 0) < world.ring.replicas
        for index in keys.indices {
            // A record that was given up is replaced by another member's copy, even by an older one.
            let left = readable[index].isEmpty ? after[index] : readable[index]
            let showsLastWrite = left.contains { $0.isDeleted(at: 0) == keys[index].isDeleted }
            let wasReaped = before[index].isEmpty
            keys[index].isIntact = wasReaped ? hasWitness : showsLastWrite
        }
    }

    // MARK: - After the damage

    /// Runs for longer than a scrub and the repairs after it take, and switches off a member that has left.
    private func settle() {
        cluster.run(for: 15_000)
        cluster.run(for: 120_000, step: 1000) { damagedHosts.allSatisfy { $0.state != .restoring } }
        cluster.run(for: 15_000)
        // A member refuses `leave --stop` while it has quarantined keys.
        guard let host = leaver, let node = host.node, node.hasLeft, node.reader.quarantinedCount == 0 else { return }
        world.end(host, by: .kill)
        (host.isGone, leaver) = (true, nil)
    }

    /// Does what the states of the members ask for, until there are none, and checks that all work is done then.
    private func followAdvice() throws(Violation) {
        for _ in 0..<2 * world.hosts.count {
            let states = damagedHosts
            guard
                let first = [DamageState.unread, .stranded, .lost, .damaged].first(where: states.map(\.state).contains)
            else { break }
            world.report("an operator follows the advice for the state \(first)")
            for damage in damages { damage.pass() }
            switch first {
            case .damaged where usesCommand, .lost where usesCommand && !damages.allSatisfy(\.isFlip):
                for (host, _) in states { world.operate(.acceptRecords, at: host) }
            case .damaged:
                // Nothing restores a record from a quarantine.
                for (index, key) in keys.enumerated() where !key.isIntact || hasLostGeneration && isQuarantined(key) {
                    try write(index, isDelete: key.isDeleted)
                }
            case .lost where damages.allSatisfy(\.isFlip):
                throw Violation(.damageHealsOrIsNamed, "one wrong byte at each member puts other keys in doubt")
            case .unread, .stranded, .lost:
                for (host, _) in states.filter({ $0.state == first }).prefix(first == .lost ? 1 : .max) {
                    world.end(host, by: .kill)
                    host.acceptsLoss = first == .lost
                    try cluster.starting { try world.start(host) }
                }
            case .restoring:
                break
            }
            settle()
        }
        cluster.run(for: 60_000, step: 1000) { !cluster.hasTombstones && leaver?.node?.hasLeft != false }
        let obstacle =
            !damagedHosts.isEmpty
            ? "the damage does not end"
            : cluster.hasTombstones
                ? "tombstones stay" : leaver?.node?.hasLeft == false ? "a member does not leave" : nil
        if let obstacle { throw Violation(.damageHealsOrIsNamed, "\(obstacle), and no advice is left to follow") }
    }

    private func isQuarantined(_ key: Key) -> Bool {
        let token = world.ring.tokenSpace.token(of: key.bytes).value
        return cluster.nodes.contains {
            !$0.reader.page(of: .quarantine, tokens: token...token, limit: 1).entries.isEmpty
        }
    }

    private func checkReads(isFinal: Bool) throws(Violation) {
        let mayFail = !damagedHosts.isEmpty
        let unwritten = (0..<8).map { Key(name: "unwritten-\($0)", isDeleted: true) }
        for key in keys + unwritten {
            let host = world.running.filter { world.hosts[$0] !== leaver }[draw(below: 2)]
            let response = cluster.ask(
                .get(GetRequest(key: key.bytes, options: RequestOptions(sloppy: false))), of: host)
            let hasValue: Bool
            switch response {
            case .found(let object): hasValue = object.siblings.contains { $0.content == key.value }
            case .absent: hasValue = false
            default:
                guard mayFail else {
                    throw Violation(.damageHealsOrIsNamed, "\(key.name) cannot be read, and no member says why")
                }
                continue
            }
            if hasLostGeneration, !hasValue, isQuarantined(key) { continue }
            if !isFinal, !key.isDeleted, !hasValue {
                throw Violation(.damageIsNotAbsence, "\(key.name) is absent at host \(host)")
            }
            if isFinal, key.isIntact, hasValue == key.isDeleted {
                throw Violation(.intactIsServed, "\(key.name) is \(hasValue ? "back" : "absent") at host \(host)")
            }
        }
    }
}
