import StateMachines

/// The address of a member, for datagrams and for the reliable channel: an IP address (IPv4, or IPv6 with or without a
/// zone) and a port.
///
/// The state machine never resolves names: `host` is opaque text, compared byte by byte. A seed may be a host name if
/// the reliable channel resolves it, because seeds never get a datagram.
///
/// Unlike an `Endpoint`, it has an encoding, and its length is bounded.
public struct GossipAddress: Hashable, Sendable {
    /// The maximum length of a host in bytes: an IPv6 address of 45 and a zone with the longest interface name.
    public static let hostByteLimit = 63

    /// The IP address, 1 to ``hostByteLimit`` bytes of UTF-8.
    public let host: String
    /// The port.
    public let port: UInt16

    /// Creates an address, or returns `nil` if `host` is empty or longer than ``hostByteLimit``.
    public init?(host: String, port: UInt16) {
        guard (1...Self.hostByteLimit).contains(host.utf8.count) else { return nil }
        self.host = host
        self.port = port
    }

    /// The address as an `Endpoint`.
    public var endpoint: Endpoint { Endpoint(host: host, port: Int(port)) }
}

extension GossipAddress {
    /// The number of bytes of ``encode(into:)``.
    var encodedByteCount: Int { 1 + host.utf8.count + 2 }

    /// Writes the host with a length prefix, then the port.
    func encode(into buffer: inout ByteBuffer) {
        buffer.writePrefixed(host)
        buffer.writeInteger(port)
    }

    init(decoding buffer: inout ByteBuffer) throws(DecodingFailure) {
        let host = try buffer.decodePrefixedString(limit: Self.hostByteLimit, "host")
        let port = try buffer.decodeInteger(as: UInt16.self, "port")
        guard let address = GossipAddress(host: host, port: port) else { throw .invalid("host") }
        self = address
    }
}

extension GossipAddress: CustomStringConvertible {
    /// `host:port`, with brackets around an IPv6 address.
    public var description: String { endpoint.description }
}
