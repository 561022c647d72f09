import NodeRequests
import PlantedBugs
import ReplicaSync
import Ring
import StateMachines
import Storage

/// Describes this node: whether it serves or may be stopped, what it waits for, and what its store has. The functions
/// are documented where ``ControlPlane`` offers them.
struct NodeCondition {
    let cluster: ClusterState
    let background: BackgroundWork
    let departure: Departure
    /// See ``MemberNotices/awaitedHolders``.
    let awaitedHolders: [NodeID]

    private var machines: TransferMachines { background.machines }
    var sites: SiteSurvey { SiteSurvey(cluster) }

    func isServing(acceptsWrites: Bool) -> Bool {
        hasData(acceptsWrites: acceptsWrites) && !expectedHolders.contains { cluster.view.isReachable($0) }
    }

    /// The holders whose copies this node needs before its first vote.
    private var expectedHolders: [NodeID] {
        cluster.startup.hasCaughtUp || PlantedBug.nonVoterIsReady.isPlanted ? [] : machines.catchUp.expected
    }

    /// Returns whether the node serves, apart from its votes.
    func hasData(acceptsWrites: Bool) -> Bool {
        acceptsWrites && cluster.isInRing && !cluster.isNew && !machines.generations.isRevalidating
    }

    var awaitsOperator: Bool {
        let generations = machines.generations
        let lacksMembers: Bool = generations.awaited.contains { cluster.reachability.unreachable.contains($0) }
        return !cluster.isInRing || cluster.ownRecord?.effectiveState == .waiting || !awaitedHolders.isEmpty
            || machines.inbound.progress.partitionsDamaged > 0
            || generations.isRevalidating && (lacksMembers || generations.isStoreFailing)
    }

    /// The number of partitions in which this node does not vote.
    var catchingUpCount: Int { machines.catchUp.doubted.count }

    func readiness(acceptsWrites: Bool, failure: StorageFailure?) -> Readiness {
        let isServing = hasData(acceptsWrites: acceptsWrites)
        let writeFailure = failure.map { "this node cannot accept writes: \($0); \($0.advice)" }
        // With a full disk or memory, a node that has its data still serves reads and deletes.
        if let writeFailure, failure != .full && failure != .outOfMemory || !isServing {
            return .notReady(writeFailure)
        }
        if isServing, !expectedHolders.isEmpty {
            let names: String = cluster.names(of: expectedHolders).prefix(8).joined(separator: ", ")
            return .notReady("this node does not vote in atomic operations until it has the copies of \(names)")
        }
        if isServing, let ailment { return .notReady(ailment) }
        if isServing {
            return .ready(hasQuorum: cluster.hasQuorum, writeFailure: writeFailure)
        }
        switch cluster.ownRecord?.effectiveState {
        case .left: return .notReady("this node has left the cluster; \(afterLeaving)")
        case .removed: return .notReady("this node was removed from the cluster; \(afterLeaving)")
        case .waiting:
            let name = cluster.ownRecord?.name ?? ""
            return .notReady(
                "this node waits until an operator admits it: toystore plan --admit \(name) --commit; until then, it owns nothing, and only forwards requests"
            )
        default: break
        }
        if let revalidationProgress, !cluster.isNew || !machines.generations.awaited.isEmpty {
            return .notReady(revalidationProgress)
        }
        guard cluster.isNew else {
            return .notReady("this node has just started, and is still asking the other members for its record")
        }
        return .notReady(joiningProgress)
    }

    var ailment: String? {
        if let claim = cluster.foreignClaim.explanation { return "this node \(claim)" }
        guard !cluster.view.sick.hasSlowDisk(cluster.own) else {
            return "the disk of this node hangs, or is far slower than those of the other members: "
                + "check it and the system log"
        }
        // After a cut, the links between sites return one by one, and a site must not lose its members meanwhile.
        let farEnd: NodeID? = cluster.view.sick.memberCutOff(from: cluster.own) { member in
            sites.names.isEmpty || cluster.membership[member]?.effectiveZone == cluster.ownRecord?.effectiveZone
        }
        return farEnd.map {
            "the link between this node and \(cluster.names(of: [$0]).joined()) is broken: check the network"
        }
    }

