import Foundation
import Logging
import NIOPosix
import NodeControl
import RPC
import RPCFraming
import Ring
import StateMachines
import Synchronization
import Testing

@testable import NodeRuntime

@Suite("Seeds that did not answer when a node started")
struct SeedWatchTests {
    @Test func `a name is not confirmed by this node alone while another of its addresses is silent`() {
        func relevant(_ findings: KeyValuePairs<String, SeedReport.Finding>) -> [SeedReport.Finding] {
            InquiryClient.relevant(
                findings.map { InquiryClient.Answer(finding: $0.value) },
                from: findings.map { Endpoint(host: $0.key, port: 1) }
            ).map(\.finding)
        }
        #expect(relevant(["10.0.0.1": .itself, "10.0.0.2": .silent("late")]) == [.itself, .silent("late")])
        #expect(relevant(["127.0.0.1": .itself, "::1": .silent("refused")]) == [.itself])
        #expect(relevant(["10.0.0.1": .new, "10.0.0.2": .silent("gone")]) == [.new])
        #expect(relevant(["::1": .silent("first"), "127.0.0.1": .silent("last")]) == [.silent("last")])
    }

    @Test func `a node with several addresses counts once among the seeds, and each silent address as one`() {
        func seed(_ nodes: KeyValuePairs<String, UInt64?>) -> InquiryClient.SeedAnswers {
            InquiryClient.SeedAnswers(
                seed: Endpoint(host: "name"), addresses: nodes.map { Endpoint(host: $0.key) },
                answers: nodes.map {
                    InquiryClient.Answer(finding: .new, node: $0.value.map { NodeID(high: 1, low: $0) })
                })
        }
        #expect(InquiryClient.nodeCount(of: [seed(["10.0.0.1": 1, "10.0.1.1": 1, "10.0.0.2": nil])]) == 2)
        #expect(InquiryClient.nodeCount(of: [seed(["::1": nil, "127.0.0.1": nil]), seed(["127.0.0.1": nil])]) == 1)
        #expect(InquiryClient.nodeCount(of: [seed(["fd00::1": nil, "fd00::2": nil]), seed(["10.0.0.3": nil])]) == 3)
    }

    @Test(
        "They are contacted until they answer, and a seed of another cluster is logged as an error",
        .timeLimit(.minutes(1)))
    func foreignSeed() async throws {
        let folder = NSTemporaryDirectory() + "toystore-test-\(UUID().uuidString)"
        defer { try? FileManager.default.removeItem(atPath: folder) }
        let first = try await LocalCluster.start(0, folder: folder, seed: nil) { _ in }
        await first.stop()

        let (logger, lines) = LogRecorder.logger(level: .error)
        let inquiries = Atomic(0)
        let acceptor = RPCAcceptor(
            hello: try Hello(role: .peer, nodeID: NodeID(high: 9, low: 9), clusterName: "toystore"),
            admit: { hello in
                // The seed does not answer during the start, nor the first time that it is asked afterwards. The gossip
                // uses connections of its own.
                guard hello.features.contains(.inquiry) else { return .busy }
                return inquiries.add(1, ordering: .relaxed).newValue <= 2 ? .busy : .wrongCluster("dolls")
            },
            makeDelegate: { _ in StartupConnection(StartupResponder(configuration: .standard)) })
        let seed = try await RPCListener.bind(
            to: Endpoint(host: "127.0.0.1", port: 0), acceptor: acceptor,
            group: .singletonMultiThreadedEventLoopGroup)
        var configuration = ServerConfiguration()
        (configuration.port, configuration.httpPort, configuration.eventLoops) = (0, 0, 1)
        configuration.dataDirectory = "\(folder)/0"
        configuration.seeds = [seed.endpoint]
        let node = try await NodeServer.start(configuration, logger: logger)
        #expect(await lines.next(containing: "dolls") != nil)
        await node.stop()
        await seed.close()
    }
}
