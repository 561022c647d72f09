import Causality
import Coordinator
import Histories
import NodeCore
import StateMachines

/// Puts that B or C coordinates, although A is the first owner of their keys.
struct OutOfTurnScript {
    let cluster: ScriptedCluster

    func run() throws(Violation) {
        try keepOrder(of: ScriptedKey("ordered", in: cluster))
        try noticeHeat(of: ScriptedKey("hot", in: cluster))
        try overlapIncrement(of: ScriptedKey("counter", in: cluster))
        try repeatPut(of: ScriptedKey("repeated", in: cluster))
        try forwardPut(of: ScriptedKey("register", in: cluster))
        try passSlowOwner(of: ScriptedKey("slow", in: cluster))
        try passSilentOwner(of: ScriptedKey("silent", in: cluster))
    }

    /// A is the last to get B's put. The client's next writes depend on it.
    private func keepOrder(of key: ScriptedKey) throws(Violation) {
        let late: Holds.Hold = cluster.holds.add([.store, .forward], from: key.owners[1], to: key.owners[0])
        let request: Int = cluster.submit(put("1", key), to: key.owners[1].index)
        if !cluster.run(for: 60, step: 2, until: { cluster.responses[request] != nil }) { cluster.holds.release(late) }
        try expectSuccess(of: request)
        var conditional = PutRequest(key: key.key, content: ScriptedKey.value)
        conditional.precondition = .absent
        guard case .failed(.preconditionFailed) = cluster.ask(.put(conditional), of: key.owners[0].index) else {
            throw Violation(.requestsTakeShortestWays, "a condition misses the put that was acknowledged before it")
        }
        cluster.holds.lose()
        for (number, host) in (key.owners + key.owners.reversed()).enumerated() {
            try expectSuccess(of: cluster.submit(put("\(number)", key), to: host.index))
            try expect(["\(number)"], in: key)
        }
    }

    /// All owners write at once, again and again. Each of their shards has soon met a report.
    private func noticeHeat(of key: ScriptedKey) throws(Violation) {
        for round in 0..<40 {
            for request in key.owners.map({ cluster.submit(put("hot", key), to: $0.index) }) {
                try expectSuccess(of: request)
            }
            if round >= 30 { try expect(["hot"], in: key) }
        }
    }

    /// The key's first atomic operation reads B's put, whose copies for the other owners are late.
    private func overlapIncrement(of key: ScriptedKey) throws(Violation) {
        let late: Holds.Hold = cluster.holds.add([.store, .forward], from: key.owners[1])
        cluster.holds.add([.prepare], to: key.owners[2])
        let request: Int = cluster.submit(put("10", key), to: key.owners[1].index)
        cluster.run(for: 5)
        let increment = AtomicCommand(AtomicOperation(.increment(1)), on: key.key)
        let sum: String = try key.sum(of: cluster.submit(.atomic(increment), to: key.owners[0].index))
        cluster.holds.release(late)
        cluster.holds.lose()
        _ = cluster.response(to: request)
        try expect([sum], in: key)
    }

    /// B has missed a put, so its own takes a second write. A has to get that too before the response.
    private func repeatPut(of key: ScriptedKey) throws(Violation) {
        cluster.holds.add([.store], to: key.owners[1])
        try expectSuccess(of: cluster.submit(put("old", key), to: key.owners[0].index))
        cluster.run(for: 10)
        cluster.holds.lose()
        cluster.holds.observer = { [unowned cluster] message in
            guard message.kind == .store, message.recipient == key.owners[0].index else { return }
            cluster.holds.add([.store, .forward], to: key.owners[0])
        }
        let request: Int = cluster.submit(put("new", key), to: key.owners[1].index)
        guard !cluster.run(for: 60, step: 2, until: { cluster.responses[request] != nil }) else {
            throw Violation(.requestsTakeShortestWays, "a second write is acknowledged before the first owner has it")
        }
        cluster.holds.observer = nil
        cluster.holds.lose()
        try expectSuccess(of: request)
        cluster.run(for: 5000)
    }

    /// A coordinates the puts of a key with a register, and those that need only one replica.
    private func forwardPut(of key: ScriptedKey) throws(Violation) {
        _ = try key.sum(of: key.begin(.increment(1), at: key.owners[0]))
        let weak = ScriptedKey("weak", in: cluster)
        let options = RequestOptions(write: .one)
        for (key, request) in [
            (key, put("1", key)), (weak, .put(PutRequest(key: weak.key, content: ScriptedKey.value, options: options))),
        ] {
            var forwardCount: Int = 0
            cluster.holds.observer = { if $0.kind == .forward { forwardCount += 1 } }
            try expectSuccess(of: cluster.submit(request, to: key.owners[1].index))
            cluster.holds.observer = nil
            guard forwardCount > 0 else { throw Violation(.requestsTakeShortestWays, "a put passes its first owner") }
        }
    }

    /// A's disk stalls, which B's put does not wait for.
    private func passSlowOwner(of key: ScriptedKey) throws(Violation) {
        key.owners[0].isDiskStuck = true
        let request: Int = cluster.submit(put("quick", key), to: key.owners[1].index)
        guard cluster.run(for: 16, step: 2, until: { cluster.responses[request] != nil }) else {
            throw Violation(.requestsTakeShortestWays, "a put waits for the disk of the third owner")
        }
        key.owners[0].repairDisk()
        try expectSuccess(of: request)
    }

    /// A hears nothing from C, whose puts go on without it.
    private func passSilentOwner(of key: ScriptedKey) throws(Violation) {
        cluster.holds.add([.store, .forward], from: key.owners[2], to: key.owners[0])
        let request: Int = cluster.submit(put("alone", key), to: key.owners[2].index)
        guard cluster.run(for: 200, step: 2, until: { cluster.responses[request] != nil }) else {
            throw Violation(.requestsTakeShortestWays, "a put keeps waiting for a silent owner")
        }
        try expectSuccess(of: request)
    }

    private func put(_ value: String, _ key: ScriptedKey) -> KeyRequest {
        .put(PutRequest(key: key.key, content: .value(ByteBuffer(string: value), contentType: "")))
    }

    private func expectSuccess(of request: Int) throws(Violation) {
        guard case .written = cluster.response(to: request) else {
            throw Violation(.goodput, "a put of the script fails")
        }
    }

    private func expect(_ values: [String], in key: ScriptedKey) throws(Violation) {
        let get = GetRequest(key: key.key, options: RequestOptions(read: .all, sloppy: false))
        guard case .found(let object) = cluster.ask(.get(get), of: key.owners[0].index) else {
            throw Violation(.goodput, "a read of the script fails")
        }
        let found: [String] = object.siblings.map {
            if case .value(let bytes, _) = $0.content { String(buffer: bytes) } else { "a tombstone" }
        }
        guard found == values else { throw Violation(.overwrittenStaysGone, "a read finds \(found), not \(values)") }
    }
}
