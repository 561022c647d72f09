import PlantedBugs
import Ring
import StateMachines

extension OutboundTransfer {
    /// Adopts a new view, and schedules or ends the push of each partition by this node's ``OutboundRole`` for it.
    mutating func change(to view: TransferView, at now: Instant, into effects: inout Effects<TransferEffect>) {
        let before = self.view
        self.view = view
        updateFormerStrays(in: view, before: before)
        pushes = pushes.filter { role(for: $0.push.partition, in: view) != .keeping }
        keepHandovers(withTheSameOwnersIn: view, before: before)
        for index in 0..<UInt32(pending.capacity) {
            let partition = PartitionID(index: index)
            switch role(for: partition, in: view) {
            case .handingOver where !pending.contains(partition):
                // The first push, after which the node stops being a holder.
                queue.schedule(partition, at: now)
            case .sharingFormerStrays, .handingOver:
                reconsider(partition, view, before: before, at: now)
            case .handedOver, .keeping:
                forget(partition)
            case .stray where before.map({ !mayDrop(partition, $0) }) ?? false:
                scheduleSecondPush(of: partition, at: now)
            case .stray:
                if pending.contains(partition) { reconsider(partition, view, before: before, at: now) }
            }
        }
        for partition in pending where lacksOwner(of: partition) { addToBacklog(partition, at: now) }
        handedOver.schedule(expectingMore: isHandingOver(in: view), at: now)
        handedOver.emitIfDue(timeout: configuration.requestTimeout, at: now, into: &effects)
    }

    /// Returns whether this node has entries of a partition for an owner that cannot be reached.
    func lacksOwner(of partition: PartitionID) -> Bool {
        guard let view, Int(partition.index) < pending.capacity, pending.contains(partition) else { return false }
        return !otherOwners(of: partition, view).allSatisfy(view.isReachable)
    }

    /// Adds a partition to the backlog if it has strays. The status shows a handover as a transfer instead.
    mutating func addToBacklog(_ partition: PartitionID, at now: Instant) {
        guard Int(partition.index) < pending.capacity, pending.contains(partition),
            formerStrays.contains(partition) || view?.held.contains(partition) != true
        else { return }
        if backlogStarts[partition] == nil { backlogStarts[partition] = WaitingWrites(count: 0, since: now) }
        backlog.insert(partition)
        if let index = pushes.firstIndex(where: { $0.push.partition == partition }) {
            pushes[index].coversBacklog = false
        }
    }

    /// Schedules the push that drops the entries. One that began while this node owned or held the partition does not,
    /// and ends here: only one push of a partition is informed of new entries.
    private mutating func scheduleSecondPush(of partition: PartitionID, at now: Instant) {
        pushes.removeAll { $0.push.partition == partition }
        queue.schedule(partition, at: now)
        // The status shows no transfer any more, but the owners may lack what has arrived since the first push.
        // They have confirmed all else, so the entries do not count as waiting writes.
        backlog.insert(partition)
    }

    private mutating func removeFromBacklog(_ partition: PartitionID) {
        backlog.remove(partition)
        backlogStarts[partition] = nil
    }

    private func role(for partition: PartitionID, in view: TransferView) -> OutboundRole {
        if formerStrays.contains(partition) { return .sharingFormerStrays }
        if view.releasable.contains(partition) {
            return handedOver.partitions.contains(partition) ? .handedOver : .handingOver
        }
        return mayDrop(partition, view) ? .stray : .keeping
    }

    /// Notes the partitions that this node now owns, and in which it had strays.
    private mutating func updateFormerStrays(in view: TransferView, before: TransferView?) {
        formerStrays.formUnion(pending.subtracting(before?.held ?? view.held))
        formerStrays = formerStrays.intersection(view.owned)
    }

    /// A partition stays handed over only if it has the same owners. It is then relinquished again, in the new view.
    private mutating func keepHandovers(withTheSameOwnersIn view: TransferView, before: TransferView?) {
        let sameOwners = handedOver.partitions.filtered { partition in
            before.map { Set(otherOwners(of: partition, $0)) == Set(otherOwners(of: partition, view)) } ?? false
        }
        handedOver.keepOnly(sameOwners.intersection(view.releasable))
    }

