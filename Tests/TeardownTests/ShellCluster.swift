import Coordinator
import Foundation
import Synchronization
import Testing

@testable import Teardown

/// A system whose nodes are shell scripts. A script gets its directory as `$1`, its address as `$2` and the number of
/// hosts as `$3`.
struct ShellSystem: SystemUnderTest {
    /// Says that it is ready, and does nothing until it is ended.
    static let idle = "echo ready; while :; do sleep 0.05; done"

    var script = idle
    /// Gets the names of the hosts that are to form a cluster.
    var whenFormed: @Sendable ([String]) -> Void = { _ in }
    var startsTogether = false
    var faults = Set(FaultKind.allCases)
    let name = "shell"
    let replicas = 3
    let uses: Set<KeyUse> = []

    func command(for host: TestHost, among hosts: [TestHost]) -> NodeCommand {
        NodeCommand(
            program: "sh", arguments: ["-c", script, "sh", host.directory, host.address, "\(hosts.count)"],
            environment: ["NODE": host.name, "REPLACED": host.replacedMember ?? "nobody"])
    }
    /// Creates the file `leave` in the node's directory.
    func requestDeparture(of host: TestHost, among hosts: [TestHost]) async -> String? {
        _ = FileManager.default.createFile(atPath: host.directory + "/leave", contents: nil)
        return "the file is there"
    }
    func isReady(_ line: String) -> Bool { line == "ready" }
    func form(_ hosts: [TestHost]) async throws { whenFormed(hosts.map(\.name)) }
    func client(of host: TestHost) -> any SystemClient { NoClient() }
    func unfinishedWork(of hosts: [TestHost]) async -> String? { nil }

    private struct NoClient: SystemClient {
        func respond(to request: SystemRequest) async -> SystemResponse? { .failed(.busy(retryAfterMilliseconds: 0)) }
        func close() async {}
    }
}

/// A network that only notes its rules.
final class NotingNetwork: TestNetwork {
    private struct Link: Hashable {
        var sender: Int
        var receiver: Int
    }

    private let rules = Mutex<[Link: LinkRules]>([:])
    private let addressCount = Mutex(0)
    let capabilities = Set(LinkCapability.allCases)

    /// How many links have rules.
    var disturbedLinks: Int { rules.withLock { $0.values.count { $0 != .none } } }

    func add(_ host: Int) -> (address: String, port: Int) { (nextAddress(), 7400) }
    func command(_ command: NodeCommand, on host: Int) -> NodeCommand { command }
    func setRules(_ rules: LinkRules, from sender: Int, to receiver: Int) {
        self.rules.withLock { $0[Link(sender: sender, receiver: receiver)] = rules }
    }
    func move(_ host: Int, to address: String?) -> String { address ?? nextAddress() }

    private func nextAddress() -> String {
        addressCount.withLock { count in
            count += 1
            return "address-\(count)"
        }
    }
}

/// A test bed whose nodes are shell scripts, and what it has reported.
final class ShellCluster: Sendable {
    private let list = EventList()
    let network = NotingNetwork()
    let bed: TestBed
    let directory: String

    /// Runs `body` with a cluster of started nodes, then ends and removes everything.
    static func run<Result: Sendable>(
        _ script: String = ShellSystem.idle, hosts: Int = 1, isStarted: Bool = true,
        patience: Duration = .seconds(15), faults: Set<FaultKind> = Set(FaultKind.allCases),
        _ body: (ShellCluster) async throws -> Result
    ) async throws -> Result {
        let cluster = try ShellCluster(script, patience: patience, faults: faults)
        defer { try? FileManager.default.removeItem(atPath: cluster.directory) }
        do {
            for _ in 0..<hosts {
                let host = try await cluster.bed.addHost()
                if isStarted { try await cluster.bed.start(host) }
            }
            let result = try await body(cluster)
            await cluster.bed.close()
            return result
        } catch {
            await cluster.bed.close()
            throw error
        }
    }

    private init(_ script: String, patience: Duration, faults: Set<FaultKind>) throws {
        let folder = FileManager.default.temporaryDirectory.appendingPathComponent("teardown-\(UUID().uuidString)")
        try FileManager.default.createDirectory(at: folder, withIntermediateDirectories: false)
        directory = folder.path
        let system = ShellSystem(script: script, faults: faults)
        bed = TestBed(system, on: network, in: directory, patience: patience) { [list] in list.add($0) }
    }

    private final class EventList: Sendable {
        let events = Mutex<[RunEvent]>([])
        func add(_ event: RunEvent) { events.withLock { $0.append(event) } }
    }

    /// The starts and ends of nodes so far, such as "n1 started 2" and "n1 ended".
    var lives: [String] {
        list.events.withLock { events in
            events.compactMap {
                switch $0 {
                case .started(let host, let life): "n\(host + 1) started \(life)"
                case .ended(let host): "n\(host + 1) ended"
                default: nil
                }
            }
        }
    }

    /// The rules that were broken, with the descriptions.
    var violations: [(rule: DriverRule, what: String)] {
        list.events.withLock { events in
            events.compactMap { if case .broken(let rule, let what) = $0 { (rule, what) } else { nil } }
        }
    }

    /// What was said of faults, in order.
    var faults: [(isBegin: Bool, text: String)] {
        list.events.withLock { events in
            events.compactMap { if case .fault(_, _, let isBegin, let text) = $0 { (isBegin, text) } else { nil } }
        }
    }

    /// The last use of resources that was reported.
    var usage: (bytes: Int, nanoseconds: Int64)? {
        list.events.withLock { events in
            events.compactMap {
                if case .usage(_, let bytes, let time) = $0 { (bytes: bytes, nanoseconds: time) } else { nil }
            }.last
        }
    }

    /// Everything that the nodes of a host have written.
    func output(of host: Int = 0) async -> String {
        let path = await "\(bed.folder(of: host))/output.log"
        return (try? String(contentsOfFile: path, encoding: .utf8)) ?? ""
    }

    /// Whether a shell stands still. While it waits for a child to run its program, a shell cannot be stopped itself.
    static func isStopped(_ id: pid_t) -> Bool {
        ProcessStatus(of: id).map { $0.state == "T" || $0.state == "D" } ?? false
    }

    /// Waits until a condition holds, for at most 30 seconds.
    func wait(until condition: @Sendable () async -> Bool) async {
        #expect(await Waiting.wait(atMost: .seconds(30), until: condition))
    }
}
