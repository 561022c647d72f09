/// What an interface must know of its node to check the quorums and the time of a write.
package struct WriteTerms: Sendable {
    /// The number of owners that a key has now.
    package var owners: Int
    /// The timeout of requests that do not specify one, in nanoseconds.
    package var timeout: Int64

    /// Creates the terms of a node.
    package init(owners: Int, timeout: Int64) {
        self.owners = owners
        self.timeout = timeout
    }
}
