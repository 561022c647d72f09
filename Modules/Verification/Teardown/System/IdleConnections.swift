import Glibc

/// TCP connections to a node that never send anything.
struct IdleConnections: Sendable {
    private var sockets: [Int32] = []

    /// The number of descriptors that are left to this process.
    private static let reserve = 200

    /// Begins to open connections to the first two ports of a host, and does not wait for them. It opens fewer if this
    /// process may not have that many.
    init(_ count: Int, to host: TestHost) {
        guard let address = IPv4Address(host.address) else { return }
        var name = sockaddr_in()
        name.sin_family = sa_family_t(AF_INET)
        name.sin_addr.s_addr = address.number.bigEndian
        for index in 0..<count {
            name.sin_port = UInt16(host.port + index % 2).bigEndian
            let kind = Int32(SOCK_STREAM.rawValue | SOCK_NONBLOCK.rawValue | SOCK_CLOEXEC.rawValue)
            let socket = socket(AF_INET, kind, 0)
            guard socket >= 0 else {
                sockets.suffix(Self.reserve).forEach { Glibc.close($0) }
                sockets.removeLast(min(Self.reserve, sockets.count))
                return
            }
            sockets.append(socket)
            withUnsafePointer(to: name) { pointer in
                pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                    _ = connect(socket, $0, socklen_t(MemoryLayout<sockaddr_in>.size))
                }
            }
        }
    }

    /// Closes all connections. Call it once.
    func close() {
        for socket in sockets {
            Glibc.close(socket)
        }
    }
}
