import ClusterMessages
import Testing

@testable import CommandSupport
@testable import toystore

@Suite struct StopReasonTests {
    private static let cases: [(String, Int?, StopReason)] = [
        ("up", nil, .restart), ("up", 4, .restart), ("up", 3, .scaleDown), ("up", 0, .restart), ("up", -1, .restart),
        ("joining", 3, .scaleDown), ("leaving", nil, .departure), ("left", 4, .departure), ("removed", 3, .departure),
    ]

    @Test(arguments: cases)
    func `a stop is a removal only if something says so`(state: String, pods: Int?, reason: StopReason) throws {
        #expect(try StopReason(of: MemberStatus(named: "store-3", state: state), pods: pods) == reason)
    }

    @Test(arguments: ["store", "7", "10.0.0.1-7400"])
    func `a node that is not named like a pod does not leave`(name: String) {
        #expect(throws: CommandFailure.self) { try StopReason(of: MemberStatus(named: name), pods: 3) }
    }
}
