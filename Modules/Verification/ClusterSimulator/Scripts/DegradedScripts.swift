import Causality
import Coordinator
import Histories
import NodeControl
import SimulatedNode
import StateMachines
import Storage
import VirtualDisk

/// The scripts in which a cluster of three lacks something: a right clock, a voter, or room on its disks.
struct DegradedScripts {
    let key: ScriptedKey
    private var cluster: ScriptedCluster { key.cluster }
    private var world: World { cluster.world }

    /// All nodes are killed. B stays down, and the clock of C is an hour ahead or behind at its start.
    func disputeTime() throws(Violation) {
        let (a, b, c): (SimulatedHost, SimulatedHost, SimulatedHost) = (key.owners[0], key.owners[1], key.owners[2])
        for skew: Int64 in [3_600_000, -3_600_000] {
            let names: [String] = ["before", "during", "plain"].map { "\($0)\(skew)" }
            guard lock(names[0], at: a) else { throw Violation(.goodput, "a lock of the script is not granted") }
            for host in key.owners { world.end(host, by: .kill) }
            c.wallSkew = skew
            for host in [c, a] { try cluster.starting { try world.start(host) } }
            cluster.run(for: 15_000)

            ScriptedKey(names[0], in: cluster).read(.quorum, at: c)
            try expect(isFree: [c, a].contains { lock(names[0], at: $0) }, names[0])
            let isTaken: Bool = lock(names[1], at: c)
            let put: PutRequest = PutRequest(
                key: ByteBuffer(string: names[2]), content: ScriptedKey.value, expiry: Self.term)
            guard case .written = cluster.ask(.put(put), of: c.index) else {
                throw Violation(.goodput, "a plain write fails while two clocks disagree")
            }

            try cluster.restart(b)
            for name in names where isTaken || name != names[1] { try expect(isFree: lock(name, at: b), name) }
        }
    }

    /// C restarts, and catches up slowly. An operator stops B as soon as C is ready. Then C restarts while B is down.
    func rollRestart() throws(Violation) {
        let (a, b, c): (SimulatedHost, SimulatedHost, SimulatedHost) = (key.owners[0], key.owners[1], key.owners[2])
        world.end(c, by: .kill)
        _ = try key.sum(of: key.begin(.increment(1), at: a))
        let hold: Holds.Hold = cluster.holds.add([.inspect], from: c)
        try cluster.starting { try world.start(c) }
        if !cluster.run(for: 3000, step: 1, until: { hasQuorum(c) != nil }) { cluster.holds.release(hold) }
        guard cluster.run(for: 10_000, step: 1, until: { hasQuorum(c) != nil }) else {
            throw Violation(.comesToRest, "a node that has restarted does not become ready")
        }
        world.end(b, by: .kill)
        cluster.holds.lose()
        guard increments(at: a) else {
            throw Violation(.stopsFailNoWrite, "an increment fails, although the restarted node was ready")
        }

        world.end(c, by: .kill)
        try cluster.starting { try world.start(c) }
        cluster.run(for: 4000)
        for _ in 0..<8 {
            let healthy: SimulatedHost? = [a, c].first { hasQuorum($0) == true }
            if !increments(at: a), let healthy {
                throw Violation(
                    .stopsFailNoWrite, "an increment fails, although host \(healthy.index) reports a quorum")
            }
        }
        guard cluster.run(for: 2000, until: { hasQuorum(a) == true && hasQuorum(c) == true }) else {
            throw Violation(.comesToRest, "two nodes that vote do not report a quorum")
        }
    }

