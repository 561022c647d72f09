import RowGroups
import StateMachines
import TableItems
import Testing

@testable import TableEngine

@Suite struct BriefStepTests {
    private func isBrief<Own: Step>(_ step: Own) -> Bool {
        let calls = Calls(limits: TableLimits(), seed: 1)
        defer { calls.abandon() }
        calls.send(step, to: .shard(0), version: 1) { _ in }
        guard case .perform(let request, _, _) = calls.effects.first else { return false }
        return TableInterpreter.isBrief(request.program)
    }

    @Test func `a read of keys may run on the event loop, and one of a range may not`() {
        #expect(isBrief(Read.keys([ByteBuffer(string: "a")])) && isBrief(Inquire(id: 1, isImpatient: false)))
        #expect(!isBrief(Read.range(.all, isReversed: false, limit: (1, 1), itemsOf: nil)) && !isBrief(ListNames()))
    }
}