    /// What to do with a node that has left or was removed. Only the store knows whether it has a quarantine.
    private var afterLeaving: String {
        if let unfinished = unfinishedDeparture(damagedRecords: 0, quarantinedKeys: 0) {
            return "keep it running, because \(unfinished)"
        }
        return "its quarantine may have late writes among deleted values, so look at toystore quarantine first; "
            + "then stop it, or let it join again with an empty data directory"
    }

    /// How many partitions this node has, and what keeps it from getting the others.
    private var joiningProgress: String {
        let progress = machines.inbound.progress
        var text = "this node is joining: it has \(progress.partitionsDone) of \(progress.partitionsTotal) partitions"
        if progress.partitionsCopied > 0 { text += ", and most of the data of \(progress.partitionsCopied) more" }
        let silent = cluster.names(of: awaitedHolders)
        if !silent.isEmpty {
            text += "; the others may only be at \(silent.joined(separator: ", ")), which cannot be reached: "
            text +=
                sites.advice(about: awaitedHolders)
                ?? "start what is down, or give it up with toystore remove \(silent.joined(separator: " "))"
        }
        if progress.partitionsDamaged > 0 {
            text += "; \(Wording.count(progress.partitionsDamaged, "is damaged at its", "are damaged at their")) "
            text += "holders: see toystore repair --lost"
        }
        return text
    }

    /// Why the store is out of service, in a sentence; `nil` if it is not being revalidated.
    private var revalidationProgress: String? {
        guard machines.generations.isRevalidating else { return nil }
        let text = "this node's store may have values that were deleted, and is being checked against other members"
        guard !machines.generations.isStoreFailing else {
            return "\(text); its disk is full or fails: free space, or replace it"
        }
        let names = cluster.names(of: machines.generations.awaited)
        guard !names.isEmpty else { return text }
        let advice: String = sites.advice(about: machines.generations.awaited) ?? "start what is down, or remove it"
        return "\(text); it waits for \(names.joined(separator: ", ")): \(advice)"
    }

    /// Returns the ``DepartureObstacle`` as a sentence, or `nil` if there is none.
    func unfinishedDeparture(damagedRecords: UInt64, quarantinedKeys: Int) -> String? {
        let obstacle = departure.obstacle(
            of: cluster.ownRecord, in: cluster.view.ring, remains: background.remains, quarantinedKeys: quarantinedKeys)
        return switch obstacle {
        case nil: nil
        case .heldBack: "its departure is held back; toystore status says why"
        case .notLeaving: "it does not know yet that it should leave"
        case .unreadLog: DamageState.unread.explanation(of: "it")
        case .handingOver: handoverProgress(damagedRecords: damagedRecords)
        case .quarantine(let count):
            "only it has \(Wording.count(count, "quarantined key")): "
                + "restore or discard \(count == 1 ? "it" : "them") with toystore quarantine"
        case .lastCopies: "it hands over the last copies and hints"
        case .tooFewWitnesses: "too few members know yet that it has left"
        }
    }

    /// Returns what a member that is leaving still has, and what keeps it from handing that over.
    private func handoverProgress(damagedRecords: UInt64) -> String {
        let count = cluster.ownRecord?.holdings.count ?? 0
        var text = "it hands over " + (count > 0 ? Wording.count(count, "partition") : "the last copies and hints")
        let view = cluster.view
        let down: [Member] = view.ring.members.filter { !view.isReachable($0.id) }
        if let advice = sites.advice(about: down.map(\.id)) ?? Wording.unreachable(down.map(\.name)) {
            text += "; \(advice)"
        }
        if damagedRecords > 0 {
            text += "; \(Wording.count(damagedRecords, "damaged record")) cannot be handed over: "
            text += "if the other owners have their copies, remove this member instead"
        } else if !machines.outbound.failedReads.isEmpty {
            text += "; its disk fails to read records that an owner lacks: if that lasts, remove this member instead"
        }
        return text
    }

