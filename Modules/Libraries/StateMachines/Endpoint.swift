/// The address of a node or a listener: a host and a port.
///
/// All modules use this type, from the settings to the sockets. Only gossip has its own, `GossipAddress`, which has an
/// encoding and a bounded length.
public struct Endpoint: Hashable, Sendable {
    /// A host name, or an IPv4 or IPv6 address without brackets.
    public let host: String
    /// A port from 0 to ``portLimit``. With 0, which only listeners may use, the system chooses the port.
    public let port: Int

    /// The default host of a node, which is also the default host that clients contact.
    public static let standardHost = "127.0.0.1"
    /// The default base port of a node.
    public static let standardPort = 7400
    /// The highest port.
    public static let portLimit = 65_535

    /// Creates an endpoint without checking the host or the port.
    public init(host: String, port: Int = Self.standardPort) {
        self.host = host
        self.port = port
    }

    /// Returns whether a text can be the host of an endpoint: 1 to 255 letters, digits and `.-_`, or an IPv6 address,
    /// with its zone if it has one. A text with a single colon is a host with a port, and so not a host.
    public static func isHost(_ text: some StringProtocol) -> Bool {
        let colons = text.utf8.count { $0 == UInt8(ascii: ":") }
        return (1...255).contains(text.utf8.count) && colons != 1
            && text.unicodeScalars.allSatisfy { scalar in
                switch scalar {
                case "a"..."z", "A"..."Z", "0"..."9", ".", "-", "_": true
                case ":", "%": colons > 1
                default: false
                }
            }
    }
}

extension Endpoint: LosslessStringConvertible {
    /// Parses `HOST`, `HOST:PORT`, `[IPV6]:PORT` or an IPv6 address without brackets; returns `nil` for anything else.
    /// The default port is ``standardPort``, and 0 is invalid.
    public init?(_ text: String) {
        var host = text[...]
        var port: Substring?
        if text.hasPrefix("[") {
            guard let end = text.firstIndex(of: "]") else { return nil }
            host = text[..<end].dropFirst()
            let rest = text[end...].dropFirst()
            guard host.contains(":"), rest.isEmpty || rest.hasPrefix(":") else { return nil }
            port = rest.isEmpty ? nil : rest.dropFirst()
        } else if let colon = text.firstIndex(of: ":"), text.lastIndex(of: ":") == colon {
            host = text[..<colon]
            port = text[colon...].dropFirst()
        }
        // Each number has only one text form, without a sign or leading zeros.
        let number = port.map { digits in Int(digits).flatMap { String($0) == digits ? $0 : nil } } ?? Self.standardPort
        guard Self.isHost(host), let number, (1...Self.portLimit).contains(number) else { return nil }
        self.init(host: String(host), port: number)
    }

    /// `host:port`, with brackets around an IPv6 address.
    public var description: String { host.contains(":") ? "[\(host)]:\(port)" : "\(host):\(port)" }
}
