import Causality
import ClusterMessages
import NodeRequests
import ReplicaSync
import Ring
import StateMachines
import Storage

/// What a node reports about itself to `ClusterHealth`. Each message names the node, because any member may show it.
struct NodeProblems {
    let condition: NodeCondition
    let isReapingStalled: Bool

    private var cluster: ClusterState { condition.cluster }
    private var machines: TransferMachines { condition.background.machines }

    func all(
        of reader: ObjectReader, acceptsWrites: Bool, failure: StorageFailure?, isDiskHanging: Bool
    ) -> [HealthProblem] {
        guard let record = cluster.ownRecord else { return [] }
        let name = record.name
        var problems = [
            split, cluster.foreignClaim.explanation.map { HealthProblem(.split, "\(name) \($0)") }, quorum(at: name),
            departure(of: name, reader),
        ]
        if reader.quarantinedCount > 0 {
            problems.append(.quarantine(of: reader.quarantinedCount, at: name, address: "\(record.endpoint)"))
        }
        if cluster.isInRing {
            problems += [
                storage(of: name, failure, isHanging: isDiskHanging), damage(at: name, reader), reach(of: name),
                service(of: name, acceptsWrites: acceptsWrites), catchUp, abstention(of: name), clock,
                reaping(at: name, reader), missedWrites(at: name), pausedRepairs(at: name), lostPartitions,
            ]
        }
        return problems.compactMap(\.self)
    }

    /// For whom this node waits unusually long before it votes, and what that stops.
    var catchUp: HealthProblem? {
        let overdue = machines.catchUp.overdue
        guard !overdue.isEmpty, let name = cluster.ownRecord?.name else { return nil }
        return HealthProblem(
            .stuck,
            "\(name) waits for the copies of \(names(of: overdue)) because of --trust-disk-after, and meanwhile neither "
                + "votes in atomic operations nor sends their partitions to new owners: \(advice(about: overdue))")
    }

    private func abstention(of name: String) -> HealthProblem? {
        guard condition.catchingUpCount > 0 else { return nil }
        return HealthProblem(
            .catchup,
            "\(name) is fetching what it may have missed, and does not vote in atomic operations yet: "
                + "run toystore wait before you stop another member")
    }

    /// It names no node, so that the status has it once.
    private var lostPartitions: HealthProblem? {
        guard let lost = cluster.view.ring.lostPartitions else { return nil }
        return HealthProblem(
            .damage,
            "the data of \(Wording.count(lost.count, "partition")) was lost with removed members, so requests for it fail, "
                + "and no restore points are made: toystore repair --lost names what is affected; restore the archive or a backup if you have one, "
                + "and give up the rest with toystore repair --accept-loss")
    }

    private func missedWrites(at name: String) -> HealthProblem? {
        let behind: [NodeID] = machines.membersBehind.filter { cluster.view.ring.index(of: $0) != nil }
        guard !behind.isEmpty else { return nil }
        let advice: String =
            machines.outbound.failedReads.isEmpty
            ? "run toystore wait before you stop another member"
            : "its disk fails to read some; if that lasts, start it with a new disk and --replace, or remove it"
        return HealthProblem(.catchup, "\(name) may have writes that \(names(of: behind)) missed: \(advice)")
    }

    private func pausedRepairs(at name: String) -> HealthProblem? {
        guard machines.repair.isPaused else { return nil }
        return HealthProblem(.repair, "repairs are paused at \(name), so copies can differ: toystore repair --resume")
    }

    var clock: HealthProblem? {
        guard case .disputed(let milliseconds) = cluster.clocks.clock.agreement, let name = cluster.ownRecord?.name
        else {
            guard cluster.clocks.clock.isSplit else { return nil }
            // It names no node, so that the status has it once.
            return HealthProblem(
                .clock,
                "half of the clocks disagree with the others, so the members keep to the last time on which most have "
                    + "agreed: correct the clocks that toystore status names, before you restart members")
        }
        let (earliest, latest): (NodeID, NodeID) = cluster.clocks.clock.extremes
        return HealthProblem(
            .clock,
            "\(name) cannot tell the time, because the clock of \(names(of: [latest])) is at least "
                + "\(milliseconds / 1000) s ahead of that of \(names(of: [earliest])), so values expire late and "
                + "atomic operations set no expiry: correct the wrong clock, or start the members that are down")
    }

    private var split: HealthProblem? {
        let estranged = cluster.splitWatch.estranged
        guard !estranged.isEmpty else { return nil }
        let names = names(of: estranged)
        return HealthProblem(
            .split,
            "the cluster is split: the removed \(estranged.count == 1 ? "member" : "members") \(names) "
                + "can still accept writes that this side does not get: send all clients to one side, "
                + "toystore export the other, stop its nodes, and toystore import the file")
    }

