extension RequestOptions {
    /// Whether R or W is a local quorum.
    package var namesLocalQuorum: Bool { readsLocally || writesLocally }

    /// Creates options with R and W as a user names them.
    package init(readLevel: QuorumLevel? = nil, writeLevel: QuorumLevel?) {
        self.init()
        (self.readLevel, self.writeLevel) = (readLevel, writeLevel)
    }

    /// Creates the options of the read that prepares a write. It stays within the site if the write does.
    package init(readBefore write: RequestOptions) {
        self.init(sloppy: write.sloppy)
        readLevel = write.readLevel ?? (write.writesLocally ? .local : nil)
    }
}
