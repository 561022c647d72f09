import Gossip
import Reaping
import Ring
import StateMachines

// The watches only feed this node's problems. No other decision depends on them.
extension ControlPlane {
    func expireWatches(at now: Instant, into effects: inout Effects<ControlEffect>) {
        for (node, address) in splitWatch.expire(at: now) {
            let cluster = ClusterTag(name: configuration.cluster, clusterID: configuration.ring.clusterID)
            let ping = GossipDatagram.Message.ping(
                sequence: 0, source: own, target: node, digest: membership.epoch.digest)
            effects.emit(
                .send(GossipDatagram(cluster: cluster, message: ping), to: gossip.address(of: node) ?? address))
        }
        // A pause and a member that is down are problems of their own, and the next round after them starts afresh.
        let isBlocked =
            !transfers.reaper.blockers.isEmpty && !transfers.reaper.isPaused
            && !reachability.unreachable.contains { view.ring.index(of: $0) != nil }
        reapingWatch.note(isBlocked: isBlocked, reapedCount: transfers.reaper.reapedCount, at: now)
    }

    func watchForSplit(in datagram: GossipDatagram, at now: Instant) {
        guard case .acknowledgement(_, let source, let digest) = datagram.message else { return }
        splitWatch.heard(digest, from: source, own: membership.epoch.digest, at: now)
    }
}
