/// The requests that a member has received from clients, and how long they took.
///
/// The counts only grow while the member runs, so the difference between two reports gives a rate.
public struct MemberLoad: Hashable, Sendable, Codable {
    /// The number of reads since the member started.
    public var gets = 0
    /// The number of writes and deletes since the member started.
    public var puts = 0
    /// The number of both that the cluster could not serve. Invalid requests and unmet preconditions do not count.
    public var failures = 0
    /// The median latency of the requests of about the last ten seconds, in microseconds. Absent if there were none.
    public var p50Microseconds: Int?
    /// Their 99th percentile, in microseconds. Absent if there were none.
    public var p99Microseconds: Int?

    /// Creates the load of a member that has had no request.
    public init() {}
}
