import Causality
import ConnectionAdmission
import Coordinator
import NIOHTTP1
import NodeCore
import NodeGate
import StateMachines

extension HTTPAPI {
    /// Returns the response to a request for a key.
    func reply(to request: Coordinator.Request, _ response: Response, as presentation: Presentation) -> Reply {
        switch response {
        case .found(let object):
            let reply = Reply(object, key: request.key, at: configuration.wallClock(), as: presentation)
            // A read can be retried. A write has happened, and is reported even if there is no room.
            if !request.isWrite, reply.body.readableBytes > 0, !answers.haveRoom { return Reply(noRoom) }
            return reply
        case .absent:
            return .noValue
        case .written(let dot, let object):
            guard case .put(let put) = request else { return Reply(.noContent) }
            if put.returnsObject, let object {
                return Reply(object, key: put.key, at: configuration.wallClock(), as: presentation)
            }
            var reply = Reply(.noContent)
            let token = ContextToken(following: dot, of: put).text
            reply.fields[.context] = token
            if put.content != .tombstone {
                reply.fields[.eTag] = "\"\(token)\""
            }
            return reply
        case .failed(let failure):
            return Reply(Problem(failure, of: request))
        }
    }

    /// Created once, and shared by all responses.
    private static let openAPIDocument = ByteBuffer(bytes: PackageResources.openapi_json)

    /// Returns a document about the cluster or this API. These requests are rare, and the documents may be long.
    func document(_ route: Route, in client: RequestContext) async throws -> Reply {
        switch route {
        case .cluster:
            return Reply(.ok, json: try await gate.answer(to: .clusterStatus(), in: client))
        case .ring:
            return Reply(.ok, json: try await gate.answer(to: .ringStatus(), in: client))
        case .locate(let key):
            return Reply(.ok, json: try await gate.answer(to: .locate(key), in: client))
        case .explain(let key):
            return Reply(.ok, json: try await gate.answer(to: .explain(key), in: client))
        case .openAPI:
            var reply = Reply(.ok)
            reply.fields[.contentType] = "application/json"
            reply.body = Self.openAPIDocument
            return reply
        case .keyValue, .batch, .keys, .plan, .commit, .cancel, .repair, .quarantine, .events, .dashboard, .health,
            .readiness, .metrics:
            return Reply(.noSuchRoute)
        }
    }
}

extension Reply {
    /// Creates the response of `/readyz`.
    init(_ readiness: Readiness, needsQuorum: Bool) {
        switch readiness {
        case .ready(hasQuorum: false, _) where needsQuorum:
            let reason = "this node cannot reach a majority of the replicas of some partitions: see toystore status"
            self.init(.notReady(reason), needsQuorum: true)
        case .ready(let hasQuorum, let writeFailure):
            // Not a 503: a load balancer would then remove nodes that can still serve a part of the requests. If all
            // disks are full, deletes must still reach a node.
            self.init(.ok, json: ReadyNode(quorum: hasQuorum, writable: writeFailure == nil, reason: writeFailure))
        case .notReady(let reason):
            var problem = Problem(.serviceUnavailable, "not-ready", reason)
            problem.retryAfterMilliseconds = 1000
            self.init(problem)
        }
    }
}

extension Coordinator.Request {
    /// Whether the request is a write.
    var isWrite: Bool {
        if case .put = self { true } else { false }
    }
}

/// The body of `/readyz` for a node that is ready.
private struct ReadyNode: Encodable {
    let status = "ready"
    /// Whether this node can currently reach a majority of the owners of every partition.
    let quorum: Bool
    /// Whether this node accepts new values. If not, it still serves reads and deletes.
    let writable: Bool
    /// Why the node rejects new values, and what to do.
    let reason: String?
}