    func statistics(of reader: ObjectReader, for request: StatisticsRequest, at now: Instant) -> NodeStatistics {
        let view = cluster.view
        let usage = reader.usage(of: 0...UInt64.max)
        let summaries = reader.summaries(in: view.ring.tokenSpace)
        var strays = 0
        for partition in machines.outbound.pending
        where !(view.ownIndex.map { view.ring.replicas(of: partition).isHolder($0) } ?? false) {
            strays += summaries[Int(partition.index)].records
        }
        let progress = machines.inbound.progress
        let transfers = progress.sources.filter { $0.partitionsLeft > 0 }.prefix(NodeStatistics.transferLimit).map {
            TransferProgress(
                from: $0.node, to: cluster.own, partition: PartitionID(index: 0), bytes: $0.bytesDone,
                bytesTotal: $0.bytesDone &+ ($0.bytesLeft ?? 0),
                millisecondsLeft: progress.remaining.map { UInt64(max($0.nanoseconds / 1_000_000, 0)) })
        }
        var statistics = NodeStatistics(
            keys: UInt64(usage.keys), bytes: UInt64(usage.bytes),
            hintsPending: UInt64(reader.hintCount + strays), transfers: Array(transfers))
        statistics.damagedRecords = UInt64(reader.damagedRecords)
        statistics.usesLocalQuorums = cluster.configuration.usesLocalQuorums
        statistics.backlogs = backlogs(storedHints: reader.hintCount, at: now) { summaries[Int($0.index)].records }
        statistics.tombstones = UInt64(usage.deleted)
        statistics.expiredEarly = background.earlyExpiry?.machine.count ?? 0
        statistics.quarantinedKeys = UInt64(reader.quarantinedCount)
        statistics.partitionsCopied = UInt64(progress.partitionsCopied)
        // A rate of zero has not been measured yet.
        statistics.inboundRate = UInt64(exactly: progress.bytesPerSecond.rounded()).flatMap { $0 > 0 ? $0 : nil }
        statistics.partitionsToMove = UInt64(departure.partitionCount ?? progress.partitionsTotal)
        if request.wantsPartitionSizes {
            statistics.partitionSizes = summaries.map { UInt64($0.bytes) }
        }
        if request.wantsRepair {
            statistics.repair = RepairSummary(machines.repair, machines.scrub, at: now)
            statistics.reaping = ReapSummary(
                machines.reaper, machines.generations, quarantinedKeys: reader.quarantinedCount)
        }
        return statistics
    }

    /// Returns what waits here for each other site. `records` counts those of a partition in the store.
    private func backlogs(storedHints: Int, at now: Instant, records: (PartitionID) -> Int) -> [ZoneBacklog] {
        let sites: SiteSurvey = sites
        return sites.names.filter { $0 != cluster.ownRecord?.effectiveZone }.compactMap { zone in
            let members: [NodeID] = sites.members(of: zone)
            let parts: [WaitingWrites] =
                machines.hints.waiting(for: members, storedHints: storedHints, records: records)
                + machines.outbound.waiting(for: members, records: records)
            // A write gets its hints only when its time is over, so the end of a process can leave none.
            let isUnknown: Bool = machines.repair.uncomparedSinceStart.contains(where: members.contains)
            guard let all = parts.total else {
                return isUnknown ? ZoneBacklog(zone: zone, writes: 0, seconds: 0, predatesStart: true) : nil
            }
            let seconds: UInt64 = UInt64(clamping: all.since.nanoseconds(to: now) / 1_000_000_000) + 1
            return ZoneBacklog(
                zone: zone, writes: UInt64(all.count), seconds: seconds, predatesStart: all.predatesStart || isUnknown)
        }
    }

    /// Returns the state of the damage in the store that `reader` reads, or `nil` if it has none.
    func damage(of reader: ObjectReader) -> DamageState? {
        DamageState(
            hasUnreadLog: reader.hasUnreadLog, mayLackRecords: reader.mayLackRecords,
            hasDamagedRecords: reader.damagedRecords > 0, failsToHandOver: !machines.outbound.failedReads.isEmpty,
            repair: machines.generations.isRevalidating ? .running : machines.inbound.repair)
    }
}

extension StorageFailure {
    /// What an operator can do about a failed write.
    package var advice: String {
        switch self {
        case .full: "delete keys, or free space on the disk of the data directory; no restart is needed"
        case .readOnly, .outcomeUnknown: "check the disk and the system log, then restart the node"
        case .outOfMemory: "delete keys, add members, or give the node more memory (--memory-limit)"
        case .inputOutput: "check the disk and the system log"
        default: "the node tries again with the next write"
        }
    }
}
