import Causality
import ReplicaSync
import StateMachines

/// The response to a ``BackupRequest``.
package enum BackupResponse: Equatable, Sendable {
    /// The cluster.
    case cluster(ClusterDescription)
    /// The snapshot was taken.
    case snapshot(StoreSnapshot)
    /// A piece of a segment.
    case bytes(ByteBuffer)
    /// The context of each key, in the order of the request; an empty one if the member has no intact copy.
    case contexts([CausalContext])
    /// The request was carried out, and its writes are stored.
    case done
    /// The request was carried out, except for the entries at these indices, which exceed the ``RestoreLimits``.
    case overLimit([Int])
    /// The copies were not merged, because the member may have reaped tombstones for them since they were read.
    case tooOld
    /// The copies were not merged, because the member does not own all their keys: it has another ring than the sender.
    case notOwner
    /// The member has too many requests in progress. Nothing was done.
    case busy
    /// The request failed. The reason is a sentence in which the member is "it".
    case failed(String)

    /// Why the response is not the expected one, as a sentence about the member.
    package var problem: String {
        switch self {
        case .failed(let reason): reason
        case .notOwner: Self.notOwnerReason
        case .busy: "it serves too many other backups or restores"
        default: "its answer does not fit the request"
        }
    }
}

extension BackupResponse {
    /// ``notOwner`` has no tag. It travels as `failed` with this reason, which is thus a part of the format.
    private static let notOwnerReason: String = "it does not own all keys that it was sent"
    private static let reasonByteLimit = 16 << 10
    private static let registersTag = ExtensionTag(rawValue: 1)
    private static let groupsTag: ExtensionTag = ExtensionTag(rawValue: 2)
    private static let extractsTag: ExtensionTag = ExtensionTag(rawValue: 3)

    private enum Tag: UInt8 {
        case cluster = 1
        case snapshot, bytes, contexts, done, tooOld, busy, failed, overLimit
    }

    /// Writes the response. The module's page has the layout.
    package func encode(into buffer: inout ByteBuffer) {
        switch self {
        case .cluster(let cluster):
            buffer.writeInteger(Tag.cluster.rawValue)
            cluster.encode(into: &buffer)
        case .snapshot(let snapshot):
            buffer.writeInteger(Tag.snapshot.rawValue)
            snapshot.encode(into: &buffer)
            if snapshot.hasRegisters { buffer.writeExtension(Self.registersTag) { _ in } }
            if snapshot.hasGroups { buffer.writeExtension(Self.groupsTag) { _ in } }
            // A command of release 0.8 asks for extracts only if they are offered.
            if snapshot.hasGroups { buffer.writeExtension(Self.extractsTag) { _ in } }
        case .bytes(let bytes):
            buffer.writeInteger(Tag.bytes.rawValue)
            buffer.writePrefixed(bytes)
        case .contexts(let contexts):
            buffer.writeInteger(Tag.contexts.rawValue)
            buffer.writeList(contexts) { $0.encode(into: &$1) }
        case .done: buffer.writeInteger(Tag.done.rawValue)
        case .overLimit(let indices):
            buffer.writeInteger(Tag.overLimit.rawValue)
            buffer.writeList(indices) { $1.writeVarint(UInt64(clamping: $0)) }
        case .tooOld: buffer.writeInteger(Tag.tooOld.rawValue)
        case .busy: buffer.writeInteger(Tag.busy.rawValue)
        case .failed, .notOwner:
            buffer.writeInteger(Tag.failed.rawValue)
            buffer.writePrefixed(problem)
        }
    }

    /// Decodes a response that fills the buffer.
    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        switch Tag(rawValue: try buffer.decodeInteger("backup response")) {
        case .cluster: self = .cluster(try ClusterDescription(decoding: &buffer))
        case .snapshot: self = .snapshot(try StoreSnapshot(decoding: &buffer))
        case .bytes: self = .bytes(try buffer.decodePrefixed(limit: ExtractPiece.byteLimit, "chunk"))
        case .contexts:
            let contexts = try buffer.decodeList(limit: HandoffLimits.batchEntries, "context count") {
                (buffer: inout ByteBuffer) throws(DecodingFailure) in try CausalContext(decoding: &buffer)
            }
            self = .contexts(contexts)
        case .done: self = .done
        case .overLimit:
            let indices = try buffer.decodeList(limit: HandoffLimits.batchEntries, "index count") {
                (buffer: inout ByteBuffer) throws(DecodingFailure) in
                try buffer.decodeCount(limit: HandoffLimits.batchEntries, "index")
            }
            self = .overLimit(indices)
        case .tooOld: self = .tooOld
        case .busy: self = .busy
        case .failed:
            let reason: String = try buffer.decodePrefixedString(limit: Self.reasonByteLimit, "reason")
            self = reason == Self.notOwnerReason ? .notOwner : .failed(reason)
        case nil: throw .invalid("backup response")
        }
        try buffer.decodeExtensions("backup response") { (tag, _) throws(DecodingFailure) in
            guard case .snapshot(var snapshot) = self else { return }
            if tag == Self.registersTag { snapshot.hasRegisters = true }
            if tag == Self.groupsTag { snapshot.hasGroups = true }
            self = .snapshot(snapshot)
        }
    }
}
