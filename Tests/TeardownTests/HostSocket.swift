import Glibc
import Testing

@testable import Teardown

/// An IPv4 socket of a host of a ``SwitchedNetwork``. Reading ends with an error after a time limit.
final class HostSocket {
    enum Kind { case tcp, udp }

    let descriptor: Int32

    private init(descriptor: Int32) {
        self.descriptor = descriptor
    }

    /// Creates a socket, on the clients' side if `host` is `nil`. Waits at most this long for each answer.
    init(_ kind: Kind, on host: Int?, milliseconds: Int = 10_000) throws {
        let kind = Int32((kind == .tcp ? SOCK_STREAM : SOCK_DGRAM).rawValue) | O_CLOEXEC
        if let host {
            // A socket stays in the network namespace in which it was created. Swift's Glibc does not have setns.
            typealias EnterNamespace = @convention(c) (Int32, Int32) -> Int32
            let setns = unsafeBitCast(try #require(dlsym(nil, "setns")), to: EnterNamespace.self)
            let home = open("/proc/thread-self/ns/net", O_RDONLY | O_CLOEXEC)
            let namespace = open("\(Sandbox.namespaceFolder)/n\(host + 1)", O_RDONLY | O_CLOEXEC)
            defer {
                close(namespace)
                close(home)
            }
            try #require(setns(namespace, 0) == 0)
            descriptor = socket(AF_INET, kind, 0)
            try #require(setns(home, 0) == 0)
        } else {
            descriptor = socket(AF_INET, kind, 0)
        }
        setLimit(milliseconds)
    }

    deinit { close(descriptor) }

    func setLimit(_ milliseconds: Int) {
        var limit = timeval(tv_sec: milliseconds / 1000, tv_usec: milliseconds % 1000 * 1000)
        for option in [SO_RCVTIMEO, SO_SNDTIMEO] {
            setsockopt(descriptor, SOL_SOCKET, option, &limit, socklen_t(MemoryLayout<timeval>.size))
        }
    }

    /// The port at which the socket receives.
    var port: Int {
        var name = sockaddr_in()
        var size = socklen_t(MemoryLayout<sockaddr_in>.size)
        _ = withUnsafeMutablePointer(to: &name) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) { getsockname(descriptor, $0, &size) }
        }
        return Int(UInt16(bigEndian: name.sin_port))
    }

    /// Receives at a port of any address of the host; 0 for any free port.
    func listen(at port: UInt16, backlog: Int32? = nil) throws {
        var yes: Int32 = 1
        setsockopt(descriptor, SOL_SOCKET, SO_REUSEADDR, &yes, 4)
        try #require(withAddress(IPv4Address(0, 0, 0, 0), port) { bind(descriptor, $0, $1) } == 0)
        if let backlog { try #require(Glibc.listen(descriptor, backlog) == 0) }
    }

    /// Connects, and returns 0 or the error.
    func connect(to address: String, _ port: UInt16) throws -> Int32 {
        try withAddress(#require(IPv4Address(address)), port) { Glibc.connect(descriptor, $0, $1) } == 0 ? 0 : errno
    }

    func accept() throws -> HostSocket {
        let connection = uninterrupted { Glibc.accept(descriptor, nil, nil) }
        try #require(connection >= 0)
        let socket = HostSocket(descriptor: connection)
        socket.setLimit(10_000)
        return socket
    }

    /// Sends a short message, and returns 0 or the error.
    func send(_ text: String) -> Int32 {
        Glibc.send(descriptor, text, text.utf8.count, Int32(MSG_NOSIGNAL)) >= 0 ? 0 : errno
    }

    /// Returns the next message, or `nil` after the time limit or an error, which is then in `errno`.
    func receive() -> String? {
        var buffer = [UInt8](repeating: 0, count: 2000)
        let count = uninterrupted { recv(descriptor, &buffer, buffer.count, 0) }
        return count < 0 ? nil : String(decoding: buffer[..<count], as: UTF8.self)
    }

    private func withAddress(
        _ address: IPv4Address, _ port: UInt16, _ body: (UnsafePointer<sockaddr>, socklen_t) -> Int32
    ) -> Int32 {
        var name = sockaddr_in()
        name.sin_family = sa_family_t(AF_INET)
        name.sin_port = port.bigEndian
        name.sin_addr.s_addr = address.number.bigEndian
        return withUnsafePointer(to: name) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                body($0, socklen_t(MemoryLayout<sockaddr_in>.size))
            }
        }
    }
}

/// Makes a system call, and resumes it if a signal interrupts it. Linux does not resume the calls of a socket with a
/// time limit, not even after the process was only stopped and continued (signal(7)).
func uninterrupted<Result: SignedInteger>(_ call: () -> Result) -> Result {
    while true {
        let result = call()
        if result >= 0 || errno != EINTR { return result }
    }
}
