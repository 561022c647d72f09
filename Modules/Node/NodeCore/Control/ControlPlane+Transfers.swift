import Causality
import Hashing
import Reaping
import ReplicaHandoff
import Ring
import StateMachines

extension ControlPlane {
    /// Passes an event to all transfer machines. Each ignores what does not concern it.
    func notifyTransfers(
        _ event: TransferEvent, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        for kind in TransferKind.allCases {
            notify(event, kind, at: now, into: &effects)
        }
        leaveIfHandedOver(into: &effects)
    }

    /// Passes the result of an effect to the machine that had emitted it, and that waits for it.
    func deliverResult(
        of ticket: ControlTicket, at now: Instant, into effects: inout Effects<ControlEffect>,
        _ event: (TransferTicket) -> TransferEvent
    ) {
        guard case .transfer(let kind, let ticket) = ticket else { return }
        notify(event(ticket), kind, at: now, into: &effects)
        leaveIfHandedOver(into: &effects)
    }

    func notify(
        _ event: TransferEvent, _ kind: TransferKind, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        for effect in transfers.receive(event, by: kind, at: now) {
            carryOut(effect, of: kind, at: now, into: &effects)
        }
        followTransfers(at: now, into: &effects)
    }

    func carryOut(
        _ effect: TransferEffect, of kind: TransferKind, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        switch effect {
        case .send(.reap(let request, let epoch), own, let ticket):
            if !serve(request, under: epoch, .transfer(kind, ticket), at: now, into: &effects) {
                notify(.failed(ticket), kind, at: now, into: &effects)
            }
        case .send(let request, let node, let ticket):
            effects.emit(.handoff(request.readable(by: membership[node]), to: node, .transfer(kind, ticket)))
        case .store(.merge(let entries), let ticket):
            merge(entries, .transfer(kind, ticket), at: now, into: &effects)
        case .store(.mergeBulk(let entries, let partitions), let ticket):
            // Partitions that are no longer owned are left out, so that the batch cannot leave strays.
            let owned = partitions.intersection(publisher.latestForTransfers.owned)
            effects.emit(.storage(.mergeBulk(entries, of: owned), .transfer(kind, ticket)))
        case .store(.reaping(.replace(let entries, let others)), let ticket):
            effects.emit(.storage(.reaping(.replace(entries, by: others)), .transfer(kind, ticket)))
            reportStrays(among: others, at: now, into: &effects)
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
            effects.emit(.observe(.relinquished(partitions)))
            amendOwnRecord(into: &effects) { record in
                record.holdings.subtract(partitions)
            }
        case .restored(let partitions):
            effects.emit(.observe(.restored(partitions: partitions.count)))
        case .exchangeNeeded(let node):
            exchange(with: node, at: now, into: &effects)
        case .observe(let observation):
            let name = observation.peer.flatMap { membership[$0]?.name }
            effects.emit(.observe(.repair(observation, name: name)))
            // If only the store was restored, the node's record does not show that.
            if observation == .reaping(.revalidating(hasMissedGenerations: true)), inventory?.mayLackRecords != true,
                isInRing
            {
                handleRollback(at: now, into: &effects)
            }
        }
    }

    /// Carries out an operator's command, and passes it on to the members that can be reached. Their summaries show
    /// whether it has arrived.
    func broadcast(_ command: RepairCommand, at now: Instant, into effects: inout Effects<ControlEffect>) {
        let view = publisher.latestForTransfers
        for node in view.members
        where node != own && view.isReachable(node) && !view.membersWithoutRepair.contains(node) {
            effects.emit(.handoff(.direct(command, epoch: view.epoch), to: node, .transfer(.repair, .ignored)))
        }
        notifyTransfers(.directed(command), at: now, into: &effects)
    }

    /// Has the store load listed strays while they are offered to their owners, because they are dropped next.
    func preloadStrays(in answer: StorageAnswer, _ ticket: ControlTicket, into effects: inout Effects<ControlEffect>) {
        // A few reads cost less than another task.
        guard case .transfer(.outbound, _) = ticket, case .scanned(let entries, _) = answer, entries.count >= 8,
            areStrays(entries), let first = entries.first?.token, let last = entries.last?.token
        else { return }
        effects.emit(.storage(.preload(tokens: first...last), .transfer(.outbound, .ignored)))
    }

    /// Returns whether this node does not hold the partition of listed entries. Then it usually drops them next.
    func areStrays(_ entries: [OfferRequest.Entry]) -> Bool {
        guard let token = entries.first?.token else { return false }
        return !publisher.latestForTransfers.held.contains(configuration.ring.tokenSpace.partition(of: token))
    }

