import CEmbeddedFiles
import Causality
import ConnectionAdmission
import Coordinator
import HTTPServing
import NIOHTTP1
import NodeControl
import NodeGate
import StateMachines

extension HTTPAPI {
    /// Returns the time at which to judge the expiry of what a read returns, or `nil` for the time of its response.
    /// Call it before the node gets the read.
    ///
    /// A strict read must not hide a value that the node has found alive: an atomic operation may still renew it.
    func timeBeforeStrictRead(_ get: GetRequest) -> UInt64? {
        get.followsRegisters ? configuration.wallClock() : nil
    }

    /// Returns the response to a read, given its ``timeBeforeStrictRead(_:)``.
    func reply(to key: ByteBuffer, _ response: KeyResponse, at time: UInt64?, as presentation: Presentation) -> Reply {
        switch response {
        case .found(let object):
            let reply = Reply(object, key: key, at: time ?? configuration.wallClock(), as: presentation)
            // A read can be retried. A write has happened, and is reported even if there is no room.
            return reply.body.readableBytes > 0 && !answers.haveRoom ? Reply(noRoom) : reply
        case .absent, .written, .returned:
            return .noValue
        case .failed(let failure):
            return Reply(Problem(failure, isWrite: false))
        }
    }

    /// Returns the response to a write.
    func reply(to put: PutRequest, _ answer: WriteAnswer, as presentation: Presentation) -> Reply {
        var reply: Reply
        switch answer.content {
        case .written(let context):
            reply = Reply(.noContent)
            reply.fields[.context] = context
            if let context, put.content != .tombstone {
                reply.fields[.eTag] = "\"\(context)\""
            }
        case .object(let object):
            let time = answer.timeOfExpiry(now: configuration.wallClock())
            reply = Reply(object, key: put.key, at: time, as: presentation)
        case .sum(let object):
            reply = Reply(object, key: put.key, at: 0, as: presentation)
            reply.fields[.contentType] = "text/plain"
        case .problem(let problem):
            reply = Reply(problem)
        }
        if let isAtomic = answer.isAtomic {
            reply.fields[.atomic] = String(isAtomic)
        }
        return reply
    }

    /// Created once, and shared by all responses.
    private static let openAPIDocument = ByteBuffer(string: String(cString: toystore_openapi_text))

    /// Returns a document about the cluster or this API. These requests are rare, and the documents may be long.
    func document(_ route: Route, in client: RequestContext) async throws -> Reply {
        switch route {
        case .cluster:
            return Reply(.ok, json: try await gate.answer(to: .clusterStatus(for: client.caller), in: client))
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
        case .keyValue, .batch, .keys, .changes, .plan, .commit, .cancel, .repair, .quarantine, .events, .dashboard,
            .health, .readiness, .metrics, .databases:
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
