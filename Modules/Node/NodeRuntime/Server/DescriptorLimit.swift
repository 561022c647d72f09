import Glibc

/// The number of files and sockets that this process may have open at the same time.
package enum DescriptorLimit {
    /// The current limit.
    package static var current: Int { read().map { Int(clamping: $0.rlim_cur) } ?? 1024 }

    /// Raises the limit as far as the system allows, and returns the new one.
    ///
    /// Linux starts processes with a limit of 1,024, for old programs that use `select`, but allows them to raise it.
    package static func raise() -> Int {
        if var limits = read(), limits.rlim_cur < limits.rlim_max {
            limits.rlim_cur = limits.rlim_max
            // If this fails, the old limit remains, and is returned.
            _ = setrlimit(resource, &limits)
        }
        return current
    }

    /// Returns the lowest limit with which a node can run. Each event loop has three descriptors, and connections to
    /// other nodes. The rest is for the store, the log and a few clients.
    static func minimum(eventLoops: Int) -> Int { 96 + 8 * eventLoops }

    /// The number of clients that may be connected. The other half of the descriptors is for the store, other nodes,
    /// and connections that are being opened or closed.
    static var clientLimit: Int { min(current / 2, 16_384) }

    // `getrlimit` takes an `Int32`, but Glibc declares the constant as an enumeration.
    private static let resource = Int32(RLIMIT_NOFILE.rawValue)

    private static func read() -> rlimit? {
        var limits = rlimit()
        return getrlimit(resource, &limits) == 0 ? limits : nil
    }
}
