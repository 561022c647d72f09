import Causality
import Coordinator
import Histories
import StateMachines

/// Requests for one key that a script lets overlap, and what it expects of them. A, B and C are the key's owners.
struct RacingClient {
    let key: ScriptedKey

    var cluster: ScriptedCluster { key.cluster }
    var a: SimulatedHost { key.owners[0] }
    var b: SimulatedHost { key.owners[1] }
    var c: SimulatedHost { key.owners[2] }

    /// Lets the packets from one host to another take some milliseconds longer.
    func delay(from sender: SimulatedHost, to recipient: SimulatedHost, by milliseconds: Int64) {
        cluster.world.network.delays[World.pair(sender.index, recipient.index)] =
            milliseconds * FaultInjector.millisecond
    }

    /// Sends a put, or a delete if there is no value. Returns the number of its request.
    func write(
        _ value: String?, at host: SimulatedHost, seeing seen: CausalContext? = nil,
        if precondition: Precondition = .none, isStrict: Bool = false
    ) -> Int {
        let put: PutRequest = PutRequest(
            key: key.key, content: value.map { .value(ByteBuffer(string: $0), contentType: "") } ?? .tombstone,
            seeing: seen.map { .seen($0) } ?? .everythingHere, precondition: precondition,
            options: RequestOptions(sloppy: !isStrict))
        return cluster.submit(.put(put), to: host.index)
    }

    func read(at host: SimulatedHost, _ options: RequestOptions = RequestOptions()) throws(Violation) -> Object {
        let request: Int = cluster.submit(.get(GetRequest(key: key.key, options: options)), to: host.index)
        cluster.run(for: 10_000, step: 1) { cluster.responses[request] != nil }
        switch cluster.response(to: request) {
        case .found(let object): return object
        case .absent: return Object()
        default: throw Violation(.goodput, "a read of the script fails")
        }
    }

    /// Reads until it finds a value, and returns the context of that read.
    func waitFor(_ value: String, at host: SimulatedHost, _ options: RequestOptions = RequestOptions())
        throws(Violation) -> CausalContext
    {
        for _ in 0..<1000 {
            let object: Object = try read(at: host, options)
            if object.values.contains(value) { return object.context }
        }
        throw Violation(.goodput, "the script never reads \"\(value)\"")
    }

    func expectSuccess(of requests: Int...) throws(Violation) {
        for request in requests {
            let response: KeyResponse? = cluster.response(to: request)
            if response?.dot != nil { continue }
            throw Violation(.goodput, "a write of the script gets \(response.map { "\($0)" } ?? "no response")")
        }
    }

    /// Waits for what is under way, and checks that all copies together have one of some lists of values.
    func expect(oneOf allowed: [String]..., by rule: Invariant) throws(Violation) {
        cluster.run(for: 100)
        let object: Object = try read(at: a, RequestOptions(read: .all, sloppy: false))
        guard allowed.contains(object.values) else { throw Violation(rule, "a read finds \(object.values)") }
        guard object.values.isEmpty || object.latest(at: 0) != nil else {
            throw Violation(rule, "a tombstone hides \(object.values) from readers of the last write")
        }
    }
}

extension Object {
    /// The values as texts.
    var values: [String] {
        siblings.compactMap { if case .value(let bytes, _) = $0.content { String(buffer: bytes) } else { nil } }
    }
}