    /// Handles a change of the owners of a pending partition, or of their reachability.
    private mutating func reconsider(
        _ partition: PartitionID, _ view: TransferView, before: TransferView?, at now: Instant
    ) {
        let owners = otherOwners(of: partition, view)
        if let index = pushes.firstIndex(where: { $0.push.partition == partition }) {
            // New owners have confirmed nothing yet. And a push that began while this node owned or held the partition
            // does not drop entries.
            if Set(pushes[index].owners) != Set(owners) || pushes[index].drops != mayDrop(partition, view) {
                pushes.remove(at: index)
                queue.schedule(partition, at: now)
            }
        } else if queue.parked.contains(partition),
            owners.contains(where: { owner in
                view.isReachable(owner) && !(before.map { $0.isReachableOwner(owner, of: partition) } ?? false)
            }) || before.map({ Set(otherOwners(of: partition, $0)) != Set(owners) }) ?? false
        {
            // There is an owner that has not been asked, or a former owner need not be waited for.
            queue.resetBackoff(of: partition)
            queue.schedule(partition, at: now)
        }
    }

    /// Queues a partition of which every owner has this node's entries. `expire` relinquishes it after a delay.
    private mutating func noteHandedOver(_ partition: PartitionID, _ view: TransferView, at now: Instant) {
        forget(partition)
        handedOver.add(partition)
        handedOver.schedule(expectingMore: isHandingOver(in: view), at: now)
    }

    /// Returns whether the first push of some partition is due or under way.
    private func isHandingOver(in view: TransferView) -> Bool {
        !pending.intersection(view.releasable).subtracting(queue.parked).isEmpty
    }

    /// Schedules the first pushes that were parked until all shards use the current view.
    mutating func resumeHandovers(at now: Instant) {
        guard let view, view.epoch == adopted else { return }
        for partition in queue.parked where view.releasable.contains(partition) {
            queue.schedule(partition, at: now)
        }
    }

    private mutating func forget(_ partition: PartitionID) {
        guard queue.remove(partition) else { return }
        failedReads.remove(partition)
        formerStrays.remove(partition)
        removeFromBacklog(partition)
    }

    /// Adds a partition of which entries were found in the store, unless this node holds it.
    mutating func addStray(_ partition: PartitionID, at now: Instant) {
        guard Int(partition.index) < pending.capacity, !pending.contains(partition) else { return }
        // A held partition is handed off once every owner holds it. If this node only owns the partition, the entries
        // are from before it became an owner.
        if let view, view.held.contains(partition) { return }
        if let view, view.owned.contains(partition) {
            formerStrays.insert(partition)
        }
        queue.schedule(partition, at: now)
    }

    /// Handles a new entry in a partition that this node does not own. If the node still holds the partition, nothing
    /// has to be done now: it compares the partition with the owners before it relinquishes it, and once more after
    /// that.
    mutating func handleUnownedEntry(_ partition: PartitionID, at now: Instant) {
        if let view, view.held.contains(partition) { return }
        if let index = pushes.firstIndex(where: { $0.push.partition == partition }) {
            pushes[index].hasNewEntries = true
        } else if queue.parked.contains(partition) {
            // Wait a moment, so that one push sends many new entries.
            delay(partition, at: now)
        } else {
            addStray(partition, at: now)
        }
    }

    private mutating func delay(_ partition: PartitionID, at now: Instant) {
        queue.delay(partition, at: now, configuration.backoff, using: &generator)
    }

    /// Handles the result of an effect, unless it is no longer expected.
    mutating func handleResult(_ event: TransferEvent, at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard let view, let ticket = event.ticket else { return }
        if let index = pushes.firstIndex(where: { $0.dropTicket == ticket }) {
            pushes[index].dropTicket = nil
            if case .stored(_, .done) = event {
                pushes[index].push.resume()
            } else {
                pushes[index].push.abandon()
            }
        } else if let index = pushes.firstIndex(where: { $0.push.owns(ticket) }) {
            pushes[index].push.receive(event, environment(view, now), &tickets, into: &effects)
            throttle.charge(pushes[index].push.takeLoadedByteCount(), at: now)
        }
    }

    /// Continues pushes, and starts those that are due if there are free slots.
    mutating func proceed(at now: Instant, into effects: inout Effects<TransferEffect>) {
        guard !pushes.isEmpty || queue.nextDeadline != nil, let view else { return }
        var index = 0
        while index < pushes.count {
            dropConfirmedAndContinue(index, view, at: now, into: &effects)
            if pushes[index].push.phase == .ended {
                let active = pushes.remove(at: index)
                finish(active, view, at: now)
            } else {
                index += 1
            }
        }
        while !isPaused, pushes.count < configuration.concurrency, let partition = queue.takeDue(at: now) {
            begin(partition, view, at: now, into: &effects)
        }
    }

