import Causality
import Coordinator
import Histories
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import Storage

/// Fills a cluster that has small disks, or little memory for its indexes, several times over.
///
/// ```
///   fill without faults ─► check what is left ─► fill under faults ─► heal ─► fill ─► check what had to stay
/// ```
/// Meanwhile clients take locks, and make lasting the values that are next to go. The rules of other runs allow no
/// delete that a client has not sent, so the drill has a cluster of its own.
final class CacheDrill {
    private static let diskBytes: Int = 1 << 20
    private static let indexKeys: Int = 300
    private static let valueBytes: Int = 4500

    private var generator: SeededGenerator
    private let cache: CacheCluster
    private let isShortOfMemory: Bool
    /// The keys that may go, in the order of their expiry.
    private var cached: [String] = []
    private var kept: [(name: String, value: ByteBuffer)] = []
    private var writeCount: Int = 0

    private var cluster: ScriptedCluster { cache.scripted }
    private var world: World { cache.world }
    private var anyHost: Int { world.running[draw(below: world.running.count)] }
    /// The number of values that one node should keep.
    private var nodeCapacity: Int { isShortOfMemory ? Self.indexKeys / 2 : Self.diskBytes * 3 / 4 / Self.valueBytes }

    init(seed: UInt64, tracer: ((String) -> Void)? = nil) {
        generator = SeededGenerator(seed: seed ^ 0xca_c4e)
        isShortOfMemory = seed.isMultiple(of: 2)
        var options: WorldOptions = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        options.isAsynchronous = generator.chance(1, in: 2)
        options.maintenance = (checkpoint: 1 << 20, compaction: 16 << 10)
        options.repair.period = .seconds(4)
        options.reaping = ReapConfiguration(period: .seconds(1))
        options.indexByteLimit = isShortOfMemory ? Self.indexKeys * 40 : nil
        cache = CacheCluster(options, seed: generator.next())
        world.trace.printer = tracer
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        do throws(Violation) {
            world.report("a drill with a cache begins, in a new cluster")
            try cluster.start(nodes: 3 + draw(below: 2))
            for host in world.hosts where !isShortOfMemory { cache.limitDisk(of: host, to: Self.diskBytes) }
            try fill(3 * nodeCapacity, mayFail: false)
            try checkWhatIsLeft()
            for _ in 0..<4 { try fillUnderFault() }
            cluster.run(for: 60_000)
            try fill(nodeCapacity / 4, mayFail: false)
            for (name, value) in kept { try cache.checkKept(name, value) }
            guard cluster.run(for: 60_000, step: 1000, until: { cached.allSatisfy(isAlike) }) else {
                throw Violation(.cachesMakeRoom, "a value is deleted at only some of its replicas")
            }
            return nil
        } catch {
            var violation: Violation = error
            violation.story = cluster.story + Story.states(of: world)
            return violation
        }
    }

    private func draw(below limit: Int) -> Int { Int(generator.below(UInt64(limit))) }

    private func value(of name: String) -> ByteBuffer { CacheCluster.value(name, size: Self.valueBytes) }

    private func isStored(_ name: String) -> Bool { cache.copies(of: name).contains { !$0.isDeleted(at: 0) } }

    private func isAlike(_ name: String) -> Bool { Set(cache.copies(of: name).map { $0.isDeleted(at: 0) }).count < 2 }

    private func fill(_ count: Int, mayFail: Bool) throws(Violation) {
        for _ in 0..<count {
            writeCount += 1
            let name: String = "page-\(writeCount)"
            let put: KeyRequest = CacheCluster.put(
                name, value(of: name), expiry: .after(milliseconds: CacheCluster.day))
            cached.append(name)
            if mayFail { _ = cluster.submit(put, to: anyHost) } else { try cache.write(put, at: anyHost) }
            if generator.chance(1, in: 16) { keepOne() }
            // Only reaping frees memory, so the writes during two rounds must fit into a quarter of it.
            let waitsForReaping: Bool = isShortOfMemory && writeCount > nodeCapacity
            cluster.run(for: Int64(draw(below: waitsForReaping ? 1000 : 40)))
        }
    }

    /// Tries to save one of the oldest values from early expiry, in one of the ways that a client has.
    private func keepOne() {
        guard let oldest = cached.indices.suffix(nodeCapacity * 2).first(where: { isStored(cached[$0]) }) else {
            return
        }
        let name: String = cached.remove(at: oldest)
        // An earlier write that is still on its way could replace this one.
        guard cache.copies(of: name).count == 3, oldest < cached.count - 32 else { return }
        let new: ByteBuffer = CacheCluster.value("kept")
        let ways: [(KeyRequest, ByteBuffer)] = [
            (CacheCluster.put(name, new), new),
            (CacheCluster.put(name, new, seeing: .seen(CausalContext())), new),
            (CacheCluster.atomic(name, .expire(.never)), value(of: name)),
            (CacheCluster.atomic(name, .set(new, contentType: "", .after(milliseconds: CacheCluster.day / 2))), new),
        ]
        let (request, result): (KeyRequest, ByteBuffer) = ways[draw(below: ways.count)]
        if case .written = cluster.ask(request, of: anyHost) { kept.append((name, result)) }
    }

    private func checkWhatIsLeft() throws(Violation) {
        if let name = cached.suffix(nodeCapacity / 3).first(where: { !isStored($0) }) {
            throw Violation(.cachesKeepWhatFits, "\(name) is deleted, although it is among the last to expire")
        }
        cluster.run(for: 20_000)
        let most: Int = cluster.nodes.map { $0.reader.usage(of: 0...UInt64.max).keys }.max() ?? 0
        guard most >= nodeCapacity * 8 / 10 else {
            throw Violation(.cachesKeepWhatFits, "the fullest node has \(most) keys, and room for \(nodeCapacity)")
        }
    }

    private func fillUnderFault() throws(Violation) {
        let victims: [SimulatedHost] = (0...draw(below: 2)).map { _ in world.hosts[anyHost] }
        let count: Int = 20 + draw(below: 60)
        if generator.chance(1, in: 2) {
            for host in victims { world.end(host, by: generator.chance(1, in: 2) ? .kill : .powerCut) }
            try fill(count, mayFail: true)
            for host in victims { try cluster.restart(host) }
        } else {
            let kinds: [Message.Kind] = [.store, .prepare, .accept, .inspect, .handover].filter { _ in
                generator.chance(1, in: 2)
            }
            world.report("messages of the kinds \(kinds) to the hosts \(victims.map(\.index)) are late or lost")
            let holds: [Holds.Hold] = victims.map { cluster.holds.add(kinds, to: $0) }
            try fill(count, mayFail: true)
            if generator.chance(1, in: 2) { holds.forEach(cluster.holds.release) } else { cluster.holds.lose() }
        }
    }
}
