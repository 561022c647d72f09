/// What an interface must know of its node to choose between an atomic operation and a plain write.
package struct WriteTerms: Sendable {
    /// The number of owners that a key has now.
    package var owners: Int
    /// W for requests that do not specify it.
    package var write: QuorumSize
    /// The timeout of requests that do not specify one, in nanoseconds.
    package var timeout: Int64

    /// Creates the terms of a node.
    package init(owners: Int, write: QuorumSize, timeout: Int64) {
        self.owners = owners
        self.write = write
        self.timeout = timeout
    }
}
