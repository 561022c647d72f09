import Gossip
import PlantedBugs
import Ring
import StateMachines

/// Keeps the round trips to the peers, and finds the members that are far from most others (<doc:NearMembers>).
///
/// A member's *reach* is the round trip in which it gets a majority. Each spreads its own as gossip metadata, so all
/// nodes judge by the same numbers.
struct DistanceWatch {
    /// A member is far if its reach is this many times the median.
    private static let farFactor: UInt64 = 4
    /// How long a verdict has to stand before it counts, because members do not finish measuring at the same time.
    private static let probation: Duration = .seconds(5)
    /// The least time between two changes of the own reach.
    private static let restTime: Duration = .seconds(30)

    private(set) var distances: Distances = Distances()
    /// Never iterated.
    private var peers: [NodeID: RoundTrip] = [:]
    /// In milliseconds.
    private var ownReach: UInt32 = 0
    private var restsUntil: Instant = .zero
    private var verdict: (far: [NodeID], since: Instant) = ([], .zero)

    mutating func record(_ sample: Int64, to node: NodeID) {
        guard peers[node, default: RoundTrip()].record(sample), let time = peers[node]?.nanoseconds else { return }
        distances.roundTrips[node] = time > 0 ? time : nil
    }

    mutating func keep(where isMember: (NodeID) -> Bool) {
        peers = peers.filter { isMember($0.key) }
        distances.roundTrips = distances.roundTrips.filter { isMember($0.key) }
    }

    /// Returns the metadata that this node has to announce, if that changes. O(members × log members).
    mutating func review(_ view: ClusterView, by gossip: SWIM, at now: Instant) -> ByteBuffer? {
        guard view.takesShortestWays else {
            distances.far = []
            return nil
        }
        let members: [NodeID] = view.ring.members.map(\.id)
        judge(members.map { $0 == view.own ? ownReach : Self.reach(in: gossip.member($0)) }, of: members, at: now)
        // A peer that is down keeps its round trip, so that a failure moves no further coordinators.
        let times: [Int64] = members.map(distances.roundTrip).sorted()
        let reach = UInt32(clamping: times.isEmpty ? 0 : times[times.count / 2] / 1_000_000)
        guard reach != ownReach, restsUntil <= now else { return nil }
        (ownReach, restsUntil) = (reach, now.advanced(by: Self.restTime))
        return reach == 0 ? ByteBuffer() : ByteBuffer(integer: reach)
    }

    private static func reach(in record: GossipMember?) -> UInt32 {
        record.flatMap { $0.metadata.getInteger(at: $0.metadata.readerIndex) } ?? 0
    }

    private mutating func judge(_ reaches: [UInt32], of members: [NodeID], at now: Instant) {
        let isAbsolute: Bool = reaches.isEmpty || PlantedBug.distanceIsJudgedAlone.isPlanted
        let median = UInt64(isAbsolute ? 0 : reaches.sorted()[reaches.count / 2])
        let far: [NodeID] = zip(members, reaches).filter { $1 > 0 && UInt64($1) >= Self.farFactor * median }.map(\.0)
            .sorted()
        if far != verdict.far { verdict = (far, now) }
        if verdict.since.duration(to: now) >= Self.probation { distances.far = far }
    }
}
