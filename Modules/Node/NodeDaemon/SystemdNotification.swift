import Glibc
import Logging

/// A message to systemd about the state of the process, for units of `Type=notify` (sd_notify(3)).
enum SystemdNotification {
    /// The unit has started.
    case ready
    /// A line for `systemctl status`.
    case status(String)
    /// The node has begun to stop.
    case stopping

    /// Whether a service manager has asked for messages.
    static var isExpected: Bool { getenv("NOTIFY_SOCKET") != nil }

    private var text: String {
        switch self {
        case .ready: "READY=1"
        // A further line would be another message, and systemd drops those of more than 4 KiB.
        case .status(let text): "STATUS=" + text.prefix(500).prefix { !$0.isNewline }
        case .stopping: "STOPPING=1"
        }
    }

    /// Sends the message if a service manager has asked for it. Never blocks; a failure is only logged.
    func send(logger: Logger) {
        guard let variable = getenv("NOTIFY_SOCKET") else { return }
        let path = String(cString: variable)
        if let code = send(to: path) {
            logger.warning("systemd cannot be notified at \(path), and may wait: \(String(cString: strerror(code)))")
        }
    }

    /// Sends the message as a datagram. Returns the system's error number if that fails.
    private func send(to path: String) -> Int32? {
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        var name = Array(path.utf8)
        guard name.count < MemoryLayout.size(ofValue: address.sun_path) else { return ENAMETOOLONG }
        // An @ stands for the zero byte with which the name of an abstract socket begins.
        if name.first == UInt8(ascii: "@") { name[0] = 0 }
        withUnsafeMutableBytes(of: &address.sun_path) { $0.copyBytes(from: name) }
        let length = socklen_t(MemoryLayout<sa_family_t>.size + name.count)

        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue | SOCK_CLOEXEC.rawValue | SOCK_NONBLOCK.rawValue), 0)
        guard descriptor >= 0 else { return errno }
        defer { close(descriptor) }
        let sent = withUnsafePointer(to: address) { pointer in
            pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                sendto(descriptor, text, text.utf8.count, 0, $0, length)
            }
        }
        return sent < 0 ? errno : nil
    }
}
