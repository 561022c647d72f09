import Causality
import Coordinator
import StateMachines
import Testing

/// A sloppy get of a majority in which replica 0 has a write, and replica 1 lacks it.
@Suite struct SloppyWriteBackTests {
    private let new: Object

    init() {
        var object = Object()
        object.write(.tombstone, timestamp: .zero, seeing: .everythingHere, as: ActorID(node: .zero, epoch: 1))
        new = object
    }

    private func begin(_ size: QuorumSize = .quorum, reachable: PositionSet = [0, 1, 2, 3]) -> GetCoordination {
        let map = ReplicaMap(owners: [0, 1, 2], holders: [0, 1, 2], fallbacks: [3], reachable: reachable)
        var get = GetCoordination(
            map: map, requirement: .read(size, primaries: nil, map: map), isSloppy: true, reach: .enough(first: 0))
        get.writeBackIfHealthy()
        _ = get.begin()
        return get
    }

    private func writingBack() -> GetCoordination {
        var get = begin()
        _ = get.receive(new, from: 0)
        #expect(get.receive(nil, from: 1) == GetStep(ask: [2], writeBack: [1]))
        return get
    }

    @Test func `copies that agree cost nothing`() {
        var get = begin()
        _ = get.receive(new, from: 0)
        #expect(get.receive(new, from: 1) == GetStep(reply: .found(new), isFinished: true))
    }

    @Test func `the reply waits until a second replica has stored the result, or turns out to have it`() {
        var (stored, asked) = (writingBack(), writingBack())
        #expect(stored.writtenBack(1).reply == .found(new))
        #expect(asked.receive(new, from: 2).reply == .found(new))
        var stale = writingBack()
        #expect(stale.receive(nil, from: 2) == GetStep(writeBack: [2]))
        #expect(stale.writtenBack(2).reply == .found(new))
    }

    @Test func `it replies anyway if the replicas fail, disagree or are slow`() {
        var failed = writingBack()
        #expect(failed.fail(1).reply == nil)
        #expect(failed.fail(2).reply == .found(new))
        var (disagreed, slow, expired) = (writingBack(), writingBack(), writingBack())
        #expect([disagreed.hedge(), slow.useFallbacks(), expired.expire()].allSatisfy { $0.reply == .found(new) })
    }

    @Test func `it does not write back without a majority, or while an owner is down`() {
        var one = begin(.one)
        #expect(one.receive(new, from: 0).reply == .found(new))
        var degraded = begin(reachable: [0, 1])
        _ = degraded.receive(new, from: 0)
        #expect(degraded.receive(nil, from: 1) == GetStep(reply: .found(new), repair: [1], isFinished: true))
    }

    @Test func `it does not write back after a replica has failed`() {
        var get = begin()
        _ = get.receive(new, from: 0)
        #expect(get.fail(1) == GetStep(ask: [2]))
        #expect(get.receive(nil, from: 2) == GetStep(reply: .found(new), repair: [2], isFinished: true))
    }
}
