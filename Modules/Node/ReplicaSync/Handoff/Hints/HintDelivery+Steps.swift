import Causality
import Hashing
import PlantedBugs
import Ring
import StateMachines

extension HintDelivery {
    var activeCount: Int {
        recipients.indices.count { recipients[$0].isActive }
    }

    /// Returns whether a recipient that is not active may become so.
    func hasSlot(for recipient: NodeID) -> Bool {
        guard activeCount < configuration.concurrency else { return false }
        guard let view, view.isDistant(recipient) else { return true }
        return !recipients.indices.contains { recipients[$0].isActive && view.isDistant(recipients[$0].id) }
    }

    /// Returns whether there is something to do for a recipient, apart from backoff and throttling: it can be reached,
    /// or it has left the ring, so that its hints can be deleted.
    func canProceed(_ recipient: HintRecipient) -> Bool {
        guard recipient.hasWork, let view else { return false }
        if PlantedBug.hintsWaitForRemovedMember.isPlanted { return view.isReachable(recipient.id) }
        return view.isReachable(recipient.id) || !view.isMember(recipient.id)
    }

    mutating func index(of recipient: NodeID) -> Int {
        let index = recipients.firstIndex { $0.id >= recipient } ?? recipients.endIndex
        if index == recipients.endIndex || recipients[index].id != recipient {
            recipients.insert(HintRecipient(id: recipient), at: index)
        }
        return index
    }

    mutating func add(_ dirtyPartition: DirtyPartition, as added: WaitingWrites) {
        let index = index(of: dirtyPartition.recipient)
        recipients[index].dirt = added.adding(recipients[index].dirtyPartitions.isEmpty ? nil : recipients[index].dirt)
        let position = recipients[index].dirtyPartitions.firstIndex { $0.partition >= dirtyPartition.partition }
        if let position, recipients[index].dirtyPartitions[position].partition == dirtyPartition.partition {
            if recipients[index].dirtyPartitions[position].generation < dirtyPartition.generation {
                recipients[index].dirtyPartitions[position] = dirtyPartition
            }
        } else {
            recipients[index].dirtyPartitions.insert(
                dirtyPartition, at: position ?? recipients[index].dirtyPartitions.endIndex)
        }
    }

    mutating func change(to view: TransferView, at now: Instant, into effects: inout Effects<TransferEffect>) {
        let before = self.view
        self.view = view
        for index in recipients.indices {
            let recipient = recipients[index].id
            if !view.isReachable(recipient) { recipients[index].backlog = .waiting }
            if view.isReachable(recipient), before?.isReachable(recipient) == false {
                recipients[index].resetBackoff(at: now)
            } else if case .sending = recipients[index].phase, !view.isReachable(recipient) {
                // Free its slot for recipients that respond.
                fail(index, at: now)
            }
            for dirtyPartition in recipients[index].dirtyPartitions
            where !view.isOwnerOrHolder(recipient, of: dirtyPartition.partition) {
                clearDirty(dirtyPartition, into: &effects)
            }
            recipients[index].dirtyPartitions.removeAll { !view.isOwnerOrHolder(recipient, of: $0.partition) }
            if case .pushing(let push, _) = recipients[index].phase, !view.isOwner(recipient, of: push.partition) {
                recipients[index].phase = .idle
            }
        }
    }

    mutating func handleListing(
        _ entries: [HintEntry], next: UInt64?, for index: Int, at now: Instant,
        into effects: inout Effects<TransferEffect>
    ) {
        guard let view else { return }
        recipients[index].phase = .idle
        let recipient = recipients[index].id
        if entries.isEmpty, next != nil {
            // Without progress, the same listing would be requested forever.
            fail(index, at: now)
            return
        }
        recipients[index].nextListing = next
        // A node that neither owns nor holds the key does not need the write. One that still holds it may become an
        // owner again without an inbound transfer, so its hint stays until it no longer holds the key.
        let orphans = entries.filter { !view.isOwnerOrHolder(recipient, of: view.tokenSpace.partition(of: $0.token)) }
        recipients[index].listing =
            entries.filter { view.isOwner(recipient, of: view.tokenSpace.partition(of: $0.token)) }[...]
        if orphans.count + recipients[index].listing.count < entries.count {
            recipients[index].leaveHint()
        }
        if orphans.isEmpty {
            endListingIfDone(index, at: now)
        } else {
            drop(orphans, for: index, into: &effects)
        }
    }

