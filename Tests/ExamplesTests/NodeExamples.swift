import Logging
import ServiceLifecycle
import Testing
import Toystore
import UnixSignals

@Suite("The examples of an embedded node", .timeLimit(.minutes(1)))
struct NodeExamples {
    private func add(_ item: String, to key: String, in store: some KeyValueStore) async throws {
        try await store.put(item, for: key)
    }

    // example: testing
    @Test func cart() async throws {
        let node = try await ToystoreNode.start(.inMemory())
        try await add("milk", to: "cart", in: node)
        #expect(try await node.get("cart").latest?.text == "milk")
        await node.stop()
    }
    // end

    // The others are only compiled, because they name ports, folders and hosts.

    private func joining() async throws -> String? {
        // example: joining
        let node = try await ToystoreNode.start(.init(data: "data", seeds: ["127.0.0.1"], port: 7410))
        try await node.put("hello", for: "greeting")
        let greeting = try await node.get("greeting").latest?.text
        await node.stop()
        // end
        return greeting
    }

    private func service(beside application: some Service, logger: Logger) async throws {
        // example: service
        let node = try await ToystoreNode.start(.init(data: "data"))
        let group = ServiceGroup(services: [node, application], gracefulShutdownSignals: [.sigterm], logger: logger)
        try await group.run()
        // end
    }

    private func secure() async throws -> ToystoreNode {
        // example: secure-node
        var configuration = try ServerConfiguration(data: "data", seeds: ["10.0.0.5"], host: "10.0.0.6")
        configuration.secretFile = "/etc/toystore/secret"
        let node = try await ToystoreNode.start(configuration)
        // end
        return node
    }
}
