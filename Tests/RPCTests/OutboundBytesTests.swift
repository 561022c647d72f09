import RPCFraming
import StateMachines
import Testing

@testable import RPC

@Suite struct OutboundBytesTests {
    @Test func `a queue takes one large frame at a time, and the next after a flush`() {
        var bytes = OutboundBytes()
        func append() -> SendOutcome? {
            bytes.append(FrameHeader(kind: FrameKind(rawValue: 17), flags: [], requestID: 1), lengthLimit: 1 << 30) {
                $0.writeRepeatingByte(0, count: ObjectSize.large + 1)
            }
        }
        #expect([append(), append()] == [nil, .busy])
        bytes.drain { _ in }
        #expect(append() == nil)
    }
}
