import StateMachines

/// The role of the end that opens a connection.
@frozen
public enum ConnectionRole: UInt8, Hashable, Sendable {
    /// A node of the same cluster.
    case peer = 1
    /// A client library or the command line.
    case client = 2
}

/// Optional parts of the protocol, one bit each. A connection uses those that both ends support.
@frozen
public struct ProtocolFeatures: OptionSet, Hashable, Sendable {
    /// The bits on the wire.
    public let rawValue: UInt64

    /// Creates the features with these bits. Undefined bits are kept, but never common to both ends.
    public init(rawValue: UInt64) {
        self.rawValue = rawValue
    }

    /// The initiator asks for the acceptor's state, and may be answered before the acceptor has joined its cluster.
    public static let inquiry = ProtocolFeatures(rawValue: 1)
    /// This end reads extension fields after messages (`ExtensionTag`), and skips unknown ones. Nodes send them to
    /// any remote end, but those of release 0.8 only to one that announces this.
    public static let extensions = ProtocolFeatures(rawValue: 2)
    /// The initiator has a secret, and is in plaintext only because the acceptor did not answer TLS a moment ago.
    package static let prefersTLS = ProtocolFeatures(rawValue: 8)
    /// This end reads a last reply with the ID ``FrameHeader/farewellID``.
    package static let farewell: ProtocolFeatures = ProtocolFeatures(rawValue: 32)
    /// This end knows the encoding of a local quorum. A node without it is older than release 0.8.
    package static let localQuorums: ProtocolFeatures = ProtocolFeatures(rawValue: 256)
    /// The node has `--read local`. A client that announces it learns so from the common features.
    package static let readsLocally: ProtocolFeatures = ProtocolFeatures(rawValue: 512)
    /// The node has `--write local`.
    package static let writesLocally: ProtocolFeatures = ProtocolFeatures(rawValue: 1024)
    /// This end reads frames of a node up to ``FrameHeader/nodeLengthLimit``.
    package static let largeFrames: ProtocolFeatures = ProtocolFeatures(rawValue: 4096)
    /// What every peer can do, so that nothing here asks for it. A node of release 0.8 expects it of its peers.
    package static let retired: ProtocolFeatures = ProtocolFeatures(rawValue: 4 | 16 | 64)
}

/// The first frame on a connection, in which the initiator introduces itself.
///
/// | bytes | field |
/// |---|---|
/// | 4 | magic `TOYS` |
/// | 2 + 2 | oldest and newest protocol version |
/// | 1 | role |
/// | 8 | features |
/// | 16 | node ID; zero for a client, never for a peer |
/// | 1 + n | cluster name, n ≤ 64; a client may leave it empty to connect to any cluster |
/// | 1…2 + n | credential, n ≤ 256 |
public struct Hello: Hashable, Sendable {
    /// The protocol versions that this end supports.
    public let versions: ProtocolVersions
    /// The role of this end.
    public let role: ConnectionRole
    /// The features that this end supports.
    public private(set) var features: ProtocolFeatures
    /// The node's identity; zero for a client.
    public let nodeID: NodeID
    /// The cluster that this end belongs to, or wants to connect to.
    public let clusterName: String
    /// The proof that this end may connect, as configured for the cluster; opaque to this module.
    public let credential: ByteBuffer

    /// `TOYS`: the first four bytes of both handshake messages.
    public static let magic: UInt32 = 0x544f_5953
    /// The maximum length of a cluster's name in bytes.
    public static let clusterNameByteLimit = 64
    /// The maximum length of a credential in bytes.
    public static let credentialByteLimit = 256
    /// The maximum length of a frame before the handshake is complete.
    public static let frameLengthLimit = 512

    /// Creates a hello. Throws `tooLarge` or `invalid` if the other end could not decode it: if the name or the
    /// credential exceeds its limit, or a peer has no identity or cluster.
    public init(
        role: ConnectionRole, nodeID: NodeID = .zero, clusterName: String, versions: ProtocolVersions = .current,
        features: ProtocolFeatures = .extensions, credential: ByteBuffer = ByteBuffer()
    ) throws(DecodingFailure) {
        guard clusterName.utf8.count <= Self.clusterNameByteLimit else {
            throw .tooLarge("cluster name", limit: Self.clusterNameByteLimit)
        }
        guard credential.readableBytes <= Self.credentialByteLimit else {
            throw .tooLarge("credential", limit: Self.credentialByteLimit)
        }
        switch role {
        case .peer:
            guard nodeID != .zero else { throw .invalid("node id") }
            guard !clusterName.isEmpty else { throw .invalid("cluster name") }
        case .client:
            guard nodeID == .zero else { throw .invalid("node id") }
        }
        self.versions = versions
        self.role = role
        self.features = features
        self.nodeID = nodeID
        self.clusterName = clusterName
        self.credential = credential
    }

    /// Returns the hello with further features.
    package func adding(_ further: ProtocolFeatures) -> Hello {
        var hello = self
        hello.features.formUnion(further)
        return hello
    }

    /// Writes the hello, at most 356 bytes.
    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeInteger(Self.magic)
        versions.encode(into: &buffer)
        buffer.writeMultipleIntegers(role.rawValue, features.rawValue)
        buffer.writeNodeID(nodeID)
        buffer.writePrefixed(clusterName)
        buffer.writePrefixed(credential)
    }

    /// Decodes a hello that fills the buffer.
    public init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard try buffer.decodeInteger(as: UInt32.self, "magic") == Self.magic else { throw .invalid("magic") }
        let versions = try ProtocolVersions(decoding: &buffer)
        guard let role = ConnectionRole(rawValue: try buffer.decodeInteger("role")) else { throw .invalid("role") }
        let features = ProtocolFeatures(rawValue: try buffer.decodeInteger("features"))
        let nodeID = try buffer.decodeNodeID("node id")
        let name = try buffer.decodePrefixedString(limit: Self.clusterNameByteLimit, "cluster name")
        let credential = try buffer.decodePrefixed(limit: Self.credentialByteLimit, "credential")
        try buffer.decodeEnd("hello")
        try self.init(
            role: role, nodeID: nodeID, clusterName: name, versions: versions, features: features,
            credential: credential)
    }
}
