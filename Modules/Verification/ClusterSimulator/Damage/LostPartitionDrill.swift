import ClusterMessages
import Coordinator
import Histories
import NodeControl
import RedisCommands
import Ring
import RowGroups
import SimulatedNode
import StateMachines

/// All holders of a database fail for good, and an operator forces their removal. The database has to fail until it is
/// cleared or the loss is accepted. Until it is accepted, the members have to report it, and the plain keys of the
/// database's partition have to fail.
struct LostPartitionDrill {
    private static let database: ByteBuffer = DatabaseStep.groups[0]

    private let cluster: LossyCluster
    private let clearsDatabase: Bool
    private var world: World { cluster.scripted.world }

    init(seed: UInt64) {
        cluster = LossyCluster(logs: [], seed: seed)
        clearsDatabase = seed % 2 == 0
    }

    /// Returns the first rule that is broken, if any.
    func run() -> Violation? {
        do throws(Violation) {
            try cluster.start(nodeCount: 6)
            try expect("SET a b", toFail: false)
            let head: ScriptedKey = ScriptedKey(headOf: String(buffer: Self.database), in: cluster.scripted)
            let key: ByteBuffer = plainKey(in: head.partition)
            try remove(head.owners)
            try expectReports(true)
            for line in ["GET a", "SET c d", "GET a"] { try expect(line, toFail: true) }
            if clearsDatabase {
                _ = cluster.step(.clear, on: Self.database)
                try expect("GET a", toFail: false)
                try expectReports(true)
            }
            try expectRequests(for: key, toFail: true)
            world.operate(.acceptPartitions, at: world.hosts[world.running[0]])
            cluster.run(for: 10)
            try expectReports(false)
            for line in ["GET a", "SET a b"] { try expect(line, toFail: false) }
            try expectRequests(for: key, toFail: false)
            return nil
        } catch {
            var violation = error
            violation.story = cluster.scripted.story
            return violation
        }
    }

    private func plainKey(in partition: PartitionID) -> ByteBuffer {
        var number: Int = 0
        while ScriptedKey("key-\(number)", in: cluster.scripted).partition != partition { number += 1 }
        return ByteBuffer(string: "key-\(number)")
    }

    private func remove(_ holders: [SimulatedHost]) throws(Violation) {
        for host in holders {
            world.end(host, by: .powerCut)
            host.isGone = true
        }
        for host in holders {
            cluster.run(for: 5)
            world.apply(.remove(host.id))
        }
        cluster.run(for: 30)
        guard cluster.scripted.membersAgree else {
            throw Violation(.lossHasAWayOut, "the members that remain do not get the partitions")
        }
    }

    private func expect(_ line: String, toFail: Bool) throws(Violation) {
        let outcome: GroupOutcome = cluster.step(.call(.command(DatabaseClients.words(line))), on: Self.database)
        guard outcome.failure?.kind != (toFail ? .damaged : nil) else { return }
        throw Violation(toFail ? .lossIsNotAbsence : .lossHasAWayOut, "\(line) gives \(outcome)")
    }

    private func expectRequests(for key: ByteBuffer, toFail: Bool) throws(Violation) {
        let requests: [KeyRequest] = [
            .get(GetRequest(key: key)), .put(PutRequest(key: key, content: ScriptedKey.value)),
        ]
        for host in world.running {
            for request in requests {
                let response: KeyResponse? = cluster.scripted.ask(request, of: host)
                let hasFailed: Bool = if case .failed = response { true } else { response == nil }
                guard hasFailed != toFail else { continue }
                throw Violation(
                    toFail ? .lossIsNotAbsence : .lossHasAWayOut, "a plain key gives \(String(describing: response))")
            }
        }
    }

    private func expectReports(_ isLost: Bool) throws(Violation) {
        for node in cluster.scripted.nodes
        where node.problems.contains(where: { $0.kind == HealthProblem.Kind.damage.rawValue }) != isLost {
            throw Violation(isLost ? .lossIsNotAbsence : .lossHasAWayOut, "a member reports \(node.problems)")
        }
    }
}
