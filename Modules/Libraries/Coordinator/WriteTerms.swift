import StateMachines

/// What an interface must know of its node to check the quorums and the time of a write.
package struct WriteTerms: Sendable {
    /// The number of owners that a key has now.
    package var owners: Int
    /// The timeout of requests that do not specify one, in nanoseconds.
    package var timeout: Int64

    /// Creates the terms of a node, by default of one that is alone.
    package init(owners: Int = 1, timeout: Int64 = RequestOptions.standardTimeout.nanoseconds) {
        self.owners = owners
        self.timeout = timeout
    }
}
