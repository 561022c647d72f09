import StateMachines

/// What a member with a secret tells about itself.
package struct MemberSecurity: Hashable, Sendable {
    /// The fingerprints of its secrets, in the order of its file.
    package var secrets: [String]
    package var hasJoinedWithSecret: Bool
    /// When the operator's own certificate expires, in seconds since 1970; `nil` without one.
    package var certificateExpiry: Int64?
    /// Why a changed file is not in use; empty if all are.
    package var fileProblem: String = ""
    package var plaintextUsers: [PlaintextUser] = []
    /// Whether its disk still lacks a ``SealedKey`` under one of its secrets.
    package var isSealing: Bool = false

    package init(secrets: [String], hasJoinedWithSecret: Bool = false) {
        self.secrets = secrets
        self.hasJoinedWithSecret = hasJoinedWithSecret
    }

    package func encode(into buffer: inout ByteBuffer) {
        buffer.writeList(secrets) { $0.writePrefixed($1) }
        buffer.writeFlags(hasJoinedWithSecret, isSealing)
        buffer.writeInteger(certificateExpiry ?? .max)
        buffer.writePrefixed(fileProblem)
        buffer.writeList(plaintextUsers) { $1.encode(into: &$0) }
    }

    package init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        secrets = try buffer.decodeList("secrets") { (buffer) throws(DecodingFailure) in
            try buffer.decodeSentence("fingerprint")
        }
        (hasJoinedWithSecret, isSealing) = try buffer.decodeFlags("joined with a secret")
        let expiry: Int64 = try buffer.decodeInteger("expiry")
        certificateExpiry = expiry == .max ? nil : expiry
        fileProblem = try buffer.decodeSentence("problem")
        plaintextUsers = try buffer.decodeList(
            limit: PlaintextUser.limit, "plaintext users", PlaintextUser.init(decoding:))
    }
}

/// A host that uses one interface of a member without TLS, or has done so in the last hour.
package struct PlaintextUser: Hashable, Sendable {
    /// The most users that a member tells.
    package static let limit: Int = 64
    /// The time without a connection after which a user does not keep TLS from being required, in seconds.
    package static let quietSeconds: UInt64 = 10

    package var host: String
    /// `rpc`, `http` or `redis`.
    package var interface: String
    /// The seconds since its last connection has ended; 0 while it has one.
    package var secondsAgo: UInt64

    package init(host: String, interface: String, secondsAgo: UInt64) {
        self.host = host
        self.interface = interface
        self.secondsAgo = secondsAgo
    }

    package var isActive: Bool { secondsAgo < Self.quietSeconds }

    fileprivate func encode(into buffer: inout ByteBuffer) {
        buffer.writePrefixed(host)
        buffer.writePrefixed(interface)
        buffer.writeVarint(secondsAgo)
    }

    fileprivate init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        host = try buffer.decodeSentence("host")
        interface = try buffer.decodeSentence("interface")
        secondsAgo = try buffer.decodeVarint("seconds")
    }
}
