import Gossip
import NodeRequests
import PlantedBugs
import Ring
import StateMachines

/// Keeps the round trips to the peers, and follows which members are far from most others (<doc:NearMembers>).
///
/// Each member judges only itself, and announces its verdict ahead of time (``DistanceNotice``). So all nodes choose
/// another coordinator at the same moment.
struct DistanceWatch {
    /// A member is far if its reach is this many times the median.
    private static let farFactor: UInt64 = 4
    /// How long a verdict has to stand, because members do not finish measuring at the same time.
    private static let probation: Duration = .seconds(5)
    /// The least time between two changes of the own reach.
    private static let restTime: Duration = .seconds(30)
    /// What a pause has beside the round trips of a write, in milliseconds: for queues, and for clocks that differ.
    private static let margin: Int64 = 300
    /// The time from the announcement of a verdict to its pause, in milliseconds. A node looks at the announcements
    /// once in each period of gossip.
    private static let lead: UInt64 = 5000
    /// The longest pause, and the longest time before one, in milliseconds.
    private static let limits: (pause: Int64, lead: Int64) = (2000, 30_000)

    private(set) var distances: Distances = Distances()
    /// Never iterated.
    private var peers: [NodeID: RoundTrip] = [:]
    /// The last pause of each member, converted to this node's clock only once, so that it never moves. Never iterated.
    private var pauses: [NodeID: (start: UInt64, times: Range<Instant>)] = [:]
    private var own: DistanceNotice = DistanceNotice()
    private var restsUntil: Instant = .zero
    private var verdict: (isFar: Bool, since: Instant) = (false, .zero)

    mutating func record(_ sample: Int64, to node: NodeID) {
        guard peers[node, default: RoundTrip()].record(sample), let time = peers[node]?.nanoseconds else { return }
        distances.roundTrips[node] = time > 0 ? time : nil
    }

    mutating func keep(where isMember: (NodeID) -> Bool) {
        peers = peers.filter { isMember($0.key) }
        pauses = pauses.filter { isMember($0.key) }
        distances.roundTrips = distances.roundTrips.filter { isMember($0.key) }
    }

    /// Returns the metadata that this node has to announce, if that changes. O(members × log members).
    ///
    /// - Parameter wall: The common time, in milliseconds since 1970.
    mutating func review(_ view: ClusterView, by gossip: SWIM, wall: UInt64, at now: Instant) -> ByteBuffer? {
        (distances.far, distances.changes) = ([], [])
        let (members, before): ([NodeID], DistanceNotice) = (view.ring.members.map(\.id).sorted(), own)
        let notices: [DistanceNotice] = members.map { node in
            node == view.own ? own : DistanceNotice(gossip.member(node)?.metadata ?? ByteBuffer())
        }
        for (node, notice) in zip(members, notices) { follow(notice, of: node, wall: wall, at: now) }
        // A peer that is down keeps its round trip, so that a failure moves no further coordinators.
        let times: [Int64] = members.map { distances.roundTrip(to: $0) / 1_000_000 }.sorted()
        guard let longest = times.last else { return nil }
        if judge(among: notices.map(\.reach), at: now), !isAnnouncing(as: view.own) {
            (own.isFar, own.start) = (verdict.isFar, wall + Self.lead)
            own.pause = UInt32(min(Self.margin + 3 * longest, Self.limits.pause))
        }
        let reach: UInt32 = UInt32(clamping: times[times.count / 2])
        if reach != own.reach, restsUntil <= now { (own.reach, restsUntil) = (reach, now.advanced(by: Self.restTime)) }
        return own == before ? nil : own.metadata
    }

    /// Returns whether a verdict of this node has yet to count.
    func isAnnouncing(as node: NodeID) -> Bool { distances.changes.contains { $0.node == node } }

    /// Returns whether this node has a verdict to announce.
    private mutating func judge(among reaches: [UInt32], at now: Instant) -> Bool {
        let median: UInt64 =
            PlantedBug.distanceIsJudgedAlone.isPlanted ? 0 : UInt64(reaches.sorted()[reaches.count / 2])
        let isFar: Bool = own.reach > 0 && UInt64(own.reach) >= Self.farFactor * median
        if isFar != verdict.isFar { verdict = (isFar, now) }
        return isFar != own.isFar && verdict.since.duration(to: now) >= Self.probation
    }

    private mutating func follow(_ notice: DistanceNotice, of node: NodeID, wall: UInt64, at now: Instant) {
        guard notice.start != 0 else { return }
        if pauses[node]?.start != notice.start {
            let lead: Int64 = Int64(clamping: notice.start) - Int64(clamping: wall)
            let begin = now.advanced(by: .milliseconds(min(max(lead, -Self.limits.pause), Self.limits.lead)))
            let end = begin.advanced(by: .milliseconds(min(Int64(notice.pause), Self.limits.pause)))
            pauses[node] = (notice.start, begin..<end)
        }
        guard let pause = pauses[node]?.times else { return }
        let isPending: Bool = now < pause.upperBound
        if isPending { distances.changes.append(Distances.Change(node: node, pause: pause)) }
        if notice.isFar != isPending { distances.far.append(node) }
    }
}
