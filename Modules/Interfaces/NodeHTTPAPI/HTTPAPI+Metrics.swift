import HTTPServing
import NIOHTTP1
import NodeMetrics
import StateMachines

extension HTTPAPI {
    /// Returns the response of `/metrics`.
    func metrics(in format: MetricsSnapshot.Format) async -> Reply {
        guard let snapshot = await configuration.metrics?() else { return Reply(.noSuchRoute) }
        var reply = Reply(.ok)
        reply.fields[.contentType] = format.contentType
        reply.fields[.vary] = "Accept"
        reply.body = ByteBuffer(string: snapshot.text(in: format))
        return reply
    }
}
