import Hashing
import Ring
import StateMachines

/// Returns the ring of members at these addresses. Member `n` has the ID `(n + 1, n + 1)`.
func ring(
    of endpoints: [Endpoint], hash: KeyHash = .murmur3, joining: Set<Int> = [], zones: [String] = [""],
    replicas: Int = 3
) -> HashRing {
    let members = endpoints.enumerated().map { index, endpoint in
        Member(
            id: memberID(index), name: "n\(index)", host: endpoint.host,
            port: UInt16(endpoint.port), zone: zones[index % zones.count],
            state: joining.contains(index) ? .joining : .up,
            holdings: joining.contains(index) ? .none(of: 16) : .all(of: 16))
    }
    return HashRing(
        Membership(members),
        configuration: RingConfiguration(partitions: 16, replicas: replicas, hash: hash) ?? .standard)
}

func memberID(_ index: Int) -> NodeID { NodeID(high: UInt64(index + 1), low: UInt64(index + 1)) }

func addresses(_ count: Int) -> [Endpoint] { (0..<count).map { Endpoint(host: "10.0.0.\($0 + 1)") } }

func instant(_ milliseconds: Int) -> Instant { Instant.zero.advanced(by: .milliseconds(milliseconds)) }
