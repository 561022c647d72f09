import StateMachines

/// The reason why a connection was rejected, with the expected value where there is one.
public enum HandshakeRefusal: Error, Hashable, Sendable {
    /// The acceptor belongs to the cluster with this name.
    case wrongCluster(String)
    /// The acceptor supports only these versions.
    case wrongVersion(ProtocolVersions)
    /// The node was removed from the cluster; its identity can never join again.
    case removed
    /// The acceptor has reached its connection limit; try again later.
    case busy
    /// The credential is missing or wrong.
    case unauthorized
    /// Another reason, as text of at most ``textByteLimit`` bytes.
    case other(String)

    /// The maximum length of the text in bytes; longer text is truncated at a character.
    public static let textByteLimit = 256
}

/// The acceptor's first frame: it accepts the connection, or says why not.
///
/// | bytes | field |
/// |---|---|
/// | 4 | magic `TOYS` |
/// | 1 | 0: accepted; else rejected: 1 wrong cluster, 2 wrong version, 3 removed, 4 busy, 5 unauthorized, 6 other |
/// | 2, 8, 16 | accepted: the common version, the common features, the acceptor's node ID |
/// | 1 + n | wrong cluster: the acceptor's cluster name, n ≤ 64 |
/// | 2 + 2 | wrong version: the acceptor's oldest and newest version |
/// | 1…2 + n | other: text, n ≤ 256 |
public enum HandshakeReply: Hashable, Sendable {
    /// The connection is open, with the version and features that both ends support.
    case accepted(version: UInt16, features: ProtocolFeatures, nodeID: NodeID)
    /// The connection is rejected and will be closed.
    case refused(HandshakeRefusal)

    private enum Tag: UInt8 {
        case accepted = 0
        case wrongCluster, wrongVersion, removed, busy, unauthorized, other
    }

    /// Writes the reply, at most 263 bytes.
    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(Hello.magic)
        switch self {
        case .accepted(let version, let features, let nodeID):
            buffer.writeMultipleIntegers(Tag.accepted.rawValue, version, features.rawValue)
            buffer.writeNodeID(nodeID)
        case .refused(.wrongCluster(let name)):
            buffer.writeInteger(Tag.wrongCluster.rawValue)
            buffer.writePrefixed(name.cut(toByteCount: Hello.clusterNameByteLimit))
        case .refused(.wrongVersion(let versions)):
            buffer.writeInteger(Tag.wrongVersion.rawValue)
            versions.encode(into: &buffer)
        case .refused(.removed):
            buffer.writeInteger(Tag.removed.rawValue)
        case .refused(.busy):
            buffer.writeInteger(Tag.busy.rawValue)
        case .refused(.unauthorized):
            buffer.writeInteger(Tag.unauthorized.rawValue)
        case .refused(.other(let text)):
            buffer.writeInteger(Tag.other.rawValue)
            buffer.writePrefixed(text.cut(toByteCount: HandshakeRefusal.textByteLimit))
        }
    }

    /// Decodes a reply that fills the buffer.
    public init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard try buffer.decodeInteger(as: UInt32.self, "magic") == Hello.magic else { throw .invalid("magic") }
        guard let tag = Tag(rawValue: try buffer.decodeInteger("handshake reply")) else {
            throw .invalid("handshake reply")
        }
        switch tag {
        case .accepted:
            let version: UInt16 = try buffer.decodeInteger("version")
            let features = ProtocolFeatures(rawValue: try buffer.decodeInteger("features"))
            self = .accepted(version: version, features: features, nodeID: try buffer.decodeNodeID("node id"))
        case .wrongCluster:
            let name = try buffer.decodePrefixedString(limit: Hello.clusterNameByteLimit, "cluster name")
            self = .refused(.wrongCluster(name))
        case .wrongVersion:
            self = .refused(.wrongVersion(try ProtocolVersions(decoding: &buffer)))
        case .removed:
            self = .refused(.removed)
        case .busy:
            self = .refused(.busy)
        case .unauthorized:
            self = .refused(.unauthorized)
        case .other:
            let text = try buffer.decodePrefixedString(limit: HandshakeRefusal.textByteLimit, "reason")
            self = .refused(.other(text))
        }
        try buffer.decodeEnd("handshake reply")
    }
}

extension Hello {
    /// Returns this end's reply to `initiator`: the newest common version and the common features, or what
    /// does not match.
    ///
    /// The version is checked first, because the other fields depend on it. The caller decides whether the initiator
    /// may connect at all (removed, unauthorized, busy).
    public func reply(to initiator: Hello) -> HandshakeReply {
        guard let version = versions.agreed(with: initiator.versions) else {
            return .refused(.wrongVersion(versions))
        }
        let anyCluster = initiator.role == .client && initiator.clusterName.isEmpty
        guard anyCluster || initiator.clusterName == clusterName else {
            return .refused(.wrongCluster(clusterName))
        }
        return .accepted(version: version, features: features.intersection(initiator.features), nodeID: nodeID)
    }
}

extension HandshakeRefusal {
    private static let denialPrefix: String = "denied: "

    /// Returns the refusal of an initiator that may not connect, for a reason that `unauthorized` does not tell.
    package static func denied(_ reason: String) -> HandshakeRefusal { .other(denialPrefix + reason) }

    /// Whether the initiator may not connect as it has: without TLS, or with this credential.
    package var isDenial: Bool {
        if case .other(let text) = self { text.hasPrefix(Self.denialPrefix) } else { self == .unauthorized }
    }
}

extension HandshakeRefusal: CustomStringConvertible {
    /// A description for a log or a user.
    public var description: String {
        switch self {
        case .wrongCluster(let name): "it belongs to the cluster “\(name)”"
        case .wrongVersion(let versions): "it supports only protocol version \(versions)"
        case .removed: "the connecting node was removed from the cluster"
        case .busy: "it has reached its connection limit"
        case .unauthorized: "the credential is missing or wrong"
        case .other(let text): text
        }
    }
}
