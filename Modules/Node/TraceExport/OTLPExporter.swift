import HTTPPosting
import Logging
import ServiceLifecycle
import StateMachines
import Synchronization

/// Sends spans to an OpenTelemetry collector once a second, as JSON over HTTP.
///
/// Tracing must never hold up a node, so spans are lost if the queue is full or if the collector does not take them.
/// The exporter logs when that begins, and when it ends.
package final class OTLPExporter: Service {
    /// The most spans that wait to be sent.
    static let queueLimit = 8192

    private let collector: Endpoint
    private let node: String
    private let cluster: String
    private let logger: Logger
    private let queue = Mutex<(spans: [SpanRecord], lostCount: Int)>(([], 0))

    /// Creates the exporter of a node. It posts to the path `/v1/traces` of `collector` while ``run()`` runs.
    package init(to collector: Endpoint, node: String, cluster: String, logger: Logger) {
        self.collector = collector
        self.node = node
        self.cluster = cluster
        self.logger = logger
    }

    /// Queues a span. Never blocks.
    package func add(_ span: SpanRecord) {
        queue.withLock { queue in
            if queue.spans.count < Self.queueLimit {
                queue.spans.append(span)
            } else {
                queue.lostCount += 1
            }
        }
    }

    /// Sends spans until the task is cancelled or a graceful shutdown begins, and then sends the last ones.
    package func run() async {
        var isLosing = false
        var isLast = false
        while !isLast {
            isLast = (try? await cancelWhenGracefulShutdown { try await Task.sleep(for: .seconds(1)) }) == nil
            let (spans, lostCount) = takeQueued()
            guard !spans.isEmpty else { continue }
            let problem = await send(spans) ?? (lostCount > 0 ? "more than \(Self.queueLimit) were waiting" : nil)
            if let problem, !isLosing {
                logger.warning(
                    "spans for the collector at \(collector) are lost: \(problem); check --otlp-endpoint and --trace-limit"
                )
            } else if problem == nil, isLosing {
                logger.notice("the collector at \(collector) gets all spans again")
            }
            isLosing = problem != nil
        }
    }

    /// Empties the queue. Returns its spans, and the number of those for which it had no room.
    func takeQueued() -> (spans: [SpanRecord], lostCount: Int) {
        queue.withLock { queue in
            defer { queue = ([], 0) }
            return queue
        }
    }

    /// Sends spans, and returns the reason if the collector has not taken all of them.
    private func send(_ spans: [SpanRecord]) async -> String? {
        let json: ByteBuffer
        do { json = try OTLPDocument(spans, node: node, cluster: cluster).json() } catch { return "\(error)" }
        let destination = PostDestination(server: collector, authority: "\(collector)", target: "/v1/traces")
        // A node that stops may have to wait for two requests, so the time limit is short.
        switch await JSONPost.send(
            json, to: destination, bodyByteLimit: CollectorResponse.bodyByteLimit, timeout: .seconds(1))
        {
        case .responded(let response), .incomplete(let response, _):
            return CollectorResponse(status: response.status, body: response.body).reasonForLoss
        case .unsent(.error(let reason)), .unanswered(.error(let reason)): return reason
        case .unsent(.deadline), .unanswered(.deadline): return "it has not responded within a second"
        }
    }
}