    /// Handles the result of an effect, unless it is no longer expected.
    mutating func handleResult(_ event: TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard let view, let ticket = event.ticket,
            let index = recipients.firstIndex(where: { $0.phase.owns(ticket) })
        else { return }
        switch (recipients[index].phase, event) {
        case (.pushing(var push, let dirtyPartition), _):
            push.receive(event, environment(view, now), &tickets, into: &effects)
            throttle.charge(push.takeLoadedByteCount(), at: now)
            recipients[index].phase = .pushing(push, dirtyPartition)
        case (.scanning, .stored(_, .hints(let entries, let next))):
            handleListing(entries, next: next, for: index, at: now, into: &effects)
        case (.dropping, .stored(_, .done)):
            recipients[index].phase = .idle
            endListingIfDone(index, at: now)
        case (.loading, .stored(_, .loaded(let entries, let byteCount))):
            throttle.charge(byteCount, at: now)
            deliver(entries, to: index, view, at: now, into: &effects)
        case (.sending(_, _, let batch?), .answered(_, .wanted(let indices), _))
        where indices.allSatisfy(batch.indices.contains):
            send(indices.map { batch[$0] }, to: index, view, at: now, into: &effects)
        case (.sending(_, _, nil), .answered(_, .delivered, _)):
            recipients[index].backoff.reset()
            drop(recipients[index].inFlight, for: index, into: &effects)
        case (.sending, _) where PlantedBug.undeliveredHintIsDropped.isPlanted:
            drop(recipients[index].inFlight, for: index, into: &effects)
        case (.sending, .answered(_, .differentView, _)):
            effects.emit(.exchangeNeeded(with: recipients[index].id))
            fail(index, at: now)
        default:
            fail(index, at: now)
        }
    }

    private mutating func deliver(
        _ loaded: [LoadedEntry], to index: Int, _ view: TransferView, at now: Instant,
        into effects: inout Effects<TransferEffect>
    ) {
        guard !loaded.isEmpty, loaded.count <= recipients[index].listing.count else {
            fail(index, at: now)
            return
        }
        var batch: [TransferEntry] = []
        var inFlight: [HintEntry] = []
        for (hint, entry) in zip(recipients[index].listing, loaded) {
            switch entry {
            case .found(let entry):
                batch.append(entry)
                inFlight.append(hint)
            case .gone:
                // The recipient lacks nothing: it received the copy with a handoff, or the tombstone has been removed.
                inFlight.append(hint)
            case .unreadable, .failedRead:
                // The hint can be delivered once this node's copy has been repaired.
                recipients[index].leaveHint()
            }
        }
        recipients[index].listing = recipients[index].listing.dropFirst(loaded.count)
        recipients[index].inFlight = inFlight
        guard !batch.isEmpty, view.isDistant(recipients[index].id) else {
            return send(batch, to: index, view, at: now, into: &effects)
        }
        let ticket: TransferTicket = tickets.next()
        let hashes: [OfferRequest.Entry] = batch.map {
            OfferRequest.Entry(token: view.tokenSpace.token(of: $0.key).value, hash: $0.object.hash(key: $0.key))
        }
        recipients[index].phase = .sending(
            ticket, deadline: now.advanced(by: configuration.requestTimeout), offered: batch)
        let offer: OfferRequest = OfferRequest(
            partition: view.tokenSpace.partition(of: hashes[0].token), entries: hashes, epoch: view.epoch)
        effects.emit(.send(.offer(offer), to: recipients[index].id, ticket))
    }

    /// Sends the copies that the recipient needs for the hints in flight. Without any, deletes these hints.
    private mutating func send(
        _ batch: [TransferEntry], to index: Int, _ view: TransferView, at now: Instant,
        into effects: inout Effects<TransferEffect>
    ) {
        if !batch.isEmpty {
            let ticket = tickets.next()
            recipients[index].phase = .sending(
                ticket, deadline: now.advanced(by: configuration.timeout(delivering: batch)))
            effects.emit(.send(.deliver(entries: batch, epoch: view.epoch), to: recipients[index].id, ticket))
        } else if !recipients[index].inFlight.isEmpty {
            drop(recipients[index].inFlight, for: index, into: &effects)
        } else {
            recipients[index].phase = .idle
            endListingIfDone(index, at: now)
        }
    }

    private mutating func drop(_ hints: [HintEntry], for index: Int, into effects: inout Effects<TransferEffect>) {
        let ticket = tickets.next()
        recipients[index].inFlight = []
        recipients[index].phase = .dropping(ticket)
        effects.emit(.store(.dropHints(recipients[index].id, hints), ticket))
    }

    /// If all hints of the listing are processed, continues the pass with the next listing, or ends the pass.
    private mutating func endListingIfDone(_ index: Int, at now: Instant) {
        guard recipients[index].listing.isEmpty else { return }
        if recipients[index].endListing() {
            backOff(index, at: now)
        } else if !recipients[index].isActive {
            // Those that have waited come before its next pass.
            recipients[index].readyAt = now
        }
    }

    /// Ends the current step and backs off. The pass continues at the listing that failed.
    mutating func fail(_ index: Int, at now: Instant) {
        recipients[index].passOverBatchThatFailsAgain()
        recipients[index].phase = .idle
        recipients[index].inFlight = []
        recipients[index].interruptPass()
        recipients[index].backlog = .waiting
        backOff(index, at: now)
    }

