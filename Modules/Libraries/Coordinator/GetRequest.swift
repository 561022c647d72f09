import StateMachines

/// A read of one key.
public struct GetRequest: Hashable, Sendable {
    /// The key, 1 to 4096 arbitrary bytes.
    public var key: ByteBuffer
    /// R, PR, sloppy or strict, and the timeout.
    public var options: RequestOptions
    /// Whether a sloppy read becomes a strict one if the key has a register. It is not sent to another node.
    package var isStrictForRegisters = false
    /// If the read ``followsRegisters``, when the node has received it, in milliseconds since 1970; `nil` if
    /// the node had read only its own clock.
    package var arrival: UInt64? = 0

    /// Whether the read must not return a vote that may never be chosen.
    package var followsRegisters: Bool { !options.sloppy || isStrictForRegisters }

    /// Creates a read of `key`.
    public init(key: ByteBuffer, options: RequestOptions = RequestOptions()) {
        self.key = key
        self.options = options
    }
}
