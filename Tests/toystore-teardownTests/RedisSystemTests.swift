import Causality
import Coordinator
import NIOCore
import StateMachines
import Teardown
import Testing

@testable import toystore_teardown

@Suite struct RedisSystemTests {
    private static let hosts = (0..<3).map {
        TestHost(index: $0, address: "10.0.0.\($0 + 1)", port: 7000, directory: "/data/\($0)")
    }

    @Test func `the first node is the primary of the others`() {
        let commands = Self.hosts.map { RedisSystem().command(for: $0, among: Self.hosts) }
        #expect(!commands[0].arguments.contains("--replicaof"))
        for command in commands.dropFirst() {
            #expect(command.arguments.suffix(3) == ["--replicaof", "10.0.0.1", "7000"])
        }
    }

    @Test func `a node says whether it is the primary`() {
        let offset = RESPValue.number(7)
        let text = { (text: String) in RESPValue.bytes(ByteBuffer(string: text)) }
        #expect(RedisClient.role(.array([text("master"), offset, .array([])])) == .primary(offset: 7))
        #expect(
            RedisClient.role(.array([text("slave"), text("10.0.0.1"), .number(7000), text("sync"), offset]))
                == .replica(of: .init(host: "10.0.0.1", port: 7000), isConnected: false, offset: 7))
        for reply in [RESPValue.null, .array([]), .array([text("master")]), .array([text("slave")]), offset] {
            #expect(RedisClient.role(reply) == nil)
        }
    }

    @Test func `an error means that the request had no effect`() {
        for text in ["READONLY You can't write against a read only replica.", "MISCONF Errors writing", "x"] {
            #expect(RedisClient.failure(.error(text)).outcome == .notApplied)
        }
    }

    @Test func `a node that does not run is unavailable, and what a register cannot do is refused`() async {
        let host = TestHost(index: 0, address: "127.0.0.1", port: 1, directory: "")
        let client = RedisSystem().client(of: host)
        let key = ByteBuffer(string: "unread-0")
        let value = ByteBuffer(string: "unread-0 write 0 of client 0")
        let unavailable = SystemResponse.failed(
            .unavailable(required: 1, available: 0, missing: [], outcome: .notApplied))
        #expect(await client.respond(to: .get(GetRequest(key: key))) == unavailable)
        let put = PutRequest(key: key, content: .value(value, contentType: "text/plain"))
        #expect(await client.respond(to: .put(put)) == unavailable)
        guard case .failed(.invalid) = await client.respond(to: .put(PutRequest(key: key, content: .tombstone))) else {
            Issue.record("a delete was not refused")
            return
        }
        await client.close()
    }
}
