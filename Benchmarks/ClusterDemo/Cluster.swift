import ClusterMessages
import Teardown

/// The nodes of the demo, and what they still have to do.
@MainActor
final class Cluster {
    /// All nodes that were ever started.
    private var nodes: [Node] = []
    private var ports: [Int]
    private let executable: String
    private let folder: String

    /// The number of nodes that the demo starts in all.
    private static let nodeLimit = 6

    init(_ options: Options, folder: String) throws {
        ports = LoopbackNetwork.freePorts(Self.nodeLimit, from: options.port)
        guard ports.count == Self.nodeLimit else {
            throw DemoFailure("no \(Self.nodeLimit) free ports from \(options.port) on; choose others with --port")
        }
        executable = options.node
        self.folder = folder
    }

    /// The nodes that are running, or should be.
    var running: [Node] { nodes.filter(\.isWanted) }

    /// Returns a running node, which can be asked about the cluster.
    func anyNode() throws -> Node {
        guard let node = running.first else { throw DemoFailure("no node is running") }
        return node
    }

    // MARK: - Processes

    /// Starts a new node. It creates the cluster if it is the first one, and otherwise joins it.
    @discardableResult
    func startNewNode(replacing replaced: String? = nil) -> Node {
        let name = "node\(nodes.count + 1)"
        let node = Node(name: name, port: ports.removeFirst(), executable: executable, folder: folder)
        nodes.append(node)
        start(node, replacing: replaced)
        return node
    }

    /// Starts a node, which may have been running before.
    func start(_ node: Node, replacing replaced: String? = nil) {
        node.start(seed: running.first, replacing: replaced)
    }

    /// Stops all running nodes, and returns what went wrong.
    func stop() async -> [String] {
        var problems: [String] = []
        for node in nodes.reversed() {
            if let problem = await node.stop() {
                problems.append(problem)
            }
        }
        return problems
    }

    // MARK: - Data

    /// Returns what the running nodes still have to do until they are the only members, and each of them has all
    /// partitions that it owns; `nil` if there is nothing.
    func unfinishedTransfers() async throws -> UnfinishedWork? {
        let names = running.map(\.name)
        var epochs: Set<UInt64> = []
        for node in running {
            let status = try await node.admin.status()
            if let work = status.unfinishedTransfers(between: names) { return work }
            epochs.insert(status.epoch)
        }
        if epochs.count > 1 { return UnfinishedWork("the nodes tell each other about the members") }
        return running.first { !$0.isReady }.map { UnfinishedWork("\($0.name) is not ready yet") }
    }

    /// Returns what the nodes still have to send each other until every owner has a copy of every record; `nil` if
    /// there is nothing.
    func unfinishedDeliveries() async throws -> UnfinishedWork? {
        for node in running {
            let status = try await node.admin.status()
            if let silent = status.members.first(where: { $0.isPresent && !$0.answered }) {
                return UnfinishedWork("\(silent.name) does not report its data")
            }
            let hints = status.members.reduce(0) { $0 + $1.hintsPending }
            if hints > 0 { return UnfinishedWork("\(hints.grouped) hints are not delivered yet") }
            if !status.transfers.isEmpty {
                return UnfinishedWork("\(status.transfers.count) transfers are in progress")
            }
        }
        return try await unfinishedTransfers()
    }
}