    private mutating func backOff(_ index: Int, at now: Instant) {
        recipients[index].readyAt = recipients[index].backoff.fail(
            at: now, configuration.backoff, using: &generator)
    }

    /// Continues the work for active recipients, and starts with others if there are free slots.
    mutating func proceed(at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard !recipients.isEmpty, let view else { return }
        for index in recipients.indices where recipients[index].isActive {
            advance(index, view, at: now, into: &effects)
        }
        // A recipient that turns out to need nothing now does not use up a slot.
        for _ in recipients.indices {
            guard let index = nextRecipient(at: now) else { break }
            advance(index, view, at: now, into: &effects)
        }
        recipients.removeAll { !$0.isActive && !$0.hasWork }
    }

    /// Returns the recipient that has been ready for the longest time.
    private func nextRecipient(at now: Instant) -> Int? {
        guard throttle.readyAt <= now else { return nil }
        return recipients.indices.filter { index in
            !recipients[index].isActive && recipients[index].readyAt <= now && canProceed(recipients[index])
                && hasSlot(for: recipients[index].id)
        }.min { recipients[$0].readyAt < recipients[$1].readyAt }
    }

    private mutating func advance(
        _ index: Int, _ view: TransferView, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        if case .pushing(let push, let dirtyPartition) = recipients[index].phase {
            continuePush(push, dirtyPartition, for: index, view, at: now, into: &effects)
        }
        guard case .idle = recipients[index].phase, recipients[index].readyAt <= now,
            throttle.readyAt <= now
        else { return }
        guard canProceed(recipients[index]) else {
            // The recipient became unreachable during a pass. Free its slot for others.
            recipients[index].interruptPass()
            return
        }
        if !recipients[index].listing.isEmpty {
            let ticket = tickets.next()
            recipients[index].phase = .loading(ticket)
            effects.emit(
                .store(.loadHinted(Array(recipients[index].listing), byteLimit: configuration.batchBytes), ticket))
        } else if recipients[index].hasHints {
            scan(index, into: &effects)
        } else {
            pushNextDirtyPartition(index, view, at: now, into: &effects)
        }
    }

    private mutating func pushNextDirtyPartition(
        _ index: Int, _ view: TransferView, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        let recipient = recipients[index].id
        for dirtyPartition in recipients[index].dirtyPartitions
        where !view.isOwnerOrHolder(recipient, of: dirtyPartition.partition) {
            clearDirty(dirtyPartition, into: &effects)
        }
        recipients[index].dirtyPartitions.removeAll { !view.isOwnerOrHolder(recipient, of: $0.partition) }
        let next = recipients[index].dirtyPartitions.first { view.isOwner(recipient, of: $0.partition) }
        if let dirtyPartition = next {
            let first = view.tokenSpace.tokens(of: dirtyPartition.partition).lowerBound
            let push = PartitionPush(partition: dirtyPartition.partition, targets: [recipient], from: first)
            continuePush(push, dirtyPartition, for: index, view, at: now, into: &effects)
        } else if !recipients[index].dirtyPartitions.isEmpty {
            backOff(index, at: now)
        }
    }

    private mutating func scan(_ index: Int, into effects: inout Effects<TransferEffect>) {
        let ticket = tickets.next()
        let first = recipients[index].beginListing()
        recipients[index].phase = .scanning(ticket)
        effects.emit(
            .store(.scanHints(recipients[index].id, from: first, limit: configuration.scanLimit), ticket))
    }

    /// Continues to send a dirty partition.
    private mutating func continuePush(
        _ push: consuming PartitionPush, _ dirtyPartition: DirtyPartition, for index: Int, _ view: TransferView,
        at now: Instant,
        into effects: inout Effects<TransferEffect>
    ) {
        push.resume()
        if push.phase == .ready, !isPaused, throttle.readyAt <= now {
            push.proceed(environment(view, now), &tickets, into: &effects)
        }
        guard push.phase == .ended else {
            recipients[index].phase = .pushing(push, dirtyPartition)
            return
        }
        recipients[index].phase = .idle
        if push.isComplete {
            // If the partition was marked again in the meantime, it has a higher generation, and stays.
            recipients[index].dirtyPartitions.removeAll { $0 == dirtyPartition }
            recipients[index].backoff.reset()
            recipients[index].readyAt = now
            clearDirty(dirtyPartition, into: &effects)
        } else {
            backOff(index, at: now)
        }
    }

    private mutating func clearDirty(_ dirtyPartition: DirtyPartition, into effects: inout Effects<TransferEffect>) {
        effects.emit(.store(.clearDirty(dirtyPartition), tickets.next()))
    }

    private func environment(_ view: TransferView, _ now: Instant) -> PartitionPush.Environment {
        PartitionPush.Environment(view, configuration, at: now)
    }
}
