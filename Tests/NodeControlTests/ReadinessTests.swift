import NodeControl
import Ring
import StateMachines
import Storage
import Testing

/// What `/readyz` says about a node, and why.
@Suite struct ReadinessTests {
    private static let own = NodeID(high: 1, low: 1)

    /// Creates a node in this state, alone or with another member that it cannot reach.
    private func control(_ state: MemberState, hasOther: Bool = false) -> ControlPlane {
        let ring = RingConfiguration.standard
        func member(_ low: UInt64, _ state: MemberState) -> Member {
            Member(
                id: NodeID(high: low, low: low), name: "n\(low)", host: "10.0.0.\(low)", port: 7400, state: state,
                holdings: state == .up ? .all(of: ring.partitions) : .none(of: ring.partitions))
        }
        return ControlPlane(
            own: Self.own, membership: Membership([member(1, state)] + (hasOther ? [member(2, .up)] : [])),
            restoredIncarnation: 1, configuration: ControlConfiguration(cluster: "readiness", ring: ring), seed: 1)
    }

    private func reason(_ readiness: Readiness) -> String? {
        if case .notReady(let reason) = readiness { reason } else { nil }
    }

    @Test func `a node that has its data and accepts writes is ready`() {
        #expect(control(.up).readiness(acceptsWrites: true, failure: nil) == .ready(hasQuorum: true))
    }

    @Test func `a node whose disk is full is ready for reads and deletes, unless it lacks data`() throws {
        guard case .ready(true, let failure?) = control(.up).readiness(acceptsWrites: true, failure: .full) else {
            Issue.record("a node with a full disk is not ready")
            return
        }
        #expect(failure.contains("free space"))
        #expect(reason(control(.joining).readiness(acceptsWrites: true, failure: .full))?.contains("full") == true)
        #expect(reason(control(.up).readiness(acceptsWrites: false, failure: .full))?.contains("full") == true)
    }

    @Test func `a node whose disk fails is not ready, and says what to do`() {
        let reason = reason(control(.up).readiness(acceptsWrites: true, failure: .readOnly))
        #expect(reason?.contains("restart the node") == true)
    }

    @Test func `a node that is not a member any more is not ready`() {
        #expect(reason(control(.left).readiness(acceptsWrites: true, failure: nil))?.contains("has left") == true)
        #expect(control(.left).isServing(acceptsWrites: true) == false)
    }

    @Test func `a node that waits says for what`() {
        let asking = reason(control(.up, hasOther: true).readiness(acceptsWrites: false, failure: nil))
        #expect(asking == "this node has just started, and is still asking the other members for its record")
        let joining = reason(control(.joining, hasOther: true).readiness(acceptsWrites: true, failure: nil))
        #expect(joining?.hasPrefix("this node is joining: it has 0 of ") == true)
        let waiting = reason(control(.waiting, hasOther: true).readiness(acceptsWrites: true, failure: nil))
        #expect(waiting?.contains("until an operator admits it: toystore plan --admit n1 --commit") == true)
    }
}
