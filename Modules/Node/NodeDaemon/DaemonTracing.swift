import Logging
import NodeRuntime
import NodeSettings
import TraceExport

/// The destination of a node's spans: its log, or a collector.
struct DaemonTracing {
    let tracer: NodeTracer
    /// The service that sends spans to the collector, if there is one. It should stop after the node.
    let exporter: OTLPExporter?

    init(_ configuration: DaemonConfiguration, logger: Logger) {
        let server = configuration.server
        let exporter = configuration.otlpEndpoint.map {
            OTLPExporter(to: $0, node: server.nodeName(atPort: server.port), cluster: server.cluster, logger: logger)
        }
        self.exporter = exporter
        tracer = NodeTracer { span in
            span.log(to: logger, level: exporter == nil ? .info : .debug)
            exporter?.add(span)
        }
    }
}
