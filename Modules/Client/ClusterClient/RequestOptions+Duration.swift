import Coordinator
import StateMachines

extension RequestOptions {
    /// Creates options with a time limit from the request to its response. Nodes accept a millisecond to a minute, and
    /// clamp other values to that range.
    public init(
        read: QuorumSize? = nil, write: QuorumSize? = nil, primaryRead: QuorumSize? = nil,
        primaryWrite: QuorumSize? = nil, durableWrite: QuorumSize? = nil, sloppy: Bool = true, timeout: Duration
    ) {
        self.init(
            read: read, write: write, primaryRead: primaryRead, primaryWrite: primaryWrite, durableWrite: durableWrite,
            sloppy: sloppy, timeout: timeout.nanoseconds)
    }
}
