import HTTPServing
import NIOHTTP1
import NodeGate
import NodeMetrics
import StateMachines

extension HTTPAPI {
    /// Returns the response of `/metrics`.
    func metrics(in format: MetricsSnapshot.Format, for caller: Requester?) async -> Reply {
        guard var snapshot = await configuration.metrics?() else { return Reply(.noSuchRoute) }
        if let caller { snapshot.keepTables(where: caller.mayUse(table:)) }
        var reply = Reply(.ok)
        reply.fields[.contentType] = format.contentType
        reply.fields[.vary] = "Accept"
        reply.body = ByteBuffer(string: snapshot.text(in: format))
        return reply
    }
}
