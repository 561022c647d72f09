import Hashing
import ReplicaHandoff
import Ring
import StateMachines

extension ControlPlane {
    /// Passes an event to all transfer machines. Each ignores what does not concern it.
    mutating func notifyTransfers(
        _ event: TransferEvent, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        for kind in TransferKind.allCases {
            notify(event, kind, at: now, into: &effects)
        }
        leaveIfHandedOver(into: &effects)
    }

    /// Passes the result of an effect to the machine that had emitted it, and that waits for it.
    mutating func deliverResult(
        of ticket: ControlTicket, at now: Instant, into effects: inout Effects<ControlEffect>,
        _ event: (TransferTicket) -> TransferEvent
    ) {
        guard case .transfer(let kind, let ticket) = ticket else { return }
        notify(event(ticket), kind, at: now, into: &effects)
        leaveIfHandedOver(into: &effects)
    }

    private mutating func notify(
        _ event: TransferEvent, _ kind: TransferKind, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        for effect in transfers.receive(event, by: kind, at: now) {
            carryOut(effect, of: kind, at: now, into: &effects)
        }
        forgetLossIfRestored(into: &effects)
    }

    mutating func carryOut(
        _ effect: TransferEffect, of kind: TransferKind, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        switch effect {
        case .send(let request, let node, let ticket):
            effects.emit(.handoff(request.readable(by: membership[node]), to: node, .transfer(kind, ticket)))
        case .store(.merge(let entries), let ticket):
            merge(entries, .transfer(kind, ticket), at: now, into: &effects)
        case .store(let task, let ticket):
            effects.emit(.storage(kind == .inbound ? task : paced(task, at: now), .transfer(kind, ticket)))
        case .claim(let partitions):
            effects.emit(.observe(.acquired(partitions: partitions.count)))
            amendOwnRecord(into: &effects) { record in
                record.holdings.formUnion(partitions)
            }
        case .relinquish(let partitions):
            // A pending change may contradict this. The machine repeats the effect under the next view.
            guard durableMembership.isOnDisk else { return }
            effects.emit(.observe(.relinquished(partitions: partitions.count)))
            amendOwnRecord(into: &effects) { record in
                record.holdings.subtract(partitions)
            }
        case .restored(let partitions):
            effects.emit(.observe(.restored(partitions: partitions.count)))
        case .exchangeNeeded(let node):
            exchange(with: node, at: now, into: &effects)
        }
    }

    /// Tells the store when its last damaged partition was restored, or is no longer on this node.
    mutating func forgetLossIfRestored(into effects: inout Effects<ControlEffect>) {
        guard hasLoss, transfers.inbound.damaged.isEmpty else { return }
        hasLoss = false
        effects.emit(.forgetLoss)
    }

    /// Serves a request of another node under the view that all shards use, not under the latest. Under the latest, a
    /// shard could still acknowledge writes without a new owner after that owner has read this node's copy. The store
    /// carries out tasks in order, after all earlier operations.
    mutating func serve(
        _ request: HandoffRequest, from node: NodeID, _ caller: ControlCaller, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        let view = publisher.adopted
        switch request {
        case .pull(let pull) where pull.partitions.capacity == configuration.ring.partitions:
            admit(WaitingPull(request: pull, node: node, caller: caller), at: now, into: &effects)
        case .offer(let offer) where view.canConfirm(offer.partition, at: offer.epoch):
            effects.emit(.storage(.compare(offer), .request(caller)))
        case .deliver(let entries, let epoch)
        where entries.allSatisfy({ view.canConfirm($0.partition(in: view), at: epoch) }):
            merge(entries, .request(caller), at: now, into: &effects)
        case .pull, .offer, .deliver:
            effects.emit(.answerHandoff(.differentView(view.epoch), caller))
        }
    }

    /// Merges entries from another node. Some may belong to a partition that this node no longer owns, because they
    /// were requested or offered under an earlier view.
    private mutating func merge(
        _ entries: [TransferEntry], _ ticket: ControlTicket, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        effects.emit(.storage(.merge(entries), ticket))
        let view = publisher.latestForTransfers
        var partitions = PartitionSet.none(of: view.partitionCount)
        for entry in entries {
            partitions.insert(entry.partition(in: view))
        }
        for partition in partitions where !view.owned.contains(partition) {
            notifyTransfers(.storedWithoutOwning(partition), at: now, into: &effects)
        }
    }
}

extension TransferEntry {
    fileprivate func partition(in view: TransferView) -> PartitionID {
        view.tokenSpace.partition(of: view.tokenSpace.token(of: key).value)
    }
}

extension HandoffRequest {
    /// Leaves out what a member of an earlier release cannot read. It then sends known entries too.
    fileprivate func readable(by member: Member?) -> HandoffRequest {
        guard case .pull(var request) = self, let member, !Release.readsExtensions(member.softwareVersion) else {
            return self
        }
        request.known = KnownEntries()
        return .pull(request)
    }
}

extension HandoffResponse {
    /// The answer to another node's request, from the result of its storage task.
    init(_ answer: StorageAnswer) {
        self =
            switch answer {
            case .pulled(let batch): .pulled(batch)
            case .missing(let indices): .wanted(indices)
            case .done: .delivered
            case .scanned, .loaded, .hints, .failed: .failed
            }
    }
}
