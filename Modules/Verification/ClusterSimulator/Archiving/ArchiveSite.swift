import Causality
import ClusterArchive
import Histories
import KeyQueries
import NodeRequests
import StateMachines

/// What archivers need besides a ``TableCluster``: in a whole cluster, or in an ``ArchiveDrill``.
protocol ArchiveSite: AnyObject {
    /// Whether the faults have kept to the conditions under which groups promise something.
    var isJudged: Bool { get }
    /// Returns the role of a node that neither an election nor a fault has made active.
    func role(of node: Int) -> Archiver.Role
    /// Returns the view with which a node takes part in the election; `nil` at a site without one.
    func view(at node: Int) -> ClusterView?
    func condition(at node: Int) -> ClusterCondition
    func time(at node: Int) -> CommonTime
    /// Returns the nanoseconds for which a process stays paused.
    func pause(of node: Int) -> Int64
    func perform(_ query: KeyQuery, at node: Int, then next: @escaping (QueryAnswer) -> Void)
    /// Judges the plain keys of a point that was made in a span of time.
    func judge(_ keys: [ByteBuffer: Object], madeIn span: TimeSpan) throws(Violation)
    /// Adds a line to the story of the run.
    func report(_ what: String)
}

/// Nanoseconds since the beginning of a run.
typealias TimeSpan = ClosedRange<Int64>

extension TimeSpan {
    var text: String { "\(Instant(nanoseconds: lowerBound)) to \(Instant(nanoseconds: upperBound))" }
}
