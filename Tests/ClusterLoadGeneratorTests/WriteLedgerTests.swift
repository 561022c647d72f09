import Causality
import ClusterLoadGenerator
import StateMachines
import Testing

@Suite struct WriteLedgerTests {
    private let ledger = WriteLedger(keys: 10, valueByteCount: 40, run: 7)

    private func object(_ stamps: LoadValue.Stamp..., changing byte: Int? = nil) -> Object {
        var (object, generator) = (Object(), SeededGenerator(seed: 1))
        for stamp in stamps {
            var value = LoadValue(byteCount: 40, using: &generator)
            value.stamp(stamp)
            var bytes = value.bytes
            if let byte { bytes.setInteger(~(bytes.getInteger(at: byte) ?? UInt8(0)), at: byte) }
            object.write(
                .value(bytes, contentType: ""), timestamp: .zero, seeing: .seen(CausalContext()),
                as: ActorID(node: NodeID(high: 1, low: 1), epoch: 1))
        }
        return object
    }

    private func write() -> LoadValue.Stamp {
        let ticket = ledger.beginWrite(of: 3)
        ledger.endWrite(ticket, isAcknowledged: true)
        return ticket.stamp
    }

    private func judge(_ object: Object?) -> ReadFaults { ledger.judge(object, of: 3, floor: ledger.floor(of: 3)) }

    @Test func `a key may be absent until a write of it is acknowledged`() {
        let ticket = ledger.beginWrite(of: 3)
        #expect(judge(nil) == ReadFaults())
        ledger.endWrite(ticket, isAcknowledged: true)
        #expect(judge(nil) == ReadFaults(missing: 1) && judge(object(ticket.stamp)) == ReadFaults())
    }

    @Test func `a value is old if it had ended before an acknowledged write began`() {
        let (first, second) = (write(), write())
        #expect(judge(object(first)) == ReadFaults(old: 1))
        #expect(judge(object(first, second)) == ReadFaults())
    }

    @Test func `of two writes that overlap, either may stay`() {
        let (earlier, slow) = (write(), ledger.beginWrite(of: 3))
        let fast = write()
        ledger.endWrite(slow, isAcknowledged: true)
        #expect(judge(object(slow.stamp)) == ReadFaults() && judge(object(fast)) == ReadFaults())
        #expect(judge(object(earlier)) == ReadFaults(old: 1))
    }

    @Test func `a write with an unknown outcome may take effect at any time`() {
        let lost = ledger.beginWrite(of: 3)
        ledger.endWrite(lost, isAcknowledged: false, isOver: false)
        _ = write()
        #expect(judge(object(lost.stamp)) == ReadFaults() && judge(nil) == ReadFaults(missing: 1))
    }

    @Test func `a changed byte and another key's value are wrong, and another run's value is not`() {
        let stamp = write()
        for byte in 0..<40 { #expect(judge(object(stamp, changing: byte)) == ReadFaults(wrong: 1), "\(byte)") }
        #expect(judge(object(LoadValue.Stamp(key: 4, run: 7, write: 1))) == ReadFaults(wrong: 1))
        #expect(judge(object(LoadValue.Stamp(key: 3, run: 8, write: 0))) == ReadFaults())
    }

    @Test func `a changed value of an earlier run is wrong`() {
        #expect(judge(object(LoadValue.Stamp(key: 3, run: 8, write: 1), changing: 30)) == ReadFaults(wrong: 1))
    }

    @Test func `a value that never had a stamp is at worst old`() {
        var counter = Object()
        counter.write(
            .value(ByteBuffer(string: "1234567890123456789"), contentType: ""), timestamp: .zero,
            seeing: .seen(CausalContext()), as: ActorID(node: NodeID(high: 1, low: 1), epoch: 1))
        #expect(judge(counter) == ReadFaults())
        _ = write()
        #expect(judge(counter) == ReadFaults(old: 1))
    }
}
