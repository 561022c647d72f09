import NodeRequests
import ReplicaSync
import Ring
import StateMachines

/// Carries out the effects of this node's ``KeyLister``, and scans the store for the listers of all members.
final class ListingService {
    private let cluster: ClusterState
    private var lister: KeyLister
    private var listerEffects = Effects<KeyLister.Effect>()
    /// The number of scans that the store has not answered yet.
    private var runningScans = 0

    init(_ cluster: ClusterState) {
        self.cluster = cluster
        lister = KeyLister(configuration: cluster.configuration.listing, view: cluster.view)
    }

    var nextDeadline: Instant? { lister.nextDeadline }

    func notify(_ event: KeyLister.Event, at now: Instant, into effects: inout Effects<ControlEffect>) {
        lister.receive(event, at: now, into: &listerEffects)
        carryOut(at: now, into: &effects)
    }

    func expire(at now: Instant, into effects: inout Effects<ControlEffect>) {
        lister.expire(at: now, into: &listerEffects)
        carryOut(at: now, into: &effects)
    }

    /// Has the store scan its keys, if the requester has the same ring.
    func beginScan(
        _ scan: KeyScan, under epoch: RingEpoch, for requester: ScanRequester, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        let ring = cluster.view.ring
        guard epoch == ring.epoch, scan.partitions.capacity == ring.configuration.partitions else {
            return pass(.differentView(ring.epoch), to: requester, at: now, into: &effects)
        }
        guard runningScans < cluster.configuration.listing.scanLimit else {
            return pass(.busy, to: requester, at: now, into: &effects)
        }
        runningScans += 1
        effects.emit(.storage(scan.task, .listing(requester)))
    }

    /// Passes on what the store has found with the present epoch, because under a later ring than the requester's, this
    /// node may have dropped partitions during the scan.
    func endScan(
        with scanned: ScannedKeys?, for requester: ScanRequester, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        runningScans -= 1
        guard var scanned else { return pass(.failed, to: requester, at: now, into: &effects) }
        scanned.epoch = cluster.view.ring.epoch
        pass(.answered(scanned), to: requester, at: now, into: &effects)
    }

    /// Passes the reply to a scan to the lister that waits for it.
    func pass(
        _ reply: PeerReply<ScannedKeys>, to requester: ScanRequester, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        switch requester {
        case .lister(let ticket): notify(.answered(ticket, reply), at: now, into: &effects)
        case .peer(let caller): effects.emit(.answerHandoff(KeyScan.response(with: reply), caller))
        }
    }

    private func carryOut(at now: Instant, into effects: inout Effects<ControlEffect>) {
        for effect in listerEffects.takeAll() {
            switch effect {
            case .scan(let scan, let node, let epoch, let ticket):
                if node == cluster.own {
                    beginScan(scan, under: epoch, for: .lister(ticket), at: now, into: &effects)
                } else {
                    effects.emit(.handoff(scan.request(under: epoch), to: node, .listing(.lister(ticket))))
                }
            case .exchangeNeeded(let node):
                cluster.exchange(with: node, at: now, into: &effects)
            case .reply(let response, let request):
                effects.emit(.answerListing(response, request: request))
            }
        }
    }
}

/// The lister that waits for a scan of keys.
package enum ScanRequester: Hashable, Sendable {
    /// That of this node.
    case lister(ListingTicket)
    /// That of another node.
    case peer(ControlCaller)
}
