import Causality
import Coordinator
import Foundation
import StateMachines
import Teardown
import Testing

/// Stands for the client library of a system.
private actor MyConnection {
    private var values: [ByteBuffer: (number: UInt64, value: ByteBuffer)] = [:]

    init(_ host: TestHost) {}

    func get(_ key: ByteBuffer) -> (value: ByteBuffer?, Void)? { (values[key]?.value, ()) }

    func set(_ key: ByteBuffer, _ value: ByteBuffer, ifOlderThan number: UInt64) -> Bool? {
        guard values[key]?.number ?? 0 < number else { return false }
        values[key] = (number, value)
        return true
    }

    func close() {}
}

@Suite("The example in the documentation of Teardown")
struct TeardownExample {
    @Test("A system needs a command, a sign that it is ready, and a client")
    func system() async {
        // example: system
        struct MySystem: SystemUnderTest {
            let name = "mine"
            let replicas = 3
            let uses: Set<KeyUse> = [.singleWriter]
            let faults: Set<FaultKind> = [.kill, .stop, .pause, .partition, .delay]

            func command(for host: TestHost, among hosts: [TestHost]) -> NodeCommand {
                let peers = hosts.map { "--peer=\($0.address):\($0.port)" }
                return NodeCommand(
                    program: "/usr/bin/my-server",
                    arguments: ["--listen=\(host.address):\(host.port)", "--data=\(host.directory)"] + peers)
            }

            func isReady(_ line: String) -> Bool { line.contains("accepting connections") }
            func client(of host: TestHost) -> any SystemClient { MyClient(server: MyConnection(host)) }
            func unfinishedWork(of hosts: [TestHost]) async -> String? { nil }
        }

        struct MyClient: SystemClient {
            let server: MyConnection

            func respond(to request: SystemRequest) async -> SystemResponse? {
                switch request {
                case .get(let get):
                    guard let reply = await server.get(get.key) else { return nil }  // the connection broke
                    return reply.value.map { .found(PlainRegister.object(showing: $0, at: get.key)) } ?? .absent
                case .put(let put):
                    guard case .value(let value, _) = put.content, let dot = PlainRegister.dot(of: value, at: put.key)
                    else { return .failed(.invalid("only values of registers can be written")) }
                    let isWritten = await server.set(put.key, value, ifOlderThan: dot.counter)
                    return isWritten.map { $0 ? .written(dot: dot, object: nil) : .failed(.preconditionFailed) }
                }
            }

            func close() async { await server.close() }
        }
        // end

        // This is only compiled, because there is no such server.
        @MainActor func main() async throws {
            // example: seeds
            let verdict = try await TeardownRun(of: MySystem(), RunOptions(seed: 1)).run { print($0) }
            print(verdict.report)
            exit(verdict.hasPassed ? 0 : 1)
            // end
        }

        let host = TestHost(index: 0, address: "10.0.0.1", port: 7400, directory: "/data")
        #expect(MySystem().command(for: host, among: [host]).arguments.last == "--peer=10.0.0.1:7400")
        let client = MySystem().client(of: host)
        let key = ByteBuffer(string: "single-0")
        #expect(await client.respond(to: .get(GetRequest(key: key))) == .absent)
        for (number, isWritten) in [(4, true), (3, false)] {
            let value = ByteBuffer(string: "single-0 write \(number) of client 2")
            let put = PutRequest(key: key, content: .value(value, contentType: "text/plain"))
            let response = await client.respond(to: .put(put))
            #expect((response == .failed(.preconditionFailed)) != isWritten)
        }
        await client.close()
    }
}
