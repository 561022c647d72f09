import DynamoProtocol
import Logging
import NIOCore
import NIOPosix
import NodeMetrics

extension NodeServer {
    /// Starts a node: locks its data directory, opens its ports, and creates or joins its cluster.
    ///
    /// Returns when the node takes part in the cluster. It may then still be receiving its share of the data;
    /// ``whenServing()`` waits for that. As long as a new node's seeds do not answer, this method waits.
    package static func start(
        _ configuration: ServerConfiguration, logger: Logger
    ) async throws(StartFailure) -> NodeServer {
        let loopCount = configuration.eventLoops ?? UsableCores.current - 1
        let threads = max(1, min(loopCount, ServerConfiguration.eventLoopLimit))
        let minimum = DescriptorLimit.minimum(eventLoops: threads)
        guard DescriptorLimit.current >= minimum else {
            throw .configuration(
                "this process may only have \(DescriptorLimit.current) files and connections open, but a node needs at least \(minimum); raise the limit to 4096 or more (ulimit -n, or LimitNOFILE= in a systemd unit)"
            )
        }
        var opened = configuration
        do {
            try await opened.archive.open(beside: configuration.directory)
        } catch {
            throw .configuration("--\(error.key): \(error.reason)")
        }
        let group = MultiThreadedEventLoopGroup(numberOfThreads: threads)
        do throws(StartFailure) {
            let metrics = MetricsRecorder(
                shards: threads, factory: configuration.metricsFactory, tableOperations: DynamoCall.operations)
            var observers = NodeObservers(log: ObservationLogger(logger: logger), metrics: metrics)
            configuration.observers.forEach { observers.subscribe($0) }
            observers.onOperatorNeeded = configuration.onOperatorNeeded
            let environment: NodeEnvironment = NodeEnvironment(
                configuration: opened, group: group, observers: observers, metrics: metrics)
            return try await NodeLaunch(environment, logger: logger).run()
        } catch {
            try? await group.shutdownGracefully()
            throw error
        }
    }
}
