import RPC
import StateMachines
import Testing

@Suite(.timeLimit(.minutes(1))) struct RPCServerTests {
    private struct Unwanted: Error {}
    private struct Long: Error, CustomStringConvertible {
        let description = "the beginning" + String(repeating: ".", count: 5000)
    }

    @Test func `a call gets its reply or the reason, and the connection goes on`() async throws {
        let server = try await RPCServer(port: 0) { request in
            switch String(buffer: request) {
            case "throw": throw Unwanted()
            case "long": throw Long()
            case "large": ByteBuffer(repeating: 0, count: 80 << 20)
            case "queued": ByteBuffer(repeating: 0, count: 40 << 20)
            default: request
            }
        }
        let client = try await RPCClientConnection.connect(to: server.endpoint)
        for (request, reason) in [
            ("throw", "Unwanted()"), ("long", "the beginning"), ("large", "the reply is over"),
            ("queued", "the reply is over"),
        ] {
            let refusal = await #expect(throws: RPCRefusal.self) {
                try await client.call(ByteBuffer(string: request), timeout: .seconds(50))
            }
            #expect(refusal?.description.hasPrefix(reason) == true)
        }
        #expect(try await client.call(ByteBuffer(string: "milk"), timeout: .seconds(50)) == ByteBuffer(string: "milk"))
        await client.close()
        await server.close()
    }

    @Test func `a port beyond the last is refused`() async {
        await #expect(throws: ListenFailure.self) { _ = try await RPCServer(port: 70_000) { $0 } }
    }

    @Test func `a slow call holds up no other, and is cancelled when the server closes`() async throws {
        let (steps, log) = AsyncStream<String>.makeStream()
        let server = try await RPCServer(port: 0) { request in
            guard request.readableBytes == 0 else { return request }
            log.yield("begun")
            defer { log.yield("ended") }
            // Only its cancellation ends this call.
            try await Task.sleep(for: .seconds(3600))
            return request
        }
        let client = try await RPCClientConnection.connect(to: server.endpoint)
        let slow = Task { try await client.call(ByteBuffer(), timeout: .seconds(3600)) }
        var iterator = steps.makeAsyncIterator()
        #expect(await iterator.next() == "begun")
        #expect(try await client.call(ByteBuffer(string: "a"), timeout: .seconds(50)).readableBytes == 1)
        await server.close()
        #expect(await iterator.next() == "ended")
        await #expect(throws: RPCFailure.self) { try await slow.value }
        await client.close()
    }
}
