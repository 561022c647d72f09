import Causality
import Coordinator
import Histories
import ReplicaSync
import Ring
import StateMachines

/// A put without a context is replaced while it is under way, and its coordinator has missed some write.
enum ReplacedWriteScript: CaseIterable {
    /// B coordinates it, because it does not hear from A. A client reads it there, and replaces it at A.
    case byReader
    /// The same, but the key's first atomic operation replaces it.
    case byIncrement
    /// A has missed a value. A delete follows the put there, and overtakes it on the way to the other owners.
    case byOvertakingDelete
    /// A has missed a value. A client reads the put and deletes it, before A has the answers of the other owners.
    case beforeReports
    /// A has missed a value. A write that has seen only the put overtakes it, so nothing replaces that value.
    case besideMissedValue

    /// Plays the script that the seed chooses.
    static func run(seed: UInt64) -> Violation? {
        let script: ReplacedWriteScript = allCases[Int(seed % UInt64(allCases.count))]
        var options: WorldOptions = WorldOptions(ring: RingConfiguration(partitions: 16, replicas: 3) ?? .standard)
        options.repair.period = nil
        return ScriptedCluster(options: options, seed: seed).play(nodes: 3) { (cluster) throws(Violation) in
            let client: RacingClient = RacingClient(key: ScriptedKey(in: cluster))
            switch script {
            case .byReader, .byIncrement: try script.coordinateTwice(client)
            case .byOvertakingDelete: try script.deleteAtStaleOwner(client)
            case .beforeReports: try script.deleteBeforeReports(client)
            case .besideMissedValue: try script.replaceAtStaleOwner(client)
            }
        }
    }

    private func coordinateTwice(_ client: RacingClient) throws(Violation) {
        let cluster: ScriptedCluster = client.cluster
        cluster.holds.add([.forward], from: client.b, to: client.a)
        let late: Holds.Hold = cluster.holds.add([.store], from: client.b)
        let put: Int = client.write("10", at: client.b)
        let context: CausalContext = try client.waitFor("10", at: client.b, RequestOptions(read: .one))
        var value: String = "new"
        if self == .byReader {
            try client.expectSuccess(of: client.write(value, at: client.a, seeing: context))
        } else {
            cluster.holds.add([.prepare], to: client.c)
            value = try client.key.sum(of: client.key.begin(.increment(1), at: client.a))
        }
        cluster.run(for: 10)
        cluster.holds.release(late)
        cluster.holds.lose()
        if case .failed(let failure) = cluster.response(to: put), failure.outcome == .notApplied {
            throw Violation(.refusedIsNotWritten, "a put that a client has read is reported as not applied")
        }
        try client.expect(oneOf: [value], by: .readersWritesLast)
    }

    /// Lets A miss a value, and leaves it no reason for doubt.
    private func missValue(_ client: RacingClient) throws(Violation) {
        let cluster: ScriptedCluster = client.cluster
        cluster.holds.add([.handover], to: client.a)
        let missed: Holds.Hold = cluster.holds.add([.forward, .store], to: client.a)
        try client.expectSuccess(of: client.write("old", at: client.b))
        cluster.holds.lose(missed)
    }

    /// Lets A miss a value, and then coordinate a strict put, whose copies are held back.
    private func putAtStaleOwner(_ client: RacingClient) throws(Violation) -> (put: Int, late: Holds.Hold) {
        let cluster: ScriptedCluster = client.cluster
        try missValue(client)
        let late: Holds.Hold = cluster.holds.add([.store], from: client.a)
        let put: Int = client.write("new", at: client.a, isStrict: true)
        cluster.run(for: 10)
        cluster.holds.lose(late)
        return (put, late)
    }

    private func replaceAtStaleOwner(_ client: RacingClient) throws(Violation) {
        let (put, late): (Int, Holds.Hold) = try putAtStaleOwner(client)
        let context: CausalContext = try client.waitFor("new", at: client.a, RequestOptions(read: .one))
        try client.expectSuccess(of: client.write("newer", at: client.a, seeing: context))
        client.cluster.run(for: 10)
        client.cluster.holds.release(late)
        guard case .written = client.cluster.response(to: put) else {
            return try client.expect(oneOf: ["old", "newer"], ["newer", "old"], by: .readersWritesLast)
        }
        try client.expect(oneOf: ["newer"], by: .plainWritesReplace)
    }

    private func deleteAtStaleOwner(_ client: RacingClient) throws(Violation) {
        let cluster: ScriptedCluster = client.cluster
        let (put, late): (Int, Holds.Hold) = try putAtStaleOwner(client)
        let delete: Int = client.write(nil, at: client.a, isStrict: true)
        cluster.run(for: 10)
        cluster.holds.release(late)
        for request in [put, delete] {
            if case .written = cluster.response(to: request) { try client.expect(oneOf: [], by: .plainWritesReplace) }
        }
        // The reports have put A in doubt, so it can replace a further value that it has missed.
        try missValue(client)
        try client.expectSuccess(of: client.write(nil, at: client.a))
        try client.expect(oneOf: [], by: .overwrittenStaysGone)
    }

    private func deleteBeforeReports(_ client: RacingClient) throws(Violation) {
        try missValue(client)
        for host in [client.b, client.c] { client.delay(from: host, to: client.a, by: 100) }
        let put: Int = client.write("new", at: client.a)
        let context: CausalContext = try client.waitFor("new", at: client.b, RequestOptions(read: .one))
        try client.expectSuccess(of: client.write(nil, at: client.a, seeing: context))
        _ = client.cluster.response(to: put)
        try client.expect(oneOf: [], by: .replacedStaysGone)
    }
}
