import Gossip
import NodeRequests
import PlantedBugs
import Ring
import StateMachines

/// Runs this node's ``SelfCheck``, spreads its result, and keeps the notes of other members (<doc:SickMembers>).
final class SickWatch {
    /// The most peers with which a node compares itself while it is well.
    private static let peerLimit: Int = 16
    /// How long a note holds. A sick member repeats it in each round.
    private static let noteTime: Duration = SelfCheck.roundTime * 6

    var check: SelfCheck = SelfCheck()
    private(set) var list: SickList = SickList()
    private var held: [(note: SickNote, end: Instant)] = [] {
        didSet { list.notes = held.map(\.note).sorted { $0.member < $1.member } }
    }
    private let cluster: ClusterState

    init(_ cluster: ClusterState) {
        self.cluster = cluster
    }

    var nextDeadline: Instant? { check.nextDeadline.orEarlier(held.first?.end) }

    var vitals: Vitals {
        Vitals(
            diskMicroseconds: check.disk.slowest.map { UInt32(clamping: $0 / 1000) },
            unreached: cluster.reachability.unreachable.sorted())
    }

    func receive(_ note: SickNote, at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard note.member != cluster.own, cluster.view.ring.index(of: note.member) != nil else { return }
        hold(note, at: now)
        // If a link fails in one direction only, its far end does not notice that.
        guard !note.unreached.contains(cluster.own), !PlantedBug.sickNoteIsNotPassedOn.isPlanted else { return }
        for member in note.unreached where cluster.view.isReachable(member) {
            cluster.exchange(with: member, carrying: note, at: now, into: &effects)
        }
    }

    func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        while let first = held.first, first.end <= now { held.removeFirst() }
        let view = cluster.view
        // The disk of a new member is busy with transfers.
        guard cluster.startup.hasStarted, view.ownIndex != nil, !cluster.isNew else {
            return check = SelfCheck()
        }
        guard check.advance(lost: lostMembers, at: now) else { return }
        let isSick = check.isDiskSick || !check.unreached.isEmpty
        let note = isSick ? SickNote(of: view.own, isDiskSlow: check.isDiskSick, unreached: check.unreached) : nil
        if let note { hold(note, at: now) }
        let peers = view.ring.members.map(\.id).filter { $0 != view.own && view.isReachable($0) }
        for peer in peers.prefix(isSick ? .max : Self.peerLimit) {
            cluster.exchange(with: peer, carrying: note, at: now, into: &effects)
        }
    }

    private var lostMembers: [NodeID] {
        cluster.reachability.unreachable.filter {
            cluster.gossip.status(of: $0) == .alive && cluster.view.ring.index(of: $0) != nil
        }.sorted()
    }

    private func hold(_ note: SickNote, at now: Instant) {
        held = held.filter { $0.note.member != note.member } + [(note, now.advanced(by: Self.noteTime))]
    }
}