    private mutating func begin(
        _ partition: PartitionID, _ view: TransferView, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        if PlantedBug.holderLetsGoTooEarly.isPlanted || PlantedBug.ownersAreNotCounted.isPlanted,
            view.releasable.contains(partition)
        {
            noteHandedOver(partition, view, at: now)
            return
        }
        let owners = otherOwners(of: partition, view)
        if owners.isEmpty, formerStrays.contains(partition) {
            forget(partition)
            return
        }
        let reachable = owners.filter { view.isReachable($0) }
        guard !reachable.isEmpty else { return queue.park(partition) }
        // A shard with an earlier view could still acknowledge writes as a holder, without the owners in this view.
        // `resumeHandovers` schedules the push again.
        if view.releasable.contains(partition), adopted != view.epoch { return queue.park(partition) }
        let first = view.tokenSpace.tokens(of: partition).lowerBound
        pushes.append(
            ActivePush(
                push: PartitionPush(partition: partition, targets: reachable, from: first), owners: owners,
                drops: mayDrop(partition, view)))
        dropConfirmedAndContinue(pushes.count - 1, view, at: now, into: &effects)
    }

    /// Drops what a push has confirmed in its last batch, and lets it read on when it may.
    private mutating func dropConfirmedAndContinue(
        _ index: Int, _ view: TransferView, at now: Instant, into effects: inout Effects<TransferEffect>
    ) {
        if pushes[index].push.phase == .batchDone, pushes[index].dropTicket == nil {
            let entries = pushes[index].entriesToDrop
            if entries.isEmpty {
                pushes[index].push.resume()
            } else {
                let ticket = tickets.next()
                pushes[index].dropTicket = ticket
                effects.emit(.store(.dropEntries(pushes[index].push.partition, entries), ticket))
            }
        }
        guard pushes[index].push.phase == .ready, mayRead, throttle.readyAt <= now else { return }
        pushes[index].push.proceed(environment(view, now), &tickets, into: &effects)
    }

    /// Decides what follows a push that has ended.
    private mutating func finish(_ active: ActivePush, _ view: TransferView, at now: Instant) {
        let (push, partition) = (active.push, active.push.partition)
        failedReads.remove(partition)
        if push.hasFailedRead { failedReads.insert(partition) }
        guard push.outcome != .failed else {
            addToBacklog(partition, at: now)
            return delay(partition, at: now)
        }
        guard active.targetsEveryOwner else { return awaitOtherOwners(after: active, view, at: now) }
        if push.outcome == .confirmed, active.coversBacklog { removeFromBacklog(partition) }
        switch (push.outcome, role(for: partition, in: view)) {
        case (.confirmed, .handingOver):
            // Damaged entries do not prevent the handover, since a read would not find them here either.
            noteHandedOver(partition, view, at: now)
        case (.confirmed, .sharingFormerStrays):
            forget(partition)
        case (.confirmed, .stray) where !active.hasNewEntries && !push.hasDamagedEntries:
            // `dropConfirmedAndContinue` has dropped all of them.
            forget(partition)
        default:
            // Entries are left. Damaged ones stay damaged for some time, so only then the delay increases.
            if !push.hasDamagedEntries { queue.resetBackoff(of: partition) }
            delay(partition, at: now)
        }
    }

    /// Decides what follows a push to only those owners that could be reached when it began.
    private mutating func awaitOtherOwners(after active: ActivePush, _ view: TransferView, at now: Instant) {
        let partition = active.push.partition
        let canReachAnotherOwner = active.owners.contains { owner in
            view.isReachable(owner) && !active.push.targets.contains { $0.node == owner }
        }
        if active.hasNewEntries {
            delay(partition, at: now)
        } else if canReachAnotherOwner {
            queue.schedule(partition, at: now)
        } else {
            queue.park(partition)
        }
    }

    private func mayDrop(_ partition: PartitionID, _ view: TransferView) -> Bool {
        !view.held.contains(partition) && !view.owned.contains(partition)
    }

    private func otherOwners(of partition: PartitionID, _ view: TransferView) -> [NodeID] {
        view.owners(of: partition).filter { $0 != view.own }
    }

    private func environment(_ view: TransferView, _ now: Instant) -> PartitionPush.Environment {
        PartitionPush.Environment(view, configuration, at: now)
    }
}
