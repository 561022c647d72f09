import CPlatformCalls
import NIOCore
import StateMachines

/// Why a node cannot listen. The description says what happened, and what to do.
public struct ListenFailure: Error, Hashable, Sendable {
    /// The listeners of a node.
    public enum Listener: Hashable, Sendable {
        /// The TCP listener for other nodes and clients.
        case rpc
        /// The UDP socket of the gossip.
        case gossip
        /// The HTTP API.
        case http
        /// The Redis protocol.
        case redis
    }

    /// The causes that the system reports.
    public enum Reason: Hashable, Sendable {
        /// Another process, or another node in this process, uses the port.
        case portInUse
        /// No network interface of this host has the address.
        case addressNotAvailable
        /// The user may not listen on this port.
        case permissionDenied
        /// The host name does not resolve.
        case unknownHost
        /// Any other reason, as the system describes it.
        case other(String)
    }

    /// The listener that could not start.
    public let listener: Listener
    /// The address and port that could not be bound.
    public let endpoint: Endpoint
    /// The cause.
    public let reason: Reason
    /// Whether the listener is an application's own, to which the flags of a node mean nothing.
    package var isOfApplication: Bool = false

    /// Creates the failure for the error of an attempt to bind.
    package init(_ error: any Error, of listener: Listener, at endpoint: Endpoint) {
        self.listener = listener
        self.endpoint = endpoint
        switch error {
        case let error as IOError where error.errnoCode == EADDRINUSE: reason = .portInUse
        case let error as IOError where error.errnoCode == EADDRNOTAVAIL: reason = .addressNotAvailable
        case let error as IOError where error.errnoCode == EACCES || error.errnoCode == EPERM:
            reason = .permissionDenied
        case SocketAddressError.unknown: reason = .unknownHost
        default: reason = .other("\(error)")
        }
    }
}

extension ListenFailure: CustomStringConvertible {
    /// A message for users.
    public var description: String {
        let (purpose, flag) =
            switch listener {
            case .rpc: ("listen", "--port")
            case .gossip: ("receive gossip over UDP", "--port")
            case .http: ("serve HTTP", "--http-port (0 disables HTTP)")
            case .redis: ("serve the Redis protocol", "--redis-port (0 disables the protocol)")
            }
        return description(of: purpose, flag: flag)
    }

    /// Returns the message for a listener with another purpose and flag.
    package func description(of purpose: String, flag: String) -> String {
        let withFlag: String = isOfApplication ? "" : " with \(flag)"
        let explanation =
            switch reason {
            case .portInUse:
                "port \(endpoint.port) is in use by another process. "
                    + "Stop that process, or choose another port\(withFlag)."
            case .addressNotAvailable where isOfApplication: "no network interface of this host has that address."
            case .addressNotAvailable:
                "no network interface of this host has that address. "
                    + "Choose one with --host; if others reach the node at another address, name that with --advertise."
            case .permissionDenied:
                "permission denied. Choose a port from 1024 up\(withFlag), or allow the process to bind lower ones."
            case .unknownHost: "the name does not resolve. Check its spelling and DNS, or use an IP address."
            case .other(let text): text
            }
        return "cannot \(purpose) on \(endpoint): \(explanation)"
    }
}
