import Foundation
import StateMachines
import Teardown

/// A `toystore-node` on its host: it is started, killed, and started again, with or without its data.
@MainActor
final class Node {
    let name: String
    let endpoint: Endpoint
    /// Whether the node should be running, and so belongs to the cluster.
    var isWanted = false
    private let executable: String
    private let directory: String
    private var process: NodeProcess?

    private static let patience: Duration = .seconds(10)
    /// A script that becomes the node. A loop beside it kills the node if this program was killed, and so could not.
    private static let supervisor =
        #"(trap '' TERM; while kill -0 $PPID; do sleep 1; done; kill -9 $$) >/dev/null 2>&1 & exec "$@""#

    init(name: String, port: Int, executable: String, folder: String) {
        self.name = name
        endpoint = Endpoint(host: "127.0.0.1", port: port)
        self.executable = executable
        directory = "\(folder)/\(name)"
    }

    /// Asks the node about its cluster, with much time, because the load may keep it busy.
    var admin: ToystoreOperator { ToystoreOperator(of: name, at: endpoint, timeout: .seconds(30)) }
    var isRunning: Bool { process?.hasEnded == false }
    /// Whether the node has its share of the data, and serves requests.
    var isReady: Bool { process?.isReady == true }

    /// How the process has ended, unless it still runs, or was to end and has done so in order.
    var failure: String? {
        guard let process, let ending = process.ending, isWanted || ending != .exit(code: 0) else { return nil }
        return "\(name) \(ending)\(process.quotation)"
    }

    /// Starts the process. If it has no data, the node joins through `seed`, and takes the place of the member
    /// `replaced`.
    func start(seed: Node?, replacing replaced: String?) {
        var arguments = [executable, "--port", "\(endpoint.port)", "--name", name, "--data-dir", directory]
        if let seed { arguments += ["--seed", "\(seed.endpoint)"] }
        if let replaced { arguments += ["--replace", replaced] }
        let command = NodeCommand(program: "/bin/sh", arguments: ["-c", Self.supervisor, "sh"] + arguments)
        process = NodeProcess(command, log: "\(directory).log") { $0.hasPrefix("ready ") }
        isWanted = true
    }

    /// Kills the process without warning, as a power cut would.
    func kill() async {
        isWanted = false
        await process?.end(by: SIGKILL, within: Self.patience)
    }

    /// Asks the process to end, and kills it if it does not. Returns what went wrong.
    func stop() async -> String? {
        isWanted = false
        guard let process, isRunning else { return nil }
        let isInTime = await process.end(by: SIGTERM, within: Self.patience)
        return isInTime ? failure : "\(name) had not ended \(Self.patience.text) after SIGTERM, and was killed"
    }

    /// Deletes the node's data, as if its disk had been replaced by an empty one.
    func wipeDisk() throws {
        try FileManager.default.removeItem(atPath: directory)
    }
}
