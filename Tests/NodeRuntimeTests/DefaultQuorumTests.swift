import Coordinator
import Logging
import NodeRuntime
import Testing

@Suite struct DefaultQuorumTests {
    @Test(.timeLimit(.minutes(1)), arguments: [(4, 3, "--read"), (3, 4, "--write")] as [(UInt8, UInt8, String)])
    func `a node warns of a default quorum above the cluster's number of replicas`(
        read: UInt8, write: UInt8, flag: String
    ) async throws {
        let (logger, lines) = LogRecorder.logger(level: .warning)
        var configuration = ServerConfiguration()
        (configuration.port, configuration.httpPort, configuration.eventLoops) = (0, 0, 1)
        (configuration.engine, configuration.read, configuration.write) = (.memory, .count(read), .count(write))
        await (try NodeServer.start(configuration, logger: logger)).stop()
        logger.warning("the test has no more lines about the number of replicas")
        #expect(await lines.next(containing: "number of replicas")?.text.hasPrefix("\(flag) 4 is more than") == true)
    }
}
