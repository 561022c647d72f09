import CPlatformCalls
import NIOCore

/// Has the system probe a quiet connection. NATs and load balancers then keep it, and it ends if the remote host has
/// gone. They forget a connection after four minutes or more, and Linux would wait for two hours.
package enum TCPKeepalive {
    /// The quiet time before the first probe, in seconds.
    private static let idleSeconds: Int = 120
    /// The time between probes without an answer, in seconds.
    private static let intervalSeconds: Int = 30
    /// The number of probes without an answer that ends the connection.
    private static let probeCount: Int = 4

    /// Switches the probes on for a socket. Call it on the channel's event loop.
    package static func enable(on channel: any Channel) throws {
        let options = channel.syncOptions
        try options?.setOption(.tcpOption(.init(rawValue: toystore_keepalive_idle_option())), value: .init(idleSeconds))
        try options?.setOption(
            .tcpOption(.init(rawValue: toystore_keepalive_interval_option())), value: .init(intervalSeconds))
        try options?.setOption(.tcpOption(.init(rawValue: toystore_keepalive_count_option())), value: .init(probeCount))
        try options?.setOption(.socketOption(.so_keepalive), value: 1)
    }
}
