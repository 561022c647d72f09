import NodeControl
import NodeRequests
import Ring
import StateMachines
import Testing

@Suite struct VitalsTests {
    @Test func `vitals and sick notes have their bytes`() throws {
        let (one, two) = (NodeID(high: 0, low: 1), NodeID(high: 0, low: 2))
        var exchange = MembershipExchange(configuration: .standard, membership: Membership())
        exchange.vitals = Vitals(diskMicroseconds: 258, unreached: [one])
        exchange.sickNote = SickNote(of: one, isDiskSlow: true, unreached: [two])
        var buffer = ByteBuffer()
        exchange.encode(into: &buffer)
        let zeros = [UInt8](repeating: 0, count: 15)
        let parts: [[UInt8]] = [[33, 0, 21, 1, 0, 0, 1, 2], zeros, [1, 34, 0, 33], zeros, [1, 1], zeros, [2]]
        #expect(Array(buffer.readableBytesView.suffix(60)) == Array(parts.joined()))
        #expect(try MembershipExchange(decoding: &buffer) == exchange)
    }
}