    /// All disks are full, and clients go on incrementing new and existing keys. Then they make room.
    func fillDisks() throws(Violation) {
        let a: SimulatedHost = key.owners[0]
        func set(_ name: String, byteCount: Int) -> KeyResponse? {
            ask(.set(ByteBuffer(repeating: 48, count: byteCount), contentType: "", .never), of: name, at: a)
        }
        for name in ["large", "shrinking"] { _ = set(name, byteCount: 8000) }
        for host in key.owners { host.fileSystem.setCapacity(host.fileSystem.usedBytes + World.diskReserve) }
        // What was allocated before is still free.
        for number in 0..<200 { _ = ask(.increment(1), of: "early-\(number)", at: a) }

        func usedBytes() -> Int { key.owners.reduce(0) { $0 + ($1.node?.storageStatistics.logBytes ?? 0) } }
        let before: Int = usedBytes()
        for number in 0..<20 {
            for response in [ask(.increment(1), of: "late-\(number)", at: a), set("large", byteCount: 9000)] {
                guard case .failed(.storage(_, .notApplied)) = response else {
                    throw Violation(.roomIsReclaimed, "a full disk does not refuse a value")
                }
            }
        }
        guard usedBytes() <= before else {
            throw Violation(.roomIsReclaimed, "refused writes have taken \(usedBytes() - before) bytes")
        }
        let responses: [KeyResponse?] = [
            set("shrinking", byteCount: 4000), ask(.expire(Self.term), of: "large", at: a),
            ask(.delete, of: "large", at: a),
        ]
        for response in responses {
            guard response?.dot != nil else {
                throw Violation(.roomIsReclaimed, "a full disk refuses a write that makes room")
            }
        }
    }

    /// B and C have room only for deletes. Clients try to make a value larger at A, then make it smaller, and
    /// delete it while C is silent.
    func fillReplicas() throws(Violation) {
        let (a, full): (SimulatedHost, ArraySlice<SimulatedHost>) = (key.owners[0], key.owners.dropFirst())
        let name: String = String(buffer: key.key)
        func set(byteCount: Int) -> KeyResponse? {
            ask(.set(ByteBuffer(repeating: 48, count: byteCount), contentType: "", .never), of: name, at: a)
        }
        _ = set(byteCount: 8000)
        cluster.run(for: 2000)
        for host in full { host.fileSystem.setCapacity(host.fileSystem.usedBytes + World.diskReserve * 5 / 8) }

        func usedBytes() -> Int { full.reduce(0) { $0 + ($1.node?.storageStatistics.logBytes ?? 0) } }
        let before: Int = usedBytes()
        for _ in 0..<20 {
            guard case .failed(.storage(_, .notApplied)) = set(byteCount: 9000) else {
                throw Violation(.roomIsReclaimed, "a value for full replicas is not refused without effect")
            }
        }
        guard usedBytes() <= before else {
            throw Violation(.roomIsReclaimed, "refused writes have taken \(usedBytes() - before) bytes")
        }
        guard case .written = set(byteCount: 4000) else {
            throw Violation(.roomIsReclaimed, "full replicas refuse a smaller value")
        }
        _ = cluster.holds.add([.prepare, .accept], to: key.owners[2])
        defer { cluster.holds.lose() }
        guard ask(.delete, of: name, at: a)?.dot != nil else {
            throw Violation(.roomIsReclaimed, "a full replica refuses a delete while another one is silent")
        }
    }

    private static let term: Expiry = .after(milliseconds: 600_000)

    private func ask(
        _ change: AtomicOperation.Change, if condition: AtomicOperation.Condition = .always, of name: String,
        at host: SimulatedHost
    ) -> KeyResponse? {
        let operation: AtomicOperation = AtomicOperation(change, if: condition)
        return cluster.ask(
            .atomic(AtomicCommand(operation, on: ByteBuffer(string: name), timeout: 2 * FaultInjector.second)),
            of: host.index)
    }

    /// Returns whether a lock is granted.
    private func lock(_ name: String, at host: SimulatedHost) -> Bool {
        let change: AtomicOperation.Change = .set(ByteBuffer(string: "holder"), contentType: "", Self.term)
        if case .written = ask(change, if: .absent, of: name, at: host) { return true }
        return false
    }

    private func expect(isFree: Bool, _ name: String) throws(Violation) {
        if isFree { throw Violation(.valuesEndInTime, "a value is gone minutes before it expires", key: name) }
    }

    private func increments(at host: SimulatedHost) -> Bool {
        ask(.increment(1), of: String(buffer: key.key), at: host)?.dot != nil
    }

    /// Returns what a node says of its quorum, or `nil` if it is not ready.
    private func hasQuorum(_ host: SimulatedHost) -> Bool? {
        if case .ready(let hasQuorum, _) = host.node?.readiness { hasQuorum } else { nil }
    }
}
