import Causality
import Coordinator
import Histories
import ReplicaSync
import Ring
import SimulatedNode
import StateMachines
import VirtualDisk

/// Lets one of three nodes expire early all that it may, while it has missed writes, or while they arrive.
struct CacheScript {
    private static let old: ByteBuffer = CacheCluster.value("old")
    private static let new: ByteBuffer = CacheCluster.value("new")
    private static let expiry: Expiry = .after(milliseconds: CacheCluster.day)

    private let cache: CacheCluster
    private var cluster: ScriptedCluster { cache.scripted }
    /// The host that runs short of room.
    private var short: SimulatedHost { cache.world.hosts[2] }

    init(seed: UInt64) {
        var options: WorldOptions = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        (options.repair.period, options.reaping.period) = (nil, nil)
        options.isAsynchronous = seed.isMultiple(of: 2)
        cache = CacheCluster(options, seed: seed)
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        do throws(Violation) {
            try cluster.start(nodes: 3)
            try race("rewritten") { CacheCluster.put($0, Self.new) }
            try race("persisted", leaving: Self.old) { CacheCluster.atomic($0, .expire(.never)) }
            try missWrites()
            return nil
        } catch {
            var violation: Violation = error
            violation.story = cluster.story
            return violation
        }
    }

    /// Writes a value with an expiry to a key whose writes the short host does not coordinate, and returns its name.
    private func cached(_ prefix: String) throws(Violation) -> String {
        let names: [String] = (0..<64).map { "\(prefix)-\($0)" }
        let name: String = names.first { ScriptedKey($0, in: cluster).owners[0] !== short } ?? prefix
        try cache.write(CacheCluster.put(name, Self.old, expiry: Self.expiry), at: 0)
        cluster.run(for: 200)
        return name
    }

    private func runShort() { cache.limitDisk(of: short, to: -World.diskReserve / 2) }

    /// Writes a key after it was chosen.
    private func race(_ prefix: String, leaving value: ByteBuffer = Self.new, _ write: (String) -> KeyRequest)
        throws(Violation)
    {
        let name: String = try cached(prefix)
        let questions: Holds.Hold = cluster.holds.add([.inspect], from: short)
        runShort()
        guard cluster.run(for: 5000, step: 10, until: { !questions.messages.isEmpty }) else {
            throw Violation(.cachesMakeRoom, "\(name) is not chosen")
        }
        try cache.write(write(name), at: 0)
        cluster.run(for: 100)
        cluster.holds.release(questions)
        cluster.run(for: 500)
        short.fileSystem.setCapacity(.max)
        try cache.checkKept(name, value)
    }

    private func missWrites() throws(Violation) {
        let (plain, mixed, missed): (String, String, String) = try (cached("plain"), cached("mixed"), cached("missed"))
        try cache.write(CacheCluster.put(mixed, Self.new, seeing: .seen(CausalContext())), at: 0)
        try cache.write(CacheCluster.atomic("lock", .set(Self.new, contentType: "", Self.expiry)), at: 0)
        let read: String = try cached("read")
        cluster.holds.add([.store, .prepare, .accept, .handover], to: short)
        try cache.write(CacheCluster.put(missed, Self.new), at: 0)
        // A condition that fails leaves a register beside the plain value.
        let attempt: AtomicOperation = AtomicOperation(.set(Self.new, contentType: "", nil), if: .absent)
        _ = cluster.ask(.atomic(AtomicCommand(attempt, on: ByteBuffer(string: read))), of: 0)
        runShort()
        cluster.run(for: 4000)
        for name in [mixed, missed, "lock"] { try cache.checkKept(name, Self.new) }
        try cache.checkKept(read, Self.old)
        guard cache.copies(of: plain).allSatisfy({ $0.isDeleted(at: 0) }), short.node?.expiredEarly == 2 else {
            throw Violation(.cachesMakeRoom, "a replica keeps \(plain), or the old value of \(missed)")
        }
    }
}
