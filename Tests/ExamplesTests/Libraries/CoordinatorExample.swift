import Causality
import Coordinator
import Testing

@Suite("The example of Coordinator")
struct CoordinatorExample {
    @Test("A get replies after two answers, and repairs the replica that lacks the value")
    func get() {
        var copy = Object()
        copy.write(
            .value(ByteBuffer(string: "milk"), contentType: ""), timestamp: .zero, seeing: .everythingHere,
            as: ActorID(node: NodeID(high: 0, low: 1), epoch: 1))
        // example: coordinator
        let map = ReplicaMap(owners: [0, 1, 2], holders: [0, 1, 2], fallbacks: [3], reachable: [0, 1, 2, 3])
        let requirement = QuorumRequirement.read(.quorum, primaries: nil, map: map)
        var get = GetCoordination(map: map, requirement: requirement, isSloppy: true)
        let steps = [
            get.begin(),  // ask 0, 1 and 2
            get.receive(copy, from: 1),
            get.receive(nil, from: 2),  // reply .found(copy)
            get.fail(0),  // repair 2; finished
        ]
        // end
        let expected = [
            GetStep(ask: [0, 1, 2]), GetStep(), GetStep(reply: .found(copy)), GetStep(repair: [2], isFinished: true),
        ]
        #expect(steps == expected)
    }
}
