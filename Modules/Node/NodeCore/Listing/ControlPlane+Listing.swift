import ReplicaHandoff
import Ring
import StateMachines

extension ControlPlane {
    /// Passes an event to the lister.
    func notifyLister(_ event: KeyLister.Event, at now: Instant, into effects: inout Effects<ControlEffect>) {
        lister.receive(event, at: now, into: &listerEffects)
        carryOutListing(at: now, into: &effects)
    }

    func carryOutListing(at now: Instant, into effects: inout Effects<ControlEffect>) {
        guard !listerEffects.isEmpty else { return }
        for effect in listerEffects.takeAll() {
            switch effect {
            case .scan(let scan, own, let epoch, let ticket):
                beginScan(scan, under: epoch, for: .lister(ticket), at: now, into: &effects)
            case .scan(let scan, let node, let epoch, let ticket):
                effects.emit(.handoff(.inspect(.keys(scan), epoch: epoch), to: node, .listing(.lister(ticket))))
            case .exchangeNeeded(let node):
                exchange(with: node, at: now, into: &effects)
            case .reply(let response, let request):
                effects.emit(.answerListing(response, request: request))
            }
        }
    }

    /// Has the store scan its keys, if the requester has the same ring.
    func beginScan(
        _ scan: KeyScan, under epoch: RingEpoch, for requester: ScanRequester, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        guard epoch == view.ring.epoch, scan.partitions.capacity == configuration.ring.partitions else {
            return respond(.differentView(view.ring.epoch), to: requester, at: now, into: &effects)
        }
        guard runningScans < configuration.listing.scanLimit else {
            return respond(.busy, to: requester, at: now, into: &effects)
        }
        runningScans += 1
        effects.emit(.storage(.inspect(.keys(scan)), .listing(requester)))
    }

    /// Passes on the store's answer with the present epoch, because under a later ring than the requester's, this node
    /// may have dropped partitions during the scan.
    func endScan(
        with answer: StorageAnswer, for requester: ScanRequester, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        runningScans -= 1
        guard case .inspected(.keys(var scanned)) = answer else {
            return respond(.failed, to: requester, at: now, into: &effects)
        }
        scanned.epoch = view.ring.epoch
        respond(.inspected(.keys(scanned)), to: requester, at: now, into: &effects)
    }

    /// Passes the response to a scan on to the lister that waits for it.
    func respond(
        _ response: HandoffResponse, to requester: ScanRequester, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        switch requester {
        case .lister(let ticket): notifyLister(.answered(ticket, response), at: now, into: &effects)
        case .peer(let caller): effects.emit(.answerHandoff(response, caller))
        }
    }
}

/// The lister that waits for a scan of keys.
public enum ScanRequester: Hashable, Sendable {
    /// That of this node.
    case lister(ListingTicket)
    /// That of another node.
    case peer(ControlCaller)
}
