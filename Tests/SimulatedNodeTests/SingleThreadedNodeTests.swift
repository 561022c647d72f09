import Causality
import Coordinator
import Gossip
import NodeRequests
import Ring
import StateMachines
import Storage
import Testing
import VirtualDisk

@testable import NodeControl
@testable import SimulatedNode

/// One whole node, without others.
@Suite struct SingleThreadedNodeTests {
    private static let ring = RingConfiguration(partitions: 8, replicas: 3) ?? .standard
    private let disk = VirtualFileSystem()
    private let record = Member(
        id: NodeID(high: 1, low: 1), name: "node", host: "10.0.0.1", port: 7400, state: .up, holdings: .all(of: 8))

    private func createHome(on disk: VirtualFileSystem) throws(StorageFailure) -> NodeHome {
        try NodeHome.create(record, cluster: "virtual", ring: Self.ring, in: "data", on: disk)
    }

    private func node(_ configure: (inout NodeConfiguration) -> Void = { _ in }) throws -> SingleThreadedNode {
        var log = LogEngine.Configuration()
        log.reservedByteCount = 0
        log.preallocationByteCount = 4 << 10
        let home = try createHome(on: disk)
        let engine = try LogEngine(disk, directory: "data/store", configuration: log)
        var configuration = NodeConfiguration(control: ControlConfiguration(cluster: "virtual", ring: Self.ring))
        configure(&configuration)
        return try SingleThreadedNode(home: home, engine: engine, configuration: configuration, seed: 1)
    }

    @Test func `a node accepts writes only after all of its shards have a view`() throws {
        let node = try node { configuration in
            configuration.shards = 3
            configuration.isAsynchronous = true
        }
        var effects = Effects<NodeEffect>()
        func tasks() -> [NodeTask] {
            effects.takeAll().compactMap { if case .begin(let task) = $0 { task } else { nil } }
        }
        func acceptsWrites(_ tasks: [NodeTask]) -> Bool {
            tasks.contains { if case .acceptWrites = $0.work { true } else { false } }
        }
        node.receive(.start(seeds: []), at: .zero, into: &effects)
        let adoptions = tasks().filter { if case .shard = $0.queue { true } else { false } }
        // A second view follows, in which the node has caught up.
        try #require(adoptions.count == 6)
        for (index, adoption) in adoptions.prefix(3).enumerated() {
            node.receive(.finish(adoption), at: .zero, into: &effects)
            #expect(acceptsWrites(tasks()) == (index == 2))
        }
    }

    @Test func `a node contacts its seeds only once its incarnation is on disk`() throws {
        let node = try node()
        let seed = try #require(GossipAddress(host: "10.0.0.2", port: 7400))
        disk.setFaults { $0.path.hasPrefix("data/identity") ? .error(code: FileSystemFault.inputOutputCode) : nil }
        var effects = Effects<NodeEffect>()
        func contacts() -> Int {
            effects.takeAll().count { if case .pushPull(_, with: seed) = $0 { true } else { false } }
        }
        node.receive(.start(seeds: [seed]), at: .zero, into: &effects)
        #expect(contacts() == 0)
        disk.setFaults(nil)
        node.expire(at: Instant.zero.advanced(by: .seconds(1)), into: &effects)
        #expect(contacts() == 1)
    }

    @Test func `the operations of failed commits do not count as waiting`() throws {
        let node = try node { $0.admission.operationLimit = 3 }
        var effects = Effects<NodeEffect>()
        node.receive(.start(seeds: []), at: .zero, into: &effects)
        func put(_ number: UInt64) -> KeyResponse? {
            let put = PutRequest(
                key: ByteBuffer(integer: number), content: .value(ByteBuffer(string: "value"), contentType: ""))
            node.receive(.request(.put(put), client: number), at: .zero, into: &effects)
            node.commit(at: .zero, into: &effects)
            for case .reply(let response, number) in effects.takeAll() { return response }
            return nil
        }
        for round in 0..<5 as Range<UInt64> {
            disk.setFaults { call in
                call.operation == .write && call.path.contains("segment")
                    ? .error(code: FileSystemFault.inputOutputCode) : nil
            }
            guard case .failed(.storage)? = put(2 * round) else {
                Issue.record("the commit of round \(round) did not fail")
                return
            }
            disk.setFaults(nil)
            // This one is rejected too, but its commit probes the disk.
            _ = put(2 * round + 1)
        }
        guard case .written? = put(10) else {
            Issue.record("the node rejects writes, although its disk works again")
            return
        }
    }

    @Test func `a first start that ends at any call can be repeated`() throws {
        var isComplete = false
        for index in 0..<100 where !isComplete {
            let disk = VirtualFileSystem()
            disk.setFaults { $0.index >= index ? .error(code: FileSystemFault.inputOutputCode) : nil }
            isComplete = (try? createHome(on: disk)) != nil
            disk.setFaults(nil)
            disk.endProcess()
            switch try DirectoryContents.read(in: "data", on: disk) {
            case .nothing: #expect(!isComplete)
            case .member: break
            case let contents: Issue.record("after \(index) calls: \(contents)")
            }
        }
        #expect(isComplete)
    }

    @Test func `of too many new nodes, the one that was silent for the longest time is forgotten`() {
        let configuration = Self.ring
        func member(_ number: UInt64) -> Member {
            Member(
                id: NodeID(high: 2, low: number), name: "n\(number)", host: "10.0.1.1", port: UInt16(number),
                state: .up,
                holdings: .all(of: 8))
        }
        var formation = ClusterFormation(
            expected: 3, configuration: configuration, member: record, record: FormationRecord(node: record.id), seed: 1
        )
        var effects = Effects<ClusterFormation.Effect>()
        let count = UInt64(ClusterFormation.peerLimit) + 1
        for number in 1...count {
            let note = FormationNote(
                expected: 3, configuration: configuration, member: member(number), promise: nil, followedClusterID: 0)
            formation.receive(.received(note), at: Instant(nanoseconds: Int64(number)), into: &effects)
        }
        #expect(formation.peers.count == ClusterFormation.peerLimit)
        #expect(formation.peer(member(1).id) == nil && formation.peer(member(count).id) != nil)
    }
}
