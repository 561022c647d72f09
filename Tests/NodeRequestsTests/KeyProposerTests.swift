import Causality
import Coordinator
import Hashing
import Ring
import StateMachines
import Testing

@testable import Consensus
@testable import NodeRequests

@Suite struct KeyProposerTests {
    private static let full = RequestFailure.storage("full", outcome: .notApplied)
    private let proposer = KeyProposer(key: ByteBuffer(string: "k"), token: Token(value: 1))
    private let writer = ActorID(node: NodeID(high: 1, low: 2), epoch: 1)

    private func add(_ numbers: UInt32..., latest: Int64 = .max) {
        for number in numbers {
            let origin = Submission.Origin(shard: 0, slot: SlotID(index: number, generation: 1))
            proposer.add(
                Submission(
                    key: proposer.key, token: 1, operation: AtomicOperation(.increment(1)),
                    latest: Instant(nanoseconds: latest), deadline: .distantFuture, origin: origin))
        }
    }

    /// Returns the numbers of the operations that get a response.
    private func answered(_ body: (inout [AtomicEffect]) -> Void) -> [UInt32] {
        var effects: [AtomicEffect] = []
        body(&effects)
        return effects.compactMap { if case .respond(_, let origin) = $0 { origin.slot.index } else { nil } }
    }

    private func trial() -> BatchRun.Result {
        let basis = BatchRun.Basis(Object(), actor: writer, limits: SiblingLimits())
        return BatchRun(proposer.entries(), on: basis, refusalOfGrowth: Self.full)
            .perform(at: CommonTime(1), interpreter: nil) { .zero }
    }

    @Test func `operations that a run has left stay ahead of those that came meanwhile`() {
        add(1, 2, 3)
        #expect(proposer.beginBatch())
        add(4)
        #expect(answered { proposer.respond(with: [.absent], into: &$0) } == [1])
        #expect(proposer.beginBatch())
        #expect(answered { proposer.respond(with: [.absent, .absent, .absent], into: &$0) } == [2, 3, 4])
    }

    @Test(arguments: [false, true])
    func `a full disk refuses an operation only if it cannot have been applied`(isProposed: Bool) {
        add(1)
        #expect(proposer.beginBatch() && proposer.runner.lacksRoom(Self.full))
        if isProposed {
            let round = Round(map: ReplicaMap(owners: [0], holders: [0], fallbacks: [], reachable: [0]), own: 0)
            _ = proposer.coordination.propose(.entries([]), after: Vote.Position(.zero), in: round, generation: .first)
        }
        #expect(answered { proposer.refuseGrowth(after: trial(), into: &$0) } == (isProposed ? [] : [1]))
    }

    @Test func `after a slow run, the next one leaves out operations that would get late meanwhile`() {
        add(1, latest: 25_000_000)
        add(2, latest: 35_000_000)
        #expect(proposer.beginBatch())
        let now = Instant(nanoseconds: 10_000_000)
        proposer.runner.pending = (SlotID(index: 0, generation: 1), .prepared, .zero)
        proposer.runner.ran(trial(), at: now)
        let entries = proposer.entries(after: now.advanced(byNanoseconds: proposer.runner.margin))
        #expect(entries.map { $0.latest != nil } == [false, true])
    }
}
