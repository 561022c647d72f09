import StateMachines

extension GossipDatagram {
    /// The version of the layout, the first byte of every datagram.
    public static let version: UInt8 = 1

    /// The number of bytes before the message: version, cluster and kind.
    private static let headerByteCount = 1 + 4 + 1

    private enum Kind: UInt8 {
        case ping = 1
        case pingRequest = 2
        case acknowledgement = 3
        case negativeAcknowledgement = 4
        case updates = 5
    }

    /// The bit of the kind that announces extension fields after the updates.
    private static let extended: UInt8 = 0x80
    private static let clockTag = ExtensionTag(rawValue: 1)
    private static let clockByteCount = 11

    /// Returns the size of a datagram with this message and without updates; for an acknowledgement, with its clock.
    static func encodedByteCount(of message: Message) -> Int {
        let fields =
            switch message {
            case .ping: 8 + 2 * NodeID.byteCount + 8
            case .pingRequest(_, _, _, let address): 8 + 2 * NodeID.byteCount + address.encodedByteCount
            case .acknowledgement: 8 + NodeID.byteCount + 8 + clockByteCount
            case .negativeAcknowledgement: 8 + NodeID.byteCount
            case .updates: NodeID.byteCount
            }
        return headerByteCount + fields + 1
    }

    /// The size of the encoded datagram.
    public var encodedByteCount: Int {
        let count = updates.reduce(Self.encodedByteCount(of: message)) { $0 + $1.encodedByteCount }
        return if clock == 0, case .acknowledgement = message { count - Self.clockByteCount } else { count }
    }

    /// Writes the datagram; the module's documentation has the layout.
    public func encode(into buffer: inout ByteBuffer) {
        buffer.writeMultipleIntegers(Self.version, cluster.rawValue)
        switch message {
        case .ping(let sequence, let source, let target, let digest):
            buffer.writeMultipleIntegers(Kind.ping.rawValue, sequence)
            buffer.writeNodeID(source)
            buffer.writeNodeID(target)
            buffer.writeInteger(digest)
        case .pingRequest(let sequence, let source, let target, let address):
            buffer.writeMultipleIntegers(Kind.pingRequest.rawValue, sequence)
            buffer.writeNodeID(source)
            buffer.writeNodeID(target)
            address.encode(into: &buffer)
        case .acknowledgement(let sequence, let source, let digest):
            buffer.writeMultipleIntegers(
                Kind.acknowledgement.rawValue | (clock == 0 ? 0 : Self.extended), sequence)
            buffer.writeNodeID(source)
            buffer.writeInteger(digest)
        case .negativeAcknowledgement(let sequence, let source):
            buffer.writeMultipleIntegers(Kind.negativeAcknowledgement.rawValue, sequence)
            buffer.writeNodeID(source)
        case .updates(let source):
            buffer.writeInteger(Kind.updates.rawValue)
            buffer.writeNodeID(source)
        }
        buffer.writeVarint(UInt64(updates.count))
        for update in updates {
            update.encode(into: &buffer)
        }
        if clock != 0, case .acknowledgement = message {
            buffer.writeExtension(Self.clockTag) { $0.writeInteger(clock) }
        }
    }

    /// Decodes a datagram that fills `buffer`, in time linear in its size, which is at most ``byteLimit``.
    ///
    /// The metadata of its updates are slices of `buffer`; the state machine copies what it keeps.
    public init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        guard buffer.readableBytes <= Self.byteLimit else { throw .tooLarge("datagram", limit: Self.byteLimit) }
        guard try buffer.decodeInteger(as: UInt8.self, "version") == Self.version else { throw .invalid("version") }
        let cluster = ClusterTag(rawValue: try buffer.decodeInteger("cluster"))
        let kind = try buffer.decodeInteger(as: UInt8.self, "kind")
        let message = try Self.decodeMessage(of: kind & ~Self.extended, from: &buffer)
        let count = try buffer.decodeCount(limit: Self.updateLimit, "updates")
        var updates: [GossipUpdate] = []
        updates.reserveCapacity(count)
        for _ in 0..<count {
            updates.append(try GossipUpdate(decoding: &buffer))
        }
        self.init(cluster: cluster, message: message, updates: updates)
        guard kind & Self.extended != 0 else {
            try buffer.decodeEnd("datagram")
            return
        }
        try buffer.decodeExtensions("datagram") { (tag, field) throws(DecodingFailure) in
            if tag == Self.clockTag { clock = try field.decodeInteger("clock") }
        }
    }

    private static func decodeMessage(
        of kind: UInt8, from buffer: inout ByteBuffer
    ) throws(DecodingFailure) -> Message {
        guard let kind = Kind(rawValue: kind) else { throw .invalid("kind") }
        if kind == .updates {
            return .updates(source: try buffer.decodeNodeID("source"))
        }
        let sequence = try buffer.decodeInteger(as: UInt64.self, "sequence")
        let source = try buffer.decodeNodeID("source")
        switch kind {
        case .ping:
            let target = try buffer.decodeNodeID("target")
            return .ping(
                sequence: sequence, source: source, target: target, digest: try buffer.decodeInteger("digest"))
        case .pingRequest:
            let target = try buffer.decodeNodeID("target")
            return .pingRequest(
                sequence: sequence, source: source, target: target, address: try GossipAddress(decoding: &buffer))
        case .acknowledgement:
            return .acknowledgement(sequence: sequence, source: source, digest: try buffer.decodeInteger("digest"))
        case .negativeAcknowledgement, .updates:
            return .negativeAcknowledgement(sequence: sequence, source: source)
        }
    }
}
