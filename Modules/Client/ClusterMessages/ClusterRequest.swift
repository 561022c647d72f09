import Coordinator
import Ring
import StateMachines

/// A request about the cluster rather than its data, answered by JSON; or for a page of its keys.
///
/// One byte: 1 cluster, 2 ring, 3 locate, 4 plan, 5 commit, 6 stop, 7 repair, 8 explain, 9 explain a token, 10
/// quarantine. After 3 and 8 follows the key, after 4, 5, 7 and 10 the JSON of the request, each with a length prefix,
/// and after 9 the token in 8 bytes. Extension fields may follow.
///
/// After the byte 11 follows a `ListRequest`, and after the byte 12 a `RingEpoch`.
package enum ClusterRequest: Hashable, Sendable {
    /// Get the members, the partitions that they hold, and the running transfers.
    case cluster
    /// Get the owners of every partition.
    case ring
    /// Get the location of a key of 1 to 4096 bytes.
    case locate(key: ByteBuffer)
    /// Plan changes to the membership. The JSON is the body of `POST /v1/cluster/plan`.
    case plan(ByteBuffer)
    /// Apply planned changes. The JSON is the body of `POST /v1/cluster/commit`.
    case commit(ByteBuffer)
    /// Stop the process of the node that is asked, if it has left the cluster and the others have all of its data.
    case stop
    /// Get how much the copies differ. The JSON has `local`, and may have the `action` of `POST /v1/repair`.
    case repair(ByteBuffer)
    /// Get what each member has of a key.
    case explain(key: ByteBuffer)
    /// Get what each member has of the key with a token.
    case explainToken(UInt64)
    /// Get a page of the node's quarantine. The JSON has `from`, and may have `key` and `action`.
    case quarantine(ByteBuffer)
    /// Get a page of keys. The answer is not JSON, but a `ListResponse`.
    case list(ListRequest)
    /// Get the ``RoutingTable``. The answer is not JSON; it is empty unless the node's epoch is after this one.
    case routes(after: RingEpoch)

    /// The maximum size of the answer in bytes, if the connection's frame limit allows it: 64 MiB.
    package static let answerByteLimit = 64 << 20
    /// The maximum size of the JSON in a request: 64 KiB.
    package static let requestByteLimit = 64 << 10

    private enum Tag: UInt8 {
        case cluster = 1
        case ring, locate, plan, commit, stop, repair, explain, explainToken, quarantine
        case list = 11
        case routes = 12
    }

    /// Writes the request.
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .cluster:
            buffer.writeInteger(Tag.cluster.rawValue)
        case .ring:
            buffer.writeInteger(Tag.ring.rawValue)
        case .locate(let key):
            buffer.writeInteger(Tag.locate.rawValue)
            buffer.writePrefixed(key)
        case .plan(let json):
            buffer.writeInteger(Tag.plan.rawValue)
            buffer.writePrefixed(json)
        case .commit(let json):
            buffer.writeInteger(Tag.commit.rawValue)
            buffer.writePrefixed(json)
        case .stop:
            buffer.writeInteger(Tag.stop.rawValue)
        case .explain(let key):
            buffer.writeInteger(Tag.explain.rawValue)
            buffer.writePrefixed(key)
        case .explainToken(let token):
            buffer.writeMultipleIntegers(Tag.explainToken.rawValue, token)
        case .list(let request):
            buffer.writeInteger(Tag.list.rawValue)
            request.encode(into: &buffer)
        case .routes(let epoch):
            buffer.writeInteger(Tag.routes.rawValue)
            epoch.encode(into: &buffer)
        case .quarantine(let json):
            buffer.writeInteger(Tag.quarantine.rawValue)
            buffer.writePrefixed(json)
        case .repair(let json):
            buffer.writeInteger(Tag.repair.rawValue)
            buffer.writePrefixed(json)
        }
    }

    /// Decodes a request that fills the buffer; the key or the JSON is a slice of it.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard let tag = Tag(rawValue: try buffer.decodeInteger("query")) else { throw .invalid("query") }
        switch tag {
        case .cluster: self = .cluster
        case .ring: self = .ring
        case .locate:
            self = .locate(key: try buffer.decodeFields { (reader) throws(DecodingFailure) in try reader.decodeKey() })
        case .plan: self = .plan(try buffer.decodePrefixed(limit: Self.requestByteLimit, "plan"))
        case .commit: self = .commit(try buffer.decodePrefixed(limit: Self.requestByteLimit, "commit"))
        case .list: self = .list(try ListRequest(decoding: &buffer))
        case .routes: self = .routes(after: try RingEpoch(decoding: &buffer))
        case .stop: self = .stop
        case .explain:
            self = .explain(key: try buffer.decodeFields { (reader) throws(DecodingFailure) in try reader.decodeKey() })
        case .explainToken: self = .explainToken(try buffer.decodeInteger("token"))
        case .quarantine: self = .quarantine(try buffer.decodePrefixed(limit: Self.requestByteLimit, "quarantine"))
        case .repair: self = .repair(try buffer.decodePrefixed(limit: Self.requestByteLimit, "repair"))
        }
        try buffer.decodeExtensions("query")
    }
}
