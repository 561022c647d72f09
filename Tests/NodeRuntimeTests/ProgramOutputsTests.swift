import Coordinator
import NIOCore
import Testing

@testable import NodeRuntime

@Suite struct ProgramOutputsTests {
    private static let limit = 1 << 20
    private let interpreter = ProgramOutputs(byteLimit: limit).limiting { program, _ in
        ByteBuffer(repeating: 0, count: program.getInteger(at: 0) ?? 0)
    }

    private func output(of byteCount: Int) throws(RequestFailure) -> ByteBuffer {
        var state = ProgramState(nil, wall: 0, valueByteLimit: 0)
        return try interpreter(ByteBuffer(integer: byteCount), &state)
    }

    @Test func `large outputs count until nothing refers to them, and small ones do not`() throws {
        var held = try (0..<2).map { _ in try output(of: Self.limit / 2) }
        #expect(throws: RequestFailure.busy(retryAfterMilliseconds: 100)) { try output(of: Self.limit / 2) }
        #expect(try output(of: ProgramOutputs.smallByteCount).readableBytes == ProgramOutputs.smallByteCount)
        held.removeLast()
        #expect(try output(of: Self.limit / 2) == held[0])
    }

    @Test func `an output that can never fit is not told to try again`() {
        let failure = #expect(throws: RequestFailure.self) { try output(of: Self.limit + 1) }
        #expect(failure == .invalid("the reply would have more than \(Self.limit) bytes, so the command had no effect"))
    }
}
