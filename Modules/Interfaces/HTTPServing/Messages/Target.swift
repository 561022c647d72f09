/// The parts of a request's target.
package struct Target: Equatable, Sendable {
    package let path: Substring
    package let query: Substring?
    /// The host and port of a target in absolute form.
    package let authority: Substring?

    /// Parses a target in origin form (`/path?query`) or absolute form (`http://host/path?query`), which a server must
    /// accept too (RFC 9112, section 3.2.2).
    package init(_ target: String) {
        var rest = target[...]
        var authority: Substring?
        if target.utf8.first != UInt8(ascii: "/"), let scheme = target.firstRange(of: "://") {
            let named = target[scheme.upperBound...]
            let end = named.firstIndex { $0 == "/" || $0 == "?" } ?? named.endIndex
            authority = named[..<end]
            rest = end == named.endIndex ? "/" : named[end...]
        }
        self.authority = authority
        guard let mark = rest.utf8.firstIndex(of: UInt8(ascii: "?")) else {
            path = rest
            query = nil
            return
        }
        path = rest[..<mark]
        query = rest[rest.utf8.index(after: mark)...]
    }
}
