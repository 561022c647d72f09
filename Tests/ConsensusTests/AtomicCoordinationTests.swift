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
        #expect(replicas.latest == ["2"] && first.decision?.renewsLead == false && first.decision?.needsFold == false)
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

    @Test func `an increment hides no concurrent plain write, however old that is`() {
        replicas.put("1", at: 0, 1, 2)
        replicas.wall += 1
        replicas.put("10", at: 2)
        replicas.wall += 4000
        #expect(increment(at: 0, with: 1).decision?.needsFold == true && replicas.latest == ["10"])
        replicas.wall += 3_600_000
        #expect(increment(at: 0, with: 1).outcome == ["wrote 3"] && replicas.latest == ["10"])
    }

    @Test func `an operation whose lease has ended does not run`() {
        let batch = increment(at: 0).prepare(reaching: 1)
        replicas.now = replicas.now.advanced(byNanoseconds: 1)
        #expect(batch.propose(reaching: 1).outcome == ["too late"] && replicas.latest.isEmpty)
    }

    @Test func `a replica answers once, and one with another view does not count`() {
        var (coordination, copy) = (AtomicCoordination(), Object())
        let step = coordination.prepare(in: Round(map: Replicas.map, own: 0), bootID: 1, attempt: 1, generation: .first)
        _ = coordination.performed(step.perform(on: &copy, replicas.store(at: 0)), copy: copy)
        let answers: [(ExchangeAnswer, Int)] = [(.same, 0), (.differentView, 1), (.same, 1), (.same, 2)]
        #expect(answers.map { coordination.receive($0, from: $1) } == [.wait, .waitBriefly, .wait, .propose])
    }

    @Test func `any operation may apply while the store runs the batch, and then those that have written`() {
        let batch = replicas.batch(.none, .increment(1), at: 0).prepare(reaching: 1)
        var refused = batch.coordination
        _ = refused.propose(.entries([]), in: Round(map: Replicas.map, own: 0))
        #expect(refused.mayHaveApplied(1))
        refused.abandon()
        #expect(!refused.mayHaveApplied(1))
        #expect([0, 1].map(batch.propose().coordination.mayHaveApplied) == [false, true])
    }

    @Test func `a proposer whose own copy has promised a higher ballot does not vote, and waits`() {
        let first = increment(at: 0).prepare(reaching: 1)
        increment(at: 2).prepare(reaching: 0)
        #expect(first.propose(reaching: 1).outcome == retry && replicas.latest.isEmpty)
    }

    @Test func `a proposer that drops its copy between the rounds still builds on its vote`() {
        increment(at: 0, with: 1)
        let batch = increment(at: 0).prepare(reaching: 2)
        replicas.copies[0] = Object()
        #expect(batch.propose(reaching: 2).outcome == ["wrote 2"])
    }

    @Test func `a proposer that drops its copy between two attempts still raises its round`() {
        let batch = increment(at: 0).prepare()
        replicas.copies[0] = Object()
        batch.prepare()
        #expect(replicas.copies[0].promise.round == 2)
    }

    @Test func `the first attempt of a batch runs whatever the generation has become`() {
        let batch = increment(at: 0).prepare(reaching: 1)
        replicas.generation = ReapGeneration(2)
        #expect(batch.propose(reaching: 1).outcome == ["wrote 1"])
    }

    @Test func `a batch without a first round has the current generation, and the timestamp of the last write`() {
        let written = HybridTimestamp(milliseconds: replicas.wall)
        replicas.put("1", at: 2, 0, 1)
        let first = increment(at: 0, with: 1)
        // A replica whose copy differs, but only by what the batch has seen, counts.
        replicas.copies[1].fold()
        (replicas.wall, replicas.generation) = (replicas.wall + 9000, ReapGeneration(1))
        let second = increment(at: 0).follow(first, reaching: 1)
        #expect(second.outcome == ["wrote 3"] && second.coordination.generation == ReapGeneration(1))
        #expect(replicas.copies[0].siblings.map(\.timestamp) == [written])
    }

    @Test func `the first round is not skipped if the copy has an earlier vote, or a concurrent value`() {
        let first = increment(at: 0, with: 1)
        let earlier = replicas.copies[0]
        let second = increment(at: 0).follow(first, reaching: 1)
        replicas.copies[0] = earlier
        #expect(increment(at: 0).follow(second, reaching: 1).step == .retry(atOnce: true))
        replicas.copies[0] = replicas.copies[1]
        replicas.put("7", at: 2, 0)
        #expect(increment(at: 0).follow(second, reaching: 1).step == .retry(atOnce: true))
    }

    @Test(arguments: [false, true])
    func `a plain write after the first round is concurrent, and does not stop the vote`(isRetry: Bool) {
        let first = increment(at: 0, with: 1)
        let second = increment(at: 0)
        if isRetry { second.follow(first) }
        second.prepare(reaching: 1)
        replicas.put("7", at: 2)
        #expect(second.propose(reaching: 2).outcome == ["wrote 2"])
    }
}
