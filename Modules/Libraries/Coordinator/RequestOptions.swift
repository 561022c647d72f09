/// The options of a client's request. For those that are missing, the defaults of the node that
/// receives it apply.
public struct RequestOptions: Hashable, Sendable {
    /// The number of replicas that must answer a read (R).
    public var read: QuorumSize?
    /// The number of replicas that must acknowledge a write (W).
    public var write: QuorumSize?
    /// The number of owners among the replicas that answer (PR).
    public var primaryRead: QuorumSize?
    /// The number of owners among the replicas that acknowledge (PW).
    public var primaryWrite: QuorumSize?
    /// The number of replicas that must have the write on disk (DW).
    public var durableWrite: QuorumSize?
    /// Whether fallbacks can replace owners that cannot be reached. If not, a read also waits until R holders have
    /// everything that it returns, so that with a majority no later read returns less.
    public var sloppy: Bool
    /// The time from the arrival of the request to the reply in nanoseconds; `nil` for the default.
    public var timeout: Int64?

    /// The timeout of a request that does not set one, unless its node or client is configured with another.
    public static let standardTimeout: Duration = .seconds(5)
    /// The longest timeout that a node accepts.
    public static let timeoutLimit: Duration = .seconds(60)

    /// The options with local quorums for reads and writes.
    public static var local: RequestOptions { RequestOptions(read: .local, write: .local) }

    /// Whether ``read`` is ``QuorumSize/local``. Turning it off leaves R to the node.
    public var readsLocally: Bool {
        get { read == .local }
        set { if newValue != readsLocally { read = newValue ? .local : nil } }
    }

    /// Whether ``write`` is ``QuorumSize/local``. Turning it off leaves W to the node.
    public var writesLocally: Bool {
        get { write == .local }
        set { if newValue != writesLocally { write = newValue ? .local : nil } }
    }

    /// Creates options, by default without any value.
    public init(
        read: QuorumSize? = nil, write: QuorumSize? = nil, primaryRead: QuorumSize? = nil,
        primaryWrite: QuorumSize? = nil, durableWrite: QuorumSize? = nil, sloppy: Bool = true, timeout: Int64? = nil
    ) {
        self.read = read
        self.write = write
        self.primaryRead = primaryRead
        self.primaryWrite = primaryWrite
        self.durableWrite = durableWrite
        self.sloppy = sloppy
        self.timeout = timeout
    }
}

extension RequestOptions {
    /// Creates the options of the read that prepares a write. It stays within the site if the write does.
    package init(readBefore write: RequestOptions) {
        self.init(read: write.read ?? (write.writesLocally ? .local : nil), sloppy: write.sloppy)
    }

    /// Applies a node's `--read local`. A request that names only PR means all owners by it, and so is not changed.
    package mutating func readLocallyByDefault() {
        if read == nil, primaryRead == nil { read = .local }
    }

    /// Applies a node's `--write local`, unless the request names W, PW or DW.
    package mutating func writeLocallyByDefault() {
        if write == nil, primaryWrite == nil, durableWrite == nil { write = .local }
    }
}
