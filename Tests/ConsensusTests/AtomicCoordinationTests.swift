import Causality
import Consensus
import Coordinator
import StateMachines
import Testing

@Suite struct AtomicCoordinationTests {
    private let replicas = Replicas()
    private let retry = ["\(AtomicCoordination.Step.retry(atOnce: false))"]
    private let giveUp = ["\(AtomicCoordination.Step.giveUp)"]

    private func increment(at own: Int) -> Batch { replicas.batch(.increment(1), at: own) }

    /// Runs an increment from its beginning to its end with one other replica.
    @discardableResult
    private func increment(at own: Int, with peer: Int) -> Batch {
        increment(at: own).prepare(reaching: peer).propose(reaching: peer)
    }

    @Test func `each majority continues with what the last one has chosen`() {
        #expect(increment(at: 0, with: 1).outcome == ["wrote 1"])
        #expect(increment(at: 2, with: 1).outcome == ["wrote 2"])
        #expect(increment(at: 0, with: 2).outcome == ["wrote 3"])
    }

    @Test func `a proposer that is alone neither prepares nor gets a vote chosen`() {
        let batch = increment(at: 0).prepare()
        #expect(batch.outcome == retry && !batch.coordination.mayHaveApplied(0))
        #expect(batch.prepare(reaching: 1).propose().outcome == retry && batch.coordination.mayHaveApplied(0))
    }

    @Test func `a replica that has promised a higher ballot does not count`() {
        let first = increment(at: 0).prepare(reaching: 1)
        #expect(increment(at: 2, with: 1).outcome == ["wrote 1"])
        #expect(first.propose(reaching: 1).outcome == retry)
        #expect(first.prepare(reaching: 1).propose(reaching: 1).outcome == ["wrote 2"])
    }

    @Test func `a promise that is too low is followed by one above the highest answer`() {
        for _ in 0..<3 { increment(at: 1, with: 2) }
        let batch = increment(at: 0).prepare(reaching: 1)
        #expect(batch.outcome == retry)
        #expect(batch.prepare(reaching: 1).propose(reaching: 1).outcome == ["wrote 4"])
    }

    @Test func `a batch whose vote another proposer has built on is answered, and not run again`() {
        let first = increment(at: 0).prepare(reaching: 1).propose()
        #expect(increment(at: 1, with: 0).outcome == ["wrote 2"])
        #expect(first.prepare(reaching: 1).propose(reaching: 1).outcome == ["wrote 1"])
        #expect(replicas.latest == ["2"])
    }

    @Test func `a lost vote that a plain write has seen is unknown`() {
        let first = increment(at: 0).prepare(reaching: 1).propose()
        replicas.put("7", at: 0)
        increment(at: 1, with: 2)
        #expect(first.prepare(reaching: 1).prepare(reaching: 1).propose(reaching: 1).outcome == giveUp)
    }

    @Test func `a batch does not run again after two generations, in which its trace may have been reaped`() {
        let first = increment(at: 0).prepare(reaching: 1).propose()
        replicas.copies = [Object(), Object(), Object()]
        replicas.generation = ReapGeneration(2)
        #expect(first.prepare(reaching: 1).propose(reaching: 1).outcome == giveUp)
    }

    @Test func `ballots after a reaping are above those of an owner that has missed the drop`() {
        for _ in 0..<3 { increment(at: 2, with: 1) }
        let old = replicas.copies[2].promise
        (replicas.copies[1], replicas.generation) = (Object(), ReapGeneration(4))
        increment(at: 0, with: 1)
        #expect(old < replicas.copies[0].promise)
    }

    @Test func `a failed condition is only answered once the value that it has found is chosen`() {
        increment(at: 0).prepare(reaching: 1).propose()
        let refused = replicas.batch(.increment(1), if: .absent, at: 0).prepare(reaching: 1).propose()
        #expect(refused.outcome == retry && !refused.coordination.mayHaveApplied(0))
    }

    @Test func `the next batch skips the first round, unless the copy has changed`() {
        let first = increment(at: 0, with: 1)
        let second = increment(at: 0).follow(first, reaching: 2)
        #expect(
            second.outcome == ["wrote 2"] && first.decision?.renewsLead == true && second.decision?.renewsLead == false)
        replicas.put("7", at: 0)
        #expect(increment(at: 0).follow(second, reaching: 1).step == .retry(atOnce: true))
    }

    @Test func `a batch without a first round does not overlook the plain write of another coordinator`() {
        let first = increment(at: 0, with: 1)
        replicas.put("7", at: 1, 2)
        let second = increment(at: 0).follow(first, reaching: 1, 2)
        #expect(second.outcome == retry)
        #expect(second.prepare(reaching: 1).propose(reaching: 1).outcome == giveUp)
    }

    @Test func `an increment hides no concurrent plain write, but one that is older than five seconds`() {
        replicas.put("1", at: 0, 1, 2)
        replicas.wall += 1
        replicas.put("10", at: 2)
        replicas.wall += 4000
        #expect(increment(at: 0, with: 1).decision?.needsFold == true && replicas.latest == ["10"])
        replicas.wall += 1001
        #expect(increment(at: 0, with: 1).outcome == ["wrote 3"] && replicas.latest == ["3"])
    }

    @Test func `an operation whose lease has ended does not run`() {
        let batch = increment(at: 0).prepare(reaching: 1)
        replicas.now = replicas.now.advanced(byNanoseconds: 1)
        #expect(batch.propose(reaching: 1).outcome == ["too late"] && replicas.latest.isEmpty)
    }

    @Test func `while members change, a quorum leaves out at most one of all owners and holders`() {
        let pulling = ReplicaMap(owners: [0, 1, 2], holders: [0, 1, 3], fallbacks: [4], reachable: [0, 1, 2, 3, 4])
        let claimed = ReplicaMap(
            owners: [0, 1, 2], holders: [0, 1, 2, 3], fallbacks: [4], reachable: [0, 1, 2, 3, 4])
        for round in [Round(map: pulling, own: 4), Round(map: claimed, own: 4)] {
            #expect(round.own == nil)
            for bits in 0..<UInt64(32) {
                #expect(round.isQuorum(PositionSet(bits: bits)) == ((bits & 15).nonzeroBitCount >= 3))
            }
        }
    }
}
