import NIOPosix
import NodeMetrics

/// What a node has before it has opened anything.
struct NodeEnvironment {
    let configuration: ServerConfiguration
    let group: MultiThreadedEventLoopGroup
    let observers: NodeObservers
    let metrics: MetricsRecorder
}
