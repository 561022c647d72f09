import HTTPServing
import NIOCore
import NIOHTTP1

/// Decides which host names requests may use for this node, and which web pages may use it.
///
/// A browser sends requests for any page that it shows, even to a node on the visitor's own machine. Two fields reveal
/// a foreign page: `Origin`, which the browser sets and the page cannot change, and `Host`, which has the page's own
/// name if that was made to resolve to this machine (DNS rebinding). An IP address in `Host` cannot be such a name.
struct HTTPAccess: Sendable {
    private let hosts: Set<String>
    private let origins: Set<String>
    private let refusals: RefusalReports

    /// Allows these host names, besides `localhost` and every IP address, and pages of these
    /// origins (`https://host:port`). `onRefusal` gets the first few distinct reasons for which others are refused.
    init(hosts: [String], origins: [String], onRefusal: @escaping @Sendable (String) -> Void) {
        refusals = RefusalReports(to: onRefusal)
        self.hosts = Set(hosts.map { Self.name(of: $0[...]) })
        self.origins = Set(origins.map(Self.normalized))
    }

    /// Checks whether a request is allowed. Returns the foreign origin whose page may read the response, or `nil` if
    /// the request does not come from a page, or comes from a page of this node.
    ///
    /// `isOpen` is set for health checks and for the calls of AWS's SDKs, which may use any host name.
    func check(_ head: RequestHead, isOpen: Bool) throws(Problem) -> String? {
        // The authority in the target takes precedence over Host (RFC 9112, section 3.2.2).
        let authority = (head.target.authority ?? head.host?[...]) ?? ""
        if !isOpen, !authority.isEmpty, !allows(authority) {
            throw refusal(
                "foreign-host",
                "this node does not accept the host name \(Self.name(of: authority)): allow it with --allow-host, or use an address"
            )
        }
        guard let origin = head.origin else { return nil }
        let normalized = Self.normalized(origin)
        if normalized == Self.normalized("http://\(authority)") || normalized == Self.normalized("https://\(authority)")
        {
            return nil
        }
        guard origins.contains(normalized) else {
            // The dashboard's files are public. Behind a proxy that changes Host, it has to load to show the remedy.
            if head.method.isSafe, head.method != .OPTIONS, DashboardFile.at(head.target.path) != nil { return nil }
            throw refusal(
                "foreign-origin",
                "web pages of \(origin) may not use this node: allow them with --allow-origin, or if that is a proxy "
                    + "for this node, have it pass on the browser's Host (nginx: proxy_set_header Host $http_host)")
        }
        return origin
    }

    /// Returns whether the URL of a page has an allowed origin. A page can hide its URL, but not claim another origin.
    func allows(page: String?) -> Bool {
        guard let page, !origins.isEmpty else { return false }
        let parts: [Substring] = page.split(separator: "/", maxSplits: 3, omittingEmptySubsequences: false)
        return origins.contains(Self.normalized(parts.prefix(3).joined(separator: "/")))
    }

    private func refusal(_ kind: String, _ reason: String) -> Problem {
        refusals.add(reason)
        return Problem(.forbidden, kind, reason)
    }

    private func allows(_ authority: Substring) -> Bool {
        let name = Self.name(of: authority)
        return name == "localhost" || hosts.contains(name) || Self.isAddress(name)
    }

    /// Returns the host of `host:port` in lower case, without brackets or a trailing dot.
    static func name(of authority: Substring) -> String {
        var name: Substring.UTF8View = authority.utf8
        if name.first == UInt8(ascii: "["), let end = name.firstIndex(of: UInt8(ascii: "]")) {
            name = name[..<end].dropFirst()
        } else if let colon = name.firstIndex(of: UInt8(ascii: ":")), name.lastIndex(of: UInt8(ascii: ":")) == colon {
            name = name[..<colon]
        }
        return String(Substring(name.last == UInt8(ascii: ".") ? name.dropLast() : name)).lowercased()
    }

    private static func isAddress(_ name: String) -> Bool {
        // Runs for most requests, and few names begin with a digit.
        guard let first = name.utf8.first, (UInt8(ascii: "0")...UInt8(ascii: "9")).contains(first) || name.contains(":")
        else { return false }
        return (try? SocketAddress(ipAddress: name, port: 0)) != nil
    }

    /// Normalizes an origin: lower case, without the scheme's default port.
    private static func normalized(_ origin: String) -> String {
        let origin = origin.lowercased()
        for (scheme, port) in [("http://", ":80"), ("https://", ":443")]
        where origin.hasPrefix(scheme) && origin.hasSuffix(port) {
            return String(origin.dropLast(port.count))
        }
        return origin.last == "/" ? String(origin.dropLast()) : origin
    }
}
