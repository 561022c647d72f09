import StateMachines
import Testing

@testable import Storage

@Suite struct WriteGateTests {
    @Test func `dots are issued only if the gate is open and the actor is stored`() {
        let actor = NodeID(high: 1, low: 2)
        var gate = WriteGate(isOpen: false)
        gate.awaitActor(actor)
        gate.actorStored()
        #expect(!gate.mayIssueDots)
        gate.awaitActor(actor)
        gate.open()
        #expect(!gate.mayIssueDots && gate.awaitedActor == actor)
        gate.actorStored()
        #expect(gate.mayIssueDots)
    }

    @Test func `a failure lasts until as much is stored as the largest batch that has failed`() throws {
        var gate = WriteGate(isOpen: true)
        gate.failed(.damaged, byteCount: 100)
        gate.failed(.full, byteCount: 10)
        gate.stored(byteCount: 99)
        #expect(throws: StorageFailure.full) { try gate.admit() }
        gate.stored(byteCount: 100)
        try gate.admit()
        gate.failed(.full, byteCount: 10)
        #expect(gate.failure?.byteCount == 10)
    }

    @Test func `a probe is due once after a rejected write, and not otherwise`() throws {
        var gate = WriteGate(isOpen: true)
        try gate.admit()
        gate.failed(.full, byteCount: 1)
        #expect(!gate.isProbeDue)
        try? gate.admit()
        let probes = [gate.takeProbe(), gate.takeProbe()]
        #expect(probes == [true, false])
    }

    @Test func `missing room is that of the last write, and is not a failure`() throws {
        var gate = WriteGate(isOpen: true)
        gate.checkedRoom(for: 100, found: false)
        gate.checkedRoom(for: 50, found: false)
        try gate.admit()
        #expect(gate.missingRoom == 50)
        gate.checkedRoom(for: 10, found: true)
        #expect(gate.missingRoom == nil)
    }
}