    private func quorum(at name: String) -> HealthProblem? {
        guard !cluster.hasQuorum else { return nil }
        guard !cluster.view.hasQuorum else {
            return HealthProblem(
                .quorum,
                "\(name) cannot serve atomic operations in some partitions, because a member is down and another waits "
                    + "for its copies: start the members that are down, or wait for --trust-disk-after")
        }
        return majorityInCut
            ?? HealthProblem(
                .quorum,
                "\(name) cannot reach a majority of the replicas of some partitions, so requests may fail or miss recent "
                    + "writes: start the members that are down, or check the network")
    }

    /// It names no node, so that the status has it once.
    private var majorityInCut: HealthProblem? {
        let (cut, view): ([String], ClusterView) = (condition.sites.cut, cluster.view)
        guard !cut.isEmpty else { return nil }
        let isPartial: Bool = view.ring.partitions.contains { view.hasMajority(of: $0) { view.isReachable($0) } }
        return HealthProblem(
            .quorum,
            "without \(Wording.sites(cut)), what needs a majority is not served\(isPartial ? " for some keys" : ""): "
                + "strict requests with usual quorums, atomic operations, atomic databases, tables, feeds and restore "
                + "points; sloppy requests with usual quorums may fail too")
    }

    private func reach(of name: String) -> HealthProblem? {
        let lost = cluster.view.ring.members.map(\.id).filter { !cluster.view.isReachable($0) }
        guard !lost.isEmpty else { return nil }
        return HealthProblem(.unreachable, "\(name) cannot reach \(names(of: lost)): check the network between them")
    }

    private func storage(of name: String, _ failure: StorageFailure?, isHanging: Bool) -> HealthProblem? {
        if isHanging {
            return HealthProblem(
                .storage, "the disk of \(name) hangs: check it and the system log, or replace the member")
        }
        if let failure {
            return HealthProblem(.storage, "\(name) cannot accept writes: \(failure); \(failure.advice)")
        }
        guard cluster.durable.nextDeadline != nil else { return nil }
        return HealthProblem(.storage, "\(name) cannot write its membership: check its disk, and its free space")
    }

    private func damage(at name: String, _ reader: ObjectReader) -> HealthProblem? {
        condition.damage(of: reader).map { HealthProblem(.damage, $0.explanation(of: name)) }
    }

    /// Returns why a member does not serve its share. A join that makes progress is not reported here.
    private func service(of name: String, acceptsWrites: Bool) -> HealthProblem? {
        if !condition.awaitedHolders.isEmpty {
            let names = names(of: condition.awaitedHolders)
            return HealthProblem(
                .stuck, "\(name) cannot get its partitions without \(names): \(advice(about: condition.awaitedHolders))"
            )
        }
        let share = cluster.published
        // A member that only restores its own damage has reported that already.
        if machines.inbound.progress.partitionsDamaged > 0, !share.owned.subtracting(share.held).isEmpty {
            return HealthProblem(
                .stuck,
                "\(name) cannot get partitions that are damaged at their holders: see toystore repair --lost")
        }
        if cluster.view.sick.hasSlowDisk(cluster.own) {
            return HealthProblem(
                .unready,
                "\(name) is passed over, because its disk hangs or is far slower than the others: "
                    + "check it and the system log, or replace the member")
        }
        guard !cluster.isNew, !condition.hasData(acceptsWrites: acceptsWrites),
            case .notReady(let reason) = condition.readiness(acceptsWrites: acceptsWrites, failure: nil)
        else { return nil }
        return HealthProblem(.unready, "\(name) is not ready: \(reason)")
    }

    /// Returns why this node's departure cannot end by itself.
    private func departure(of name: String, _ reader: ObjectReader) -> HealthProblem? {
        guard condition.departure.isUnderWay else { return nil }
        let waitsForMembers = cluster.view.ring.members.contains { !cluster.view.isReachable($0.id) }
        guard waitsForMembers || reader.damagedRecords > 0 || !machines.outbound.failedReads.isEmpty,
            let reason = condition.unfinishedDeparture(
                damagedRecords: UInt64(reader.damagedRecords), quarantinedKeys: 0)
        else { return nil }
        return HealthProblem(.stuck, "\(name) cannot finish leaving: \(reason)")
    }

    private func reaping(at name: String, _ reader: ObjectReader) -> HealthProblem? {
        let message: String
        if machines.reaper.isPaused, reader.usage(of: 0...UInt64.max).deleted > 0 {
            message = "reaping is paused at \(name), so deletes do not free space: toystore reap --resume"
        } else if isReapingStalled {
            message =
                "the rounds of \(name) reap nothing because of \(names(of: machines.reaper.blockers)): "
                + "see toystore reap, and their logs"
        } else {
            return nil
        }
        return HealthProblem(.reaping, message)
    }

    private func advice(about awaited: [NodeID]) -> String {
        condition.sites.advice(about: awaited) ?? "start or remove what is down"
    }

    /// Returns the first names of some members.
    private func names(of members: [NodeID]) -> String {
        let names = members.map { cluster.membership[$0]?.name ?? "\($0)" }.sorted()
        return names.prefix(8).joined(separator: ", ") + (names.count > 8 ? " and \(names.count - 8) more" : "")
    }
}
