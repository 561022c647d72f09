import Causality
import Coordinator
import StateMachines
import Testing

@testable import Consensus

@Suite struct RegisterStepTests {
    private let replicas = Replicas()

    @Test func `a promise names its process and its attempt, and is a client's write`() {
        let step = RegisterStep.promise(above: .zero, bootID: 7, attempt: 9, generation: .first)
        var copy = Object()
        _ = step.perform(on: &copy, replicas.store(at: 0))
        #expect(copy.promise == Ballot(generation: .first, round: 1, bootID: 7, attempt: 9) && step.isOfClient)
        #expect(RegisterStep.exchange(copy).incoming == copy && !RegisterStep.exchange(copy).isOfClient)
    }

    @Test func `only the vote that was chosen is folded`() throws {
        replicas.put("1", at: 0, 1, 2)
        let chosen = try #require(
            replicas.batch(.increment(1), at: 0).prepare(reaching: 1).propose(reaching: 1).decision)
        replicas.batch(.increment(1), at: 0).prepare(reaching: 2).propose()
        for own in [0, 1] {
            var copy = replicas.copies[own]
            _ = RegisterStep.fold(chosen.position).perform(on: &copy, replicas.store(at: own))
            #expect(copy.hidesValue == (own == 0))
        }
    }

    /// A dot with the counter 2 follows a gap in the context.
    @Test(arguments: [1, 2] as [UInt64])
    func `an attempt without a first round misses only the plain writes of other actors`(counter: UInt64) {
        let attempt = Attempt(responses: [], dot: nil, seen: CausalContext(), actor: actor(0), isPrepared: false)
        let copies = [0, 1].map {
            Object(Sibling(dot: Dot(actor: actor($0), counter: counter), timestamp: .zero, content: .tombstone))
        }
        #expect(copies.map(attempt.hasMissedNothing) == [true, false])
    }
}
