import ClusterMessages
import Foundation
import Logging
import NIOCore
import NodeControl
import NodeRuntime
import StateMachines
import Storage

/// A cluster of nodes in this process, on ports chosen by the system, with data in a temporary folder.
struct OwnCluster: Sendable {
    let nodes: [NodeServer]
    /// A description of the nodes for the report.
    let description: String
    private let folder: URL

    /// Starts the nodes one after another, and returns when each knows that all are ready.
    static func start(_ options: NodeOptions, valueByteCount: Int, logger: Logger) async throws -> OwnCluster {
        let place = options.dataDir.map { URL(fileURLWithPath: $0) } ?? FileManager.default.temporaryDirectory
        let folder = place.appendingPathComponent("toystore-bench-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: true)
        let loops = options.loops ?? max(1, System.coreCount / options.count)
        var nodes: [NodeServer] = []
        do {
            for number in 0..<options.count {
                var configuration = ServerConfiguration()
                configuration.port = 0
                configuration.httpPort = 0
                configuration.eventLoops = loops
                configuration.name = "bench-\(number)"
                configuration.dataDirectory = folder.appendingPathComponent("\(number)").path
                configuration.engine = options.engine ?? configuration.engine
                configuration.durability = options.durability ?? configuration.durability
                configuration.isHedging = !options.noHedging
                configuration.valueByteLimit = max(configuration.valueByteLimit, valueByteCount)
                configuration.seeds = nodes.prefix(1).map(\.endpoint)
                let node = try await NodeServer.start(configuration, logger: logger)
                nodes.append(node)
                await node.whenServing()
            }
            // A load gets its routes only once, from any node.
            for node in nodes {
                while await readyCount(knownTo: node) < nodes.count { try await Task.sleep(for: .milliseconds(10)) }
            }
        } catch {
            await OwnCluster(nodes: nodes, description: "", folder: folder).stop()
            throw error
        }
        let storage =
            options.engine == .memory
            ? "memory" : "log, durability \((options.durability ?? .sync).rawValue), in \(place.path)"
        let description =
            "\(nodes.count) in this process, event loops per node: \(loops), engine \(storage)"
            + (options.noHedging ? ", no hedging" : "")
        return OwnCluster(nodes: nodes, description: description, folder: folder)
    }

    /// Returns the number of members of which a node knows that they have all their partitions.
    private static func readyCount(knownTo node: NodeServer) async -> Int {
        let status: ClusterStatus = await withCheckedContinuation { answer in
            node.service.knownStatus { answer.resume(returning: $0) }
        }
        return status.members.count { $0.state == "up" && $0.missing == 0 }
    }

    /// The addresses of the nodes.
    var endpoints: [Endpoint] { nodes.map(\.endpoint) }

    /// Stops the nodes and removes their data.
    func stop() async {
        for node in nodes {
            await node.stop()
        }
        try? FileManager.default.removeItem(at: folder)
    }
}
