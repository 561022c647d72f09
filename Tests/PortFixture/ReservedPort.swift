import Glibc

/// The failure to reserve a port.
package struct ReservationFailure: Error {
    /// The system's error number.
    package let code: Int32
}

/// Returns a TCP port of 127.0.0.1 that the system gives to nobody else until this process ends.
///
/// The port refuses connections, except while a listener with `SO_REUSEADDR` is bound to it. A port that was only
/// closed could be the next one that the system chooses, in any process.
package func reservePort() throws(ReservationFailure) -> Int {
    // The socket stays open, and never listens.
    let descriptor: Int32 = socket(AF_INET, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0)
    var isReusable: Int32 = 1
    var address = sockaddr_in()
    address.sin_family = sa_family_t(AF_INET)
    address.sin_addr.s_addr = INADDR_LOOPBACK.bigEndian
    var size = socklen_t(MemoryLayout<sockaddr_in>.size)
    let isBound: Bool = withUnsafeMutablePointer(to: &address) { pointer in
        pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { name in
            descriptor >= 0 && setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &isReusable, 4) == 0
                && bind(descriptor, name, size) == 0 && getsockname(descriptor, name, &size) == 0
        }
    }
    guard isBound else { throw ReservationFailure(code: errno) }
    return Int(UInt16(bigEndian: address.sin_port))
}