    /// Tells the shards of a new generation, and the store when its last damaged partition was restored, or has left
    /// this node.
    func followTransfers(at now: Instant, into effects: inout Effects<ControlEffect>) {
        if view.generation != transfers.generations.generation { publish(at: now, into: &effects) }
        // The loss is what makes a revalidation begin again after a restart.
        guard inventory?.mayLackRecords == true, transfers.inbound.damaged.isEmpty,
            !transfers.generations.isRevalidating
        else { return }
        inventory?.mayLackRecords = false
        effects.emit(.forgetLoss)
    }

    /// Serves a request of another node under the view that all shards use, not under the latest. Under the latest, a
    /// shard could still acknowledge writes without a new owner after that owner has read this node's copy. The store
    /// carries out tasks in order, after all earlier operations.
    func serve(
        _ request: HandoffRequest, from node: NodeID, _ caller: ControlCaller, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        switch request {
        case .offer, .offerDigest, .deliver: noteHandover(by: node, at: now)
        case .pull, .bulk, .inspect, .direct, .reap: break
        }
        guard !pacer.isPaused || !request.isPaced else {
            return postpone(WaitingRequest(request: request, node: node, caller: caller), into: &effects)
        }
        serveNow(request, from: node, caller, at: now, into: &effects)
    }

    /// Checks a request against the view that all shards use now, and starts its task in the same step.
    func serveNow(
        _ request: HandoffRequest, from node: NodeID, _ caller: ControlCaller, at now: Instant,
        into effects: inout Effects<ControlEffect>
    ) {
        let view = publisher.adopted
        switch request {
        case .pull(let pull) where pull.partitions.capacity == configuration.ring.partitions:
            let task = StorageTask.pull(pull, refused: view.refusals(of: pull, by: node), heldCount: view.held.count)
            effects.emit(.storage(paced(task, at: now), .request(caller)))
            notifyPacer(.worked(byteCount: pull.known.entries.count * Self.knownEntryCost), at: now, into: &effects)
        case .bulk(let bulk) where view.canAnswer(bulk, of: node):
            let task = paced(.bulk(bulk), at: now)
            effects.emit(.storage(task, .request(caller)))
            chargePacer(for: task, at: now, into: &effects)
        case .offer(let offer) where view.canConfirm(offer.partition, at: offer.epoch):
            effects.emit(.storage(.compare(offer), .request(caller)))
        case .offerDigest(let offer) where view.canConfirm(offer.partition, at: offer.epoch):
            effects.emit(.storage(.compareDigest(offer), .request(caller)))
        case .deliver(let entries, _) where !isInStep(entries):
            exchange(with: node, at: now, into: &effects)
            effects.emit(.answerHandoff(.differentView(view.epoch), caller))
        case .deliver(let entries, let epoch)
        where entries.allSatisfy({ view.canConfirm($0.partition(in: view), at: epoch) }):
            merge(entries, .request(caller), at: now, into: &effects)
        case .inspect(let query, _) where view.canAnswer(query):
            effects.emit(.storage(paced(.inspect(query), at: now), .request(caller)))
        case .direct(let command, _):
            notifyTransfers(.directed(command), at: now, into: &effects)
            effects.emit(.answerHandoff(.delivered, caller))
        case .reap(let request, let epoch):
            if !serve(request, under: epoch, .request(caller), at: now, into: &effects) { fallthrough }
        case .pull, .bulk, .offer, .offerDigest, .deliver, .inspect:
            effects.emit(.answerHandoff(.differentView(view.epoch), caller))
        }
    }

    /// Merges entries from another node. Some may belong to a partition that this node no longer owns, because they
    /// were requested or offered under an earlier view.
    private func merge(
        _ entries: [TransferEntry], _ ticket: ControlTicket, at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
        effects.emit(.storage(.merge(entries), ticket))
        reportStrays(among: entries, at: now, into: &effects)
    }

    /// Tells the transfer machines of stored entries whose partitions this node does not own.
    private func reportStrays(
        among entries: [TransferEntry], at now: Instant, into effects: inout Effects<ControlEffect>
    ) {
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
    /// Whether the request reads enough to wait for the end of a pause.
    fileprivate var isPaced: Bool {
        switch self {
        case .pull, .bulk, .inspect(.cells, _), .inspect(.list, _), .inspect(.load, _): true
        case .offer, .offerDigest, .deliver, .inspect, .direct, .reap: false
        }
    }

    /// Leaves out what a member of an earlier release cannot read. It then sends known entries too.
    fileprivate func readable(by member: Member?) -> HandoffRequest {
        guard case .pull(var request) = self, let member, !Release.readsExtensions(member.softwareVersion) else {
            return self
        }
        request.known = KnownEntries()
        return .pull(request)
    }
}
