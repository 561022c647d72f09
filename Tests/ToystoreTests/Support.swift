import Foundation
import Logging
import NodeRuntime
import ServiceLifecycle
import Toystore

let quiet = Logger(label: "toystore.test", factory: { _ in SwiftLogNoOpLogHandler() })

/// Runs a test with nodes in memory that form one cluster, once each serves its share, and knows that all do.
func withNodes(_ count: Int, _ body: ([ToystoreNode]) async throws -> Void) async throws {
    var nodes: [ToystoreNode] = []
    do {
        for _ in 0..<count {
            var configuration = try ServerConfiguration.inMemory(seeds: nodes.first.map { [$0.address] } ?? [])
            configuration.partitions = nodes.isEmpty ? 64 : nil
            configuration.eventLoops = 2
            nodes.append(try await .start(configuration, logger: quiet))
        }
        for node in nodes {
            try await node.whenServing()
        }
        for node in nodes {
            // A node can serve before gossip has told it that the others are up.
            while try await node.status().members.count(where: { $0.state == "up" }) < count {
                try await Task.sleep(for: .milliseconds(5))
            }
        }
        try await body(nodes)
    } catch {
        for node in nodes { await node.stop() }
        throw error
    }
    for node in nodes { await node.stop() }
}

/// Runs a test with an embedded node, or with a client of it that runs in a service group.
func withStore(isClient: Bool, _ body: (any KeyValueStore) async throws -> Void) async throws {
    try await withNodes(1) { nodes in
        guard isClient else { return try await body(nodes[0]) }
        let client = try ToystoreClient(addresses: [nodes[0].address])
        let group = ServiceGroup(services: [client], logger: quiet)
        async let running: Void = group.run()
        while client.responsiveMemberCount == 0 { try await Task.sleep(for: .milliseconds(5)) }
        try await body(client)
        await group.triggerGracefulShutdown()
        try await running
    }
}

/// Runs a test with a directory of its own, and deletes it afterwards.
func withFolder(_ body: (String) async throws -> Void) async throws {
    let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
    defer { try? FileManager.default.removeItem(atPath: folder) }
    try await body(folder)
}

/// Returns the failure of a request, or `nil` if it succeeds.
func failure<Value>(_ body: () async throws(ClientFailure) -> Value) async -> ClientFailure? {
    do throws(ClientFailure) {
        _ = try await body()
        return nil
    } catch {
        return error
    }
}

/// Returns the failure of a start, or `nil` if it succeeds.
func startFailure(_ configuration: () throws(StartFailure) -> ServerConfiguration) async -> StartFailure? {
    do throws(StartFailure) {
        let node = try await ToystoreNode.start(try configuration(), logger: quiet)
        await node.stop()
        return nil
    } catch {
        return error
    }
}
