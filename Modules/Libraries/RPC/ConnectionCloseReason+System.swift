import CPlatformCalls
import NIOCore
import NIOPosix

// Operating system errors as messages for users: what happened, the likely cause, and what to do.
extension ConnectionCloseReason {
    /// Creates the reason for a failed connection attempt from NIO's error.
    init(connecting error: any Error, toApplication: Bool = false) {
        switch error {
        case let error as IOError where error.errnoCode == ECONNREFUSED && toApplication:
            self = .transport("connection refused: nothing listens at that address and port")
        case let reason as ConnectionCloseReason:
            self = reason
        case ChannelError.connectTimeout:
            self = .connectTimeout
        case let error as NIOConnectionError:
            // There is one error for each address of the host: report the last.
            if let last = error.connectionErrors.last {
                self.init(connecting: last.error, toApplication: toApplication)
            } else {
                self = .unknownHost(error.host)
            }
        default:
            self.init(of: error)
        }
    }

    static func unknownHost(_ name: String) -> Self {
        .transport("cannot resolve the host name \(name): check its spelling and DNS")
    }

    static func slowNameServer(for name: String) -> Self {
        .transport("cannot resolve the host name \(name): the name server has not answered in time")
    }

    /// Creates the reason for the end of a channel from its error.
    init(of error: any Error) {
        guard let code = (error as? IOError)?.errnoCode else {
            self = .transport("\(error)")
            return
        }
        self = .transport(Self.words(of: code))
    }

    /// Returns the message for an `errno` value.
    static func words(of code: Int32) -> String {
        switch code {
        case ECONNREFUSED:
            "connection refused: is a node running there, and is that its port?"
        case ECONNRESET, EPIPE, ECONNABORTED:
            "connection reset: the remote process has ended, or something on the network dropped the connection"
        case EHOSTUNREACH, ENETUNREACH, EHOSTDOWN, ENETDOWN:
            "no route to the host: check the address and the network"
        case ETIMEDOUT:
            "the host does not respond: check the address, the network and its firewalls"
        case EADDRNOTAVAIL:
            "no local address or port is free for another outgoing connection"
        case EACCES, EPERM:
            "not permitted: check the firewall of this host"
        case EMFILE, ENFILE:
            "too many open files: raise the limit (ulimit -n), or open fewer connections"
        case ENOBUFS, ENOMEM:
            "the system is out of memory for connections"
        default:
            "\(String(cString: toystore_error_text(code))) (error \(code))"
        }
    }
}
