/// The options of a client's request. For those that are missing, the defaults of the node that
/// receives it apply.
public struct RequestOptions: Hashable, Sendable {
    /// The number of replicas that must answer a read (R).
    public var read: QuorumSize? {
        didSet { if read != nil { readsLocally = false } }
    }
    /// The number of replicas that must acknowledge a write (W).
    public var write: QuorumSize? {
        didSet { if write != nil { writesLocally = false } }
    }
    /// Whether R is a *local quorum*: a majority of the key's owners in the zone of the node that receives the request.
    /// It takes the place of ``read``, so setting one clears the other. PR then counts the owners of that zone too.
    public var readsLocally: Bool = false {
        didSet { if readsLocally { read = nil } }
    }
    /// Whether W is a local quorum. It takes the place of ``write``, so setting one clears the other. PW and DW then
    /// count the owners of that zone too.
    public var writesLocally: Bool = false {
        didSet { if writesLocally { write = nil } }
    }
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
    public static var local: RequestOptions {
        var options: RequestOptions = RequestOptions()
        (options.readsLocally, options.writesLocally) = (true, true)
        return options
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
