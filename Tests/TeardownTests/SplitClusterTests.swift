import Causality
import ClusterClient
import ClusterMessages
import Coordinator
import Foundation
import StateMachines
import Testing

@testable import Teardown

/// Five real nodes whose network is split. `Tests/BlackBox/teardown-split.sh` runs this in the sandbox.
@Suite(.enabled(if: Sandbox.isInside && getenv("TEARDOWN_NODE") != nil), .timeLimit(.minutes(4)))
struct SplitClusterTests {
    private static let (small, large) = ([0, 1], [2, 3, 4])

    /// Two keys whose owners are divided in the same way.
    private struct Keys {
        let lock: String
        let plain: String
        /// The side with most of the owners, and the other one.
        let majority: [Int]
        let minority: [Int]
    }

    @Test func `only the side with most of a key's owners gets its lock`() async throws {
        // A node refuses a variable with this prefix that is not one of its settings.
        unsetenv("TOYSTORE_TEST_SANDBOX")
        try await Sandbox.prepare()
        let network = try await SwitchedNetwork(seed: 1)
        let environment = ProcessInfo.processInfo.environment
        let system = ToystoreSystem(program: environment["TEARDOWN_NODE"])
        let bed = TestBed(system, on: network, in: try #require(environment["TEARDOWN_FOLDER"])) { event in
            if case .broken(_, let what) = event { Issue.record("\(what)") }
        }
        for _ in Self.small + Self.large { try await bed.start(try await bed.addHost()) }
        let hosts = await bed.hosts
        while await system.unfinishedWork(of: hosts) != nil { try await Task.sleep(for: .milliseconds(100)) }
        let nodes = hosts.map { system.client(of: $0) }
        let keys = try await Self.keys(at: hosts[0])

        Self.setRules(.blocked, in: network)
        let holders = try await Self.each(keys) { try await Self.compete(for: $0, at: nodes) }
        Self.setRules(.none, in: network)
        for (keys, holder) in zip(keys, holders) {
            let found = try await Self.each(Self.small + Self.large) { try await Self.holder(of: keys.lock, $0, nodes) }
            #expect(found.allSatisfy { $0 == holder }, "\(keys.lock) after the split: \(found)")
        }
        for node in nodes { await node.close() }
        await bed.close()
    }

    /// Lets all nodes ask for a lock at once, and returns the one that gets it.
    private static func compete(for keys: Keys, at nodes: [any SystemClient]) async throws -> Int {
        async let refusals: [Void] = each(keys.minority) { try await expectRefusal(of: keys, $0, nodes) }
        let holders = Set(try await each(keys.majority) { try await holder(of: keys.lock, $0, nodes) })
        _ = try await refusals
        #expect(holders.count == 1 && holders.isSubset(of: keys.majority), "\(keys.lock) is held by \(holders)")
        return try #require(holders.first)
    }

    /// Asks for a lock until the node says who has it.
    private static func holder(of key: String, _ node: Int, _ nodes: [any SystemClient]) async throws -> Int {
        while true {
            switch await nodes[node].send(lock(key, for: node, seconds: 2)) {
            case .written:
                return node
            case .returned(let bytes, _, nil):
                return try #require(Int(String(buffer: bytes)))
            case .found, .returned:
                return -1
            case nil, .absent, .failed:
                try await Task.sleep(for: .milliseconds(100))
            }
        }
    }

    /// Checks that a node never gets a lock, refuses it at once when it knows of the split, and takes plain puts.
    private static func expectRefusal(of keys: Keys, _ node: Int, _ nodes: [any SystemClient]) async throws {
        // Until the node notices that the others are gone, requests time out.
        for seconds: Int64 in [1, 60] {
            while true {
                let response = await nodes[node].send(lock(keys.lock, for: node, seconds: seconds))
                if case .failed(.unavailable(_, _, _, .notApplied)) = response { break }
                guard seconds == 1, case .failed = response else {
                    Issue.record("node \(node) answers \(String(describing: response)) for \(keys.lock)")
                    return
                }
                try await Task.sleep(for: .milliseconds(100))
            }
        }
        let put = PutRequest(
            key: ByteBuffer(string: keys.plain), content: .value(ByteBuffer(string: "x"), contentType: ""),
            options: RequestOptions(timeout: 1_000_000_000))
        while true {
            if case .written = await nodes[node].respond(to: .put(put)) { return }
            try await Task.sleep(for: .milliseconds(100))
        }
    }

    private static func lock(_ key: String, for node: Int, seconds: Int64) -> KeyRequest {
        let operation = AtomicOperation(
            .set(ByteBuffer(string: "\(node)"), contentType: "", .never), if: .absent, returning: .oldValue)
        let command = AtomicCommand(operation, on: ByteBuffer(string: key), timeout: seconds * 1_000_000_000)
        return .atomic(command)
    }

    /// Returns keys with none, one and two of their owners on the small side, as far as the ring has them.
    private static func keys(at host: TestHost) async throws -> [Keys] {
        let client = try ToystoreClient(addresses: ["\(host.address):\(host.port)"])
        let smallNames = small.map { TestHost.name(of: $0) }
        var names: [[String]] = [[], [], []]
        for key in (0..<500).map({ "key-\($0)" }) where names.contains(where: { $0.count < 2 }) {
            names[try await client.locate(key).owners.count { smallNames.contains($0.name) }].append(key)
        }
        await client.close()
        try #require(names[1].count > 1 && names[2].count > 1, "no keys have owners on both sides")
        return names.enumerated().filter { $1.count > 1 }.map { owners, names in
            Keys(
                lock: names[0], plain: names[1], majority: owners == 2 ? small : large,
                minority: owners == 2 ? large : small)
        }
    }

    private static func setRules(_ rules: LinkRules, in network: SwitchedNetwork) {
        for one in small {
            for other in large {
                network.setRules(rules, from: one, to: other)
                network.setRules(rules, from: other, to: one)
            }
        }
    }

    /// Runs `body` for all elements at once, and returns the results in their order.
    private static func each<Element: Sendable, Result: Sendable>(
        _ elements: [Element], _ body: @escaping @Sendable (Element) async throws -> Result
    ) async throws -> [Result] {
        try await withThrowingTaskGroup(of: (Int, Result).self) { group in
            for (index, element) in elements.enumerated() { group.addTask { (index, try await body(element)) } }
            return try await group.reduce(into: [(Int, Result)]()) { $0.append($1) }.sorted { $0.0 < $1.0 }.map(\.1)
        }
    }
}
