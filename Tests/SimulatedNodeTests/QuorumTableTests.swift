import Coordinator
import Ring
import StateMachines
import Testing

@testable import ClusterSimulator

/// Tests of all quorum parameters, with zero to two dead owners: a request either succeeds, or fails with the right
/// numbers and names.
@Suite struct QuorumTableTests {
    private static let sizes: [QuorumSize] = [.one, .quorum, .all] + [1, 2, 3, 4, 15, 16].map { .count($0) }

    /// Three hosts have no fallbacks. Five have one for each dead owner.
    @Test(arguments: [3, 5], [0, 1, 2])
    func `a request succeeds, is unavailable, or is unattainable, depending on its quorum and the live replicas`(
        hosts: Int, dead: Int
    ) throws {
        let cluster = try VirtualCluster.resting(hosts)
        let key = "key"
        #expect(try cluster.put(key, "1", of: 0, RequestOptions(write: .all)).dot != nil)
        let victims = try cluster.owners(of: key).prefix(dead)
        for host in victims {
            cluster.crash(host)
        }
        cluster.run(.milliseconds(50))
        let missing = Set(victims.map { MissingMember(id: cluster.hosts[$0].id, name: "host-\($0)") })
        let live = 3 - dead
        var generator = SeededGenerator(seed: 4)
        for parameter in QuorumParameter.allCases {
            for size in Self.sizes {
                for isSloppy in [true, false] {
                    let standingIn = isSloppy && parameter != .pr && parameter != .pw ? min(dead, hosts - 3) : 0
                    let required = size.resolved(owners: 3)
                    let host = cluster.running[Int(generator.below(UInt64(cluster.running.count)))]
                    let answer = try ask(cluster, key, parameter, size, isSloppy, of: host)
                    let what = "\(parameter)=\(size), sloppy \(isSloppy), at host \(host): \(answer)"
                    if required > 3 {
                        #expect(answer == .failed(.unattainable(parameter, required: required, replicas: 3)))
                    } else if required <= live + standingIn {
                        #expect(answer.failure == nil, "\(what)")
                    } else if case .unavailable(let needed, let available, let names, let outcome)? = answer.failure {
                        #expect(needed == required && available == live + standingIn, "\(what)")
                        #expect(Set(names) == missing && outcome == .notApplied, "\(what)")
                    } else {
                        Issue.record("\(what)")
                    }
                }
            }
        }
    }

    private func ask(
        _ cluster: VirtualCluster, _ key: String, _ parameter: QuorumParameter, _ size: QuorumSize, _ isSloppy: Bool,
        of host: Int
    ) throws -> KeyResponse {
        var options = RequestOptions(read: .one, write: .one, sloppy: isSloppy)
        switch parameter {
        case .r: options.read = size
        case .w: options.write = size
        case .pr: options.primaryRead = size
        case .pw: options.primaryWrite = size
        case .dw: options.durableWrite = size
        }
        return switch parameter {
        case .r, .pr: try cluster.get(key, of: host, options)
        case .w, .pw, .dw: try cluster.put(key, "2", of: host, options)
        }
    }

    @Test func `failure messages use singular and plural, and name the missing members`() {
        let missing = [MissingMember(id: NodeID(high: 0, low: 5), name: "n5")]
        let name = "n5 (00000000000000000000000000000005)"
        let table: [(RequestFailure, String)] = [
            (
                .unavailable(required: 1, available: 0, missing: missing, outcome: .notApplied),
                "1 replica is needed and 0 can be reached; missing: \(name)"
            ),
            (
                .unavailable(required: 3, available: 1, missing: missing, outcome: .unknown),
                "3 replicas are needed and 1 has confirmed the write; missing: \(name); a write may or may not have taken effect"
            ),
            (
                .timeout(required: 1, available: 0, missing: missing, outcome: .notApplied),
                "the deadline passed: 1 answer is needed and 0 have arrived; missing: \(name)"
            ),
            (
                .unattainable(.pr, required: 15, replicas: 3),
                "pr=15 can never be met: a key has 3 replicas in this cluster"
            ),
            (.unattainable(.w, required: 2, replicas: 1), "w=2 can never be met: a key has 1 replica in this cluster"),
            (
                .unattainable(.dw, required: 1, replicas: 0),
                "dw=1 can never be met: this cluster acknowledges writes before they are on disk (--durability)"
            ),
        ]
        for (failure, text) in table {
            #expect(failure.description == text)
        }
    }
}
