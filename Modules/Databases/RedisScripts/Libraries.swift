import CLua
import StateMachines

/// The system's libraries, which are loaded when the first script arrives.
enum Libraries {
    /// Why scripts cannot run, or `nil` if they can.
    static let absence = toystore_lua_load().map {
        "scripts need a library that a node lacks: install the Debian package \(String(cString: $0)) on all nodes, "
            + "and restart them"
    }

    /// Returns a SHA-1 in hexadecimal digits. Requires that ``absence`` is `nil`.
    static func sha1(of bytes: ByteBuffer) -> String {
        withUnsafeTemporaryAllocation(of: CChar.self, capacity: 41) { digits in
            guard let start = digits.baseAddress else { return "" }
            bytes.withUnsafeReadableBytes { toystore_sha1($0.baseAddress, $0.count, start) }
            return String(cString: start)
        }
    }
}
